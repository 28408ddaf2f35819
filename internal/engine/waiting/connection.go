package waiting

import (
	"cmp"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/engine/closing"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The time between two checks of a row that awaits a connection grows from connectionCheckMin to connectionCheckMax.
const (
	connectionCheckMin = 10 * time.Second
	connectionCheckMax = 15 * time.Minute
)

// NeedsConnection reports whether the row is that of a timer or a sweep, which no person has released from a wait.
// Without a connection, it would act on a card that no longer shows its issue, and the issue would never follow.
func NeedsConnection(row *trigger.Effect) bool {
	released := slices.ContainsFunc(row.History, func(h trigger.HistoryEntry) bool {
		return h.Action == trigger.ActionRelease && h.From == trigger.StateWaiting
	})
	return (row.Timer != "" || row.Event.Swept()) && !released
}

// setupTime is how long a connection that was made again may take to get its columns and its writes.
const setupTime = 24 * time.Hour

// awaitsSetup reports whether a row that has waited for a connection would finish its card, while the new connection
// would not close the issue yet. Connecting takes several commands, and the issue would then stay open for good.
func awaitsSetup(row *trigger.Effect, sub *trigger.Subscription, card *tracker.Card, view *waitView) bool {
	board := view.boards[card.BoardID]
	if !awaitsConnection(row) || sub.Do == nil || board == nil {
		return false
	}
	hook := editplan.HookFor(view.hooks, card.Snapshot(), (*trigger.Hook).HasToken)
	if hook == nil || view.now.Sub(hook.UpdatedAt) > setupTime {
		return false
	}
	column := board.Column(sub.Do.Move)
	finishes := column != nil && column.Terminal && closing.IsOpen(card)
	return finishes && closing.ByMove(view.hooks, card, board, column.ID, sub.On.Cards.NamesPulls()) == nil
}

// checkConnection keeps a due row waiting while its card has no connection. sub may be nil.
func (w *Waits) checkConnection(row *trigger.Effect, sub *trigger.Subscription, card *tracker.Card, view *waitView) (result trigger.WaitResult, decided bool) {
	if sub == nil || !NeedsConnection(row) {
		return result, false
	}
	if !editplan.LostConnection(view.hooks, card) && !awaitsSetup(row, sub, card, view) {
		return result, false
	}
	if row.Event.Swept() {
		if selected, err := w.Matchers.Of(sub).WithBoards(view.boards).Selects(&row.Event, card); !selected && err == nil {
			return ended(trigger.OutcomeNoLongerMatches), true
		}
	}
	waited := view.now.Sub(cmp.Or(row.DueAt, row.CreatedAt))
	result.Fate = trigger.Fate{State: trigger.StateWaiting, Reason: trigger.ReasonUnconnected}
	result.CheckAt = view.now.Add(retry.Growing(waited, connectionCheckMin, connectionCheckMax).Truncate(connectionCheckMin))
	return result, true
}

func awaitsConnection(row *trigger.Effect) bool { return row.Reason == trigger.ReasonUnconnected }
