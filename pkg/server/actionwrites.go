package server

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// writeAction writes the change of an action, which may close an issue or warn of that (W33, a mishap closes nothing).
// A prompt first attempt that succeeds needs no further command.
func (o *outward) writeAction(ctx context.Context, row *trigger.Effect) (trigger.Outcome, time.Duration, error) {
	switch withdrawn, err := o.withdrawClosing(ctx, row); {
	case err != nil && !errors.Is(err, tracker.ErrNotFound): // without its trigger, board or card, it is an ordinary write
		return "", 0, err
	case withdrawn:
		return trigger.OutcomeNoLongerMatches, 0, nil
	}
	outcome, again, err := o.writeToIssue(ctx, row, nil)
	if failure, ok := errors.AsType[*trigger.LaunchError](err); ok && failure.Busy {
		return outcome, again, err
	}
	noteErr := o.noteComment(ctx, row)
	return outcome, again, cmp.Or(err, noteErr)
}

func isRetried(row *trigger.Effect) bool {
	return row.Attempts > 1 || len(row.Errors) > 0 || len(row.History) > 0
}

// noteComment records on the labels that an action has added that its comment is missing, or was posted late. A
// timer can outlast the row, which says so too.
func (o *outward) noteComment(ctx context.Context, row *trigger.Effect) error {
	e := &row.Event
	missing := row.Posted.Comment.Digest == ""
	warns := e.CommentID != "" && slices.Contains(e.After.LabelRevs, e.CardRev)
	if !warns || (!missing && !isRetried(row)) {
		return nil
	}
	_, err := o.board.Change(ctx, row.TenantID, row.CardID, func(card *tracker.Card, _ time.Time) (changed *tracker.Card, _ *tracker.BoardEvent, _ error) {
		if card == nil {
			return nil, nil, nil
		}
		for i := range card.Labelings {
			if l := &card.Labelings[i]; l.Rev == e.CardRev && l.CommentMissing != missing {
				l.CommentMissing = missing
				l.CommentAt = row.Posted.At
				changed = card
			}
		}
		return changed, nil, nil
	})
	return err
}
