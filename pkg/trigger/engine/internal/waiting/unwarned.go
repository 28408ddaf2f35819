package waiting

import (
	"cmp"
	"time"

	"github.com/triggerd/triggerd/internal/service/closing"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// warningCheckMax is the longest time between two checks of a row that awaits a warning.
const warningCheckMax = time.Minute

func awaitsWarning(row *trigger.Effect) bool { return row.Reason == trigger.ReasonUnwarned }

// checkWarning keeps a row waiting while its issue lacks the warning. After that, or after an edit of the trigger, the
// worker decides again.
func (w *Waits) checkWarning(row *trigger.Effect, sub *trigger.Subscription, card *tracker.Card, view *waitView) (result trigger.WaitResult, decided bool) {
	if !awaitsWarning(row) || sub == nil || sub.UpdatedAt.After(row.ClaimedAt) {
		return result, false
	}
	m := w.Matchers.Of(sub).WithBoards(view.boards)
	if row.Event.Swept() {
		if selected, err := m.Selects(&row.Event, card); !selected && err == nil {
			return ended(trigger.OutcomeNoLongerMatches), true
		}
	}
	issue := closing.Issue{Hook: closing.Hook(view.hooks, card), Card: card, Rows: view.rows[card.ID]}
	if issue.Hook == nil {
		return result, false
	}
	if _, warned := issue.WarnedAt(m, row); warned {
		return result, false
	}
	waited := view.now.Sub(cmp.Or(row.DueAt, row.CreatedAt))
	result.Fate = trigger.Fate{State: trigger.StateWaiting, Reason: trigger.ReasonUnwarned}
	result.CheckAt = view.now.Add(min(max(waited/10, time.Second), warningCheckMax).Truncate(time.Second))
	return result, true
}
