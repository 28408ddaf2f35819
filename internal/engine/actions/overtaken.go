package actions

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/writestate"
	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A due timer can wait for hours in its lane, and later actions don't wait for it. So the timer leaves the values
// that those have set (A2, in order). Their rows say which: removing a label that the timer has yet to add is no event.

// withoutOvertaken returns the evaluated `do` of a timer, or of a reaction to one, without the values that a later `do`
// has set. Call it after reading the card, so that an action that is applied meanwhile causes a conflict.
func (x *Executor) withoutOvertaken(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, action *trigger.CardAction, card *tracker.Card) (*trigger.CardAction, error) {
	unasked := rows.IsTimedDo(row) && row.Generation == 0
	hadAction := len(card.ActionMarks) > 0 // the latest mark is never pruned
	if !unasked || !hadAction || !x.mayBeOpposed(sub, card) {
		return action, nil
	}
	later, err := x.laterActions(ctx, firing{row, sub}, card)
	if err != nil || len(later) == 0 {
		return action, err
	}
	values, err := x.valuesFor(ctx, action, card)
	if err != nil {
		return nil, err
	}
	n, err := writestate.NewReader(x.Store, row.TenantID).LabelConnection(ctx, card)
	if err != nil {
		return nil, rows.Lookup(err)
	}
	for _, other := range later {
		applied, err := x.render(other.row, other.sub, other.sub.Do, card)
		if err != nil {
			continue // the trigger or the card has changed since, so its values are unknown
		}
		applied = n.Rewrite(applied).CardAction
		action, _ = values.without(action, valuesOf(applied))
		if applied.Move != "" && other.row.Skipped == nil {
			action = n.Rewrite(action).CardAction
			if action.Move != "" && action.Move != applied.Move { // the comment and the lock belong to the move
				action.Comment = ""
				action.Lock = nil
				action.LockReason = ""
			}
			action.Move = ""
		}
	}
	return action, nil
}

// laterActions returns the applied `do` actions of a card that fired after one.
func (x *Executor) laterActions(ctx context.Context, own firing, card *tracker.Card) (later []firing, _ error) {
	q := trigger.EffectQuery{TenantID: card.TenantID, CardIDs: []string{card.ID}}
	for row, err := range rows.Each(ctx, x.Outbox, q.Select(trigger.ViewSummary)) {
		if err != nil {
			return nil, rows.Lookup(err)
		}
		applied := row.Outcome.Applied() || card.ActionMark(row.ID, row.Generation) != nil
		if row.Job() != trigger.JobDo || !applied || firedAt(row).Before(firedAt(own.row)) {
			continue
		}
		sub, err := rows.Subscription(ctx, x.Config.Subscriptions(), row)
		if err != nil {
			return nil, err
		}
		if sub == nil || sub.Do == nil || !own.precedes(firing{row, sub}) {
			continue
		}
		whole, err := x.Outbox.EffectGet(ctx, row.TenantID, row.ID)
		if err != nil {
			return nil, rows.Lookup(err)
		}
		later = append(later, firing{whole, sub})
	}
	return later, nil
}

// firing is the row of a `do`, with its trigger.
type firing struct {
	row *trigger.Effect
	sub *trigger.Subscription
}

// precedes reports whether f fired before g. Timers that were released together, as after an outage, are ordered by
// the ends of their durations. An event of the same moment follows them, because it may be their result.
func (f firing) precedes(g firing) bool {
	byTime := firedAt(f.row).Compare(firedAt(g.row))
	if isTimer := f.row.Timer != ""; byTime == 0 && isTimer != (g.row.Timer != "") {
		return isTimer
	}
	return cmp.Or(byTime, f.durationEnd().Compare(g.durationEnd()), compareActions(f.row, g.row)) < 0
}

func (f firing) durationEnd() time.Time {
	if f.row.Timer == "" {
		return f.row.Event.At
	}
	delay, _ := f.sub.Delay() // it was validated when it was saved
	return f.row.Event.At.Add(delay)
}

// firedAt returns when a timer was found due, or else the time of the row's event.
func firedAt(row *trigger.Effect) time.Time {
	if row.Timer != "" {
		return cmp.Or(row.FiredAt, row.DueAt)
	}
	return row.Event.At
}

// valuesOf returns the values of a card that an evaluated action sets.
func valuesOf(action *trigger.CardAction) (values []history.Difference) {
	for _, f := range actionfield.Of(action) {
		names := f.Values()
		if f.Sets == history.Assignee {
			names = tracker.ParsePeople(slices.Clone(names))
		}
		for _, name := range names {
			values = append(values, history.Difference{Key: history.Key{Field: f.Sets, Name: tracker.Fold(name)}})
		}
	}
	return values
}
