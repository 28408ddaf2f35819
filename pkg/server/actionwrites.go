package server

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/window"
	"github.com/triggerd/triggerd/internal/editplan"
	"github.com/triggerd/triggerd/internal/service/closing"
	"github.com/triggerd/triggerd/internal/undo"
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

// withdrawClosing undoes the action of an idle rule on the card, if its delayed write would close or lock an issue on which
// somebody has been active since.
func (o *outward) withdrawClosing(ctx context.Context, row *trigger.Effect) (withdrawn bool, _ error) {
	store := o.p.Store
	e := &row.Event
	mayEnd := (e.Moved() || locks(e)) && e.Action.Launch == ""
	delayed := isRetried(row) || store.Now().Sub(e.At) > window.Pieces
	if !mayEnd || !delayed {
		return false, nil
	}
	sub, err := store.Subscriptions().Get(ctx, row.TenantID, e.Actor.ID)
	if err != nil || sub.Idle == "" {
		return false, err
	}
	board, err := store.Boards().Get(ctx, row.TenantID, e.After.BoardID)
	if err != nil {
		return false, err
	}
	card, err := o.cardToClose(ctx, row, board)
	if card == nil || !card.LastActive().After(e.At) {
		return false, err
	}
	_, err = o.board.Edit(ctx, row.TenantID, row.CardID, undo.Action(ctx, store, board, e))
	return err == nil, err
}

func locks(e *trigger.Event) bool { return e.ChangesLock() && e.After.Locked }

// cardToClose reads the row's issue and returns its card, if the row has yet to close or lock the issue. Otherwise it
// returns nil.
func (o *outward) cardToClose(ctx context.Context, row *trigger.Effect, board *tracker.Board) (*tracker.Card, error) {
	card, err := o.board.CardGet(ctx, row.TenantID, row.CardID)
	if err != nil {
		return nil, err
	}
	hooks, err := o.p.Store.Hooks().List(ctx, row.TenantID)
	hook := endingHook(hooks, &row.Event, card, board)
	if hook == nil {
		return nil, err
	}
	if err := o.ReadWhole(ctx, hook, card); err != nil {
		return nil, retryable(err)
	}
	card, err = o.board.CardGet(ctx, row.TenantID, row.CardID)
	if err != nil || endingHook(hooks, &row.Event, card, board) == nil {
		return nil, err
	}
	return card, nil
}

// endingHook returns the connection that has yet to write an action's close or lock, or nil. If an action has both, its
// lock follows once the issue is closed: withdrawing it would reopen what a person may have closed.
func endingHook(hooks []trigger.Hook, e *trigger.Event, card *tracker.Card, board *tracker.Board) *trigger.Hook {
	if e.Moved() {
		if hook := closing.ByMove(hooks, card, board, e.After.ColumnID, e.NamesPulls); hook != nil {
			return hook
		}
	}
	hook := closing.ByLock(hooks, card)
	if hook == nil || !locks(e) {
		return nil
	}
	if e.Moved() && editplan.IsClosingColumn(hook, e.After.ColumnID) {
		return nil
	}
	return hook
}

// retryable returns an error of a read as one after which the write is retried.
func retryable(err error) error {
	failure := trigger.LaunchError{Message: err.Error()}
	if fromTracker, ok := errors.AsType[*trigger.LaunchError](err); ok {
		failure = *fromTracker
	}
	failure.Permanent = false
	return &failure
}
