package runs

import (
	"context"
	"errors"
	"fmt"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// CloseQuestion stops a row whose run has exited with a question, if its card has been finished since the launch.
// It returns the row as it is then. deletedBy, which may be zero, is who deleted the card if that is gone.
func CloseQuestion(ctx context.Context, r *Runs, tenantID, effectID string, deletedBy tracker.Actor) (*trigger.Effect, error) {
	for range retry.Attempts(ctx) {
		row, err := r.Outbox.EffectGet(ctx, tenantID, effectID)
		if err != nil || row.Question() == "" || !row.Run.Exited || row.CardID == "" || r.links.Store == nil {
			return row, err
		}
		left, err := r.finishOf(ctx, *row, deletedBy)
		if err != nil || left == nil {
			return row, err
		}
		next, err := r.deliverStep(ctx, row, row.LeaveStep(*left, r.Clock.Now()))
		if next != nil {
			AfterLeave(ctx, r, next)
		}
		if next != nil || err != nil {
			return next, err
		}
	}
	return nil, fmt.Errorf("close the question of %s: %w", effectID, tracker.ErrConflict)
}

// finishOf returns the change that has finished the row's card; nil if the card is not finished, was so at the
// launch, or was moved by the launch itself.
func (r *Runs) finishOf(ctx context.Context, row trigger.Effect, deletedBy tracker.Actor) (*trigger.Departure, error) {
	card, err := r.links.Board.CardGet(ctx, row.TenantID, row.CardID)
	switch {
	case row.Event.Kind == tracker.KindDeleted:
		return nil, nil
	case errors.Is(err, tracker.ErrNotFound), err == nil && rows.CardRecreated(&row, card):
		return &trigger.Departure{How: trigger.LeftByDeletion, By: deletedBy, At: r.Clock.Now(), Stops: true}, nil
	case err != nil:
		return nil, err
	}
	boards := r.links.Store.Boards()
	board, err := boards.Get(ctx, row.TenantID, card.BoardID)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if !board.IsFinished(card.ColumnID, card.Labels) {
		return nil, nil
	}
	row.Left = nil // it may be from before the exit, and then stops nothing
	// A card leaves a trigger without conditions only by being finished.
	return rows.ReadDeparture(ctx, r.links.Board, boards, match.Stored(&trigger.Subscription{}), &row)
}
