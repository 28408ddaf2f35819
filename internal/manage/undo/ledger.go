package undo

import (
	"cmp"
	"maps"
	"slices"

	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

type key history.Key

// rank is the place of the value among the fields of an action; -1 if no action changes the value.
func (k key) rank() int {
	return slices.IndexFunc(actionfield.Of(&trigger.CardAction{}), func(f actionfield.Field) bool { return f.Sets == k.Field })
}

// valuesOf returns the values that a card has.
func valuesOf(card *tracker.Snapshot) map[key]string {
	values := make(map[key]string)
	for _, d := range history.Differences(&tracker.Snapshot{}, card) {
		if d.Field == history.Assignee { // earlier versions stored names such as "@mona"
			d.Name = tracker.Fold(tracker.ParsePerson(d.Is))
		}
		values[key(d.Key)] = d.Is
	}
	return values
}

// same compares two states of the value. The spelling of a label or an assignee does not count.
func (k key) same(a, b string) bool { return a == b || (k.Name != "" && a != "" && b != "") }

// change is one change of one value.
type change struct {
	was, is string
	event   *trigger.Event
	// origin is the event, or the earlier one whose write-back had this side effect.
	origin *trigger.Event
}

// ledger has the changes of each value of a card, oldest first, without those that were undone and their undoing.
type ledger map[key][]change

func newLedger(events []trigger.Event) ledger {
	l := make(ledger)
	for i := range events {
		e := &events[i]
		origin := originOf(e, events[:i])
		before := valuesOf(e.Before)
		after := valuesOf(e.After)
		cancelled := l.cancel(e, before, after)
		either := maps.Clone(before)
		maps.Copy(either, after)
		for k := range either {
			changed := !k.same(before[k], after[k]) || (k.Field == history.Column && e.Moved())
			if changed && !cancelled[k] {
				l[k] = append(l[k], change{before[k], after[k], e, origin})
			}
		}
	}
	return l
}

func originOf(e *trigger.Event, earlier []trigger.Event) *trigger.Event {
	if e.WrittenFor == "" {
		return e
	}
	if i := slices.IndexFunc(earlier, func(o trigger.Event) bool { return o.ID() == e.WrittenFor }); i >= 0 {
		return &earlier[i]
	}
	return e
}

// cancel removes the changes that an event has undone, if any, and returns their keys.
func (l ledger) cancel(e *trigger.Event, before, after map[key]string) map[key]bool {
	if !e.IsUndo() || e.ProjectedSeq != 0 {
		return nil
	}
	undone := func(earlier *trigger.Event) bool {
		listed := slices.ContainsFunc(e.Reverts, func(r tracker.Reverted) bool { return r.Rev == earlier.CardRev })
		return listed || byDo(earlier, e.Action.Undoes, e.Action.Since)
	}
	cancelled := make(map[key]bool)
	for k, changes := range l {
		rest, own := splitLatest(changes, undone)
		if len(own) > 0 && (!k.same(before[k], after[k]) || k.same(own[0].was, after[k])) {
			l[k] = rest
			cancelled[k] = true
		}
	}
	return cancelled
}

func (l ledger) keys() []key {
	return slices.SortedFunc(maps.Keys(l), func(a, b key) int { return cmp.Or(a.rank()-b.rank(), cmp.Compare(a.Name, b.Name)) })
}

// splitLatest splits off the selected changes that no other change follows.
func splitLatest(changes []change, selected selection) (rest, own []change) {
	i := len(changes)
	for i > 0 && selected(changes[i-1].origin) {
		i--
	}
	return changes[:i], changes[i:]
}
