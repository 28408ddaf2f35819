package outbound

import (
	"context"
	"errors"
	"slices"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// withBoardOnly corrects the outcome of a row that has left a part of its change on the board.
func (a *Attempt) withBoardOnly(outcome trigger.Outcome) trigger.Outcome {
	change := editplan.ChangeOf(&a.Row.Event.BoardEvent)
	moveLeft := a.columnNotShown && slices.Contains(change.Parts, editplan.Move)
	commentWithdrawn := a.Row.Event.CommentID != "" && a.Row.Event.Comment == nil // by an undo
	somethingLeft := moveLeft || a.lockNotShown || commentWithdrawn
	if !somethingLeft && !editplan.Disables(a.Hook, &change) {
		return outcome
	}
	switch outcome {
	case trigger.OutcomeWritten:
		return trigger.OutcomePartlyWritten
	case trigger.OutcomeUpToDate:
		return trigger.OutcomeBoardOnly
	default:
		return outcome
	}
}

// createStatus creates the status label of the card's column, on a tracker that has such labels.
func (a *Attempt) createStatus(ctx context.Context) error {
	creator, creates := a.Writer.(provider.StatusCreator)
	if !creates {
		return nil
	}
	board, err := a.Store.Boards().Get(ctx, a.Hook.TenantID, a.Hook.BoardID)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	column := board.Column(a.Card.ColumnID)
	if column == nil || !editplan.CanHaveLabel(a.Hook, column.Title()) {
		return nil
	}
	return creator.CreateStatus(ctx, a.Issue.Repo, column.Title())
}
