package waiting

import (
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// After an edit of a timer's conditions or duration, a card that still matches keeps its row, with its start and its
// cause. Only a card that failed the previous conditions gets a new row (W17, waits).

// awaitsRetiming reports whether the row is that of an earlier timer of the subscription, which may be nil.
func awaitsRetiming(row *trigger.Effect, sub *trigger.Subscription) bool {
	return sub != nil && row.Timer != "" && row.Timer != sub.Timer.ID
}

// retime gives such a row to the subscription's current timer, or ends the row if its card no longer matches.
func (w *Waits) retime(row *trigger.Effect, sub *trigger.Subscription, card *tracker.Card, view *waitView) trigger.WaitResult {
	if holds, _, err := w.Matchers.Of(sub).WithBoards(view.boards).StillHolds(row, card); !holds && err == nil && !w.awaitsPlanning(sub, card, view) {
		return ended(trigger.OutcomeNoLongerMatches)
	}
	delay, _ := sub.Delay() // it was validated when it was saved
	end := duration.Later(row.TimerStart(sub).Add(delay), trigger.IdleAt(card, sub.Idle))
	result := trigger.WaitResult{Fate: notDue, CheckAt: sub.Timer.DueAt(end), Postponed: true, Timer: sub.Timer.ID, Idle: sub.Idle}
	if wasDue := !duration.Later(row.DueAt, trigger.IdleAt(card, row.Idle)).After(sub.Timer.Since); wasDue {
		result.CheckAt = duration.Later(end, sub.Timer.Since) // the edit has not made it due
	}
	if !end.After(row.FiredAt) { // the new duration had passed too
		result.FiredAt = row.FiredAt
	}
	return result
}

// HadTimer returns the test for cards that met the subscription's previous conditions at the edit. Their timers
// are waiting, or have fired.
func HadTimer(sub *trigger.Subscription, boards map[string]*tracker.Board) func(*tracker.Card) bool {
	if sub.Timer.Previous == nil {
		return func(*tracker.Card) bool { return false }
	}
	previous := match.Stored(&trigger.Subscription{SubscriptionSpec: *sub.Timer.Previous}).WithBoards(boards)
	return func(card *tracker.Card) bool {
		held, _ := previous.HoldsFor(&trigger.Event{}, card.Snapshot()) // a failed evaluation started no timer
		return held && !card.UpdatedAt.After(sub.Timer.Since)
	}
}
