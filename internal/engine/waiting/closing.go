package waiting

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/engine/closing"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// closingCheckMax is the longest time between two checks of a row that waits to close or lock an issue.
const closingCheckMax = time.Minute

// waitsToClose reports whether a check before closing or locking an issue has made the row wait.
func waitsToClose(row *trigger.Effect) bool {
	return row.Reason == trigger.ReasonUnwarned || row.Reason == trigger.ReasonAnswered || row.Reason == trigger.ReasonIssueOpen
}

// checkClosing keeps such a row waiting while its reason lasts, without a request to the tracker. After that, or after
// an edit of the trigger, the worker decides again.
func (w *Waits) checkClosing(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, card *tracker.Card, view *waitView) (result trigger.WaitResult, decided bool) {
	if !waitsToClose(row) || sub == nil || sub.UpdatedAt.After(row.ClaimedAt) {
		return result, false
	}
	m := w.Matchers.Of(sub).WithBoards(view.boards)
	if row.Event.Swept() {
		if selected, err := m.Selects(&row.Event, card); !selected && err == nil {
			return ended(trigger.OutcomeNoLongerMatches), true
		}
	}
	issue := closing.Issue{Hook: closing.Hook(view.hooks, card), Card: card, Rows: view.rows[card.ID]}
	switch {
	case row.Reason == trigger.ReasonIssueOpen:
		if !closing.IsOpen(card) {
			return afterClose(sub, card, view.now)
		}
	case issue.Hook == nil:
		return result, false
	case row.Reason == trigger.ReasonAnswered:
		if !w.clearingIsHeld(ctx, row, issue.Rows) {
			return result, false
		}
	default:
		if _, warned := issue.WarnedAt(m, row); warned {
			return result, false
		}
	}
	waited := view.now.Sub(cmp.Or(row.DueAt, row.CreatedAt))
	result.Fate = trigger.Fate{State: trigger.StateWaiting, Reason: row.Reason}
	result.CheckAt = view.now.Add(retry.Growing(waited, time.Second, closingCheckMax).Truncate(time.Second))
	return result, true
}

// afterClose lets the timer of a lock count from the issue's close, because people need the time to object.
func afterClose(sub *trigger.Subscription, card *tracker.Card, now time.Time) (_ trigger.WaitResult, waits bool) {
	delay, _ := sub.Delay() // it was validated when it was saved
	due := closing.StateChangedAt(card).Add(delay)
	return trigger.WaitResult{Fate: notDue, CheckAt: due, Postponed: true}, due.After(now)
}

// clearingIsHeld reports whether the trigger that would remove an answered label is unchanged, and still can't act.
func (w *Waits) clearingIsHeld(ctx context.Context, row *trigger.Effect, ofCard []trigger.Effect) bool {
	known := row.KnownAnswer
	clearer, err := w.Store.Subscriptions().Get(ctx, row.TenantID, known.ClearedBy)
	if err != nil {
		return !errors.Is(err, tracker.ErrNotFound) // the next check reads it again
	}
	if clearer.Disabled || clearer.UpdatedAt.After(row.ClaimedAt) {
		return false
	}
	return clearer.Paused || known.NeedsApproval || closing.HasYetToClear(ofCard, clearer.ID)
}
