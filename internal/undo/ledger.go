package undo

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The fields that an undo restores.
const (
	fieldColumn   = "column"
	fieldLabel    = "label"
	fieldAssignee = "assignee"
	fieldDue      = "due"
)

// key names one value of a card. Each label and each assignee is a value of its own, and has a folded name.
type key struct{ field, name string }

// valuesOf returns the values that a card has.
func valuesOf(card *tracker.Snapshot) map[key]string {
	values := map[key]string{{field: fieldColumn}: card.ColumnID, {field: fieldDue}: card.Due}
	for _, label := range card.Labels {
		values[key{fieldLabel, tracker.Fold(label)}] = label
	}
	for _, who := range card.Assignees {
		values[key{fieldAssignee, tracker.Fold(tracker.ParsePerson(who))}] = who
	}
	return values
}

// same compares two states of the value. The spelling of a label or an assignee does not count.
func (k key) same(a, b string) bool { return a == b || (k.name != "" && a != "" && b != "") }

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
			changed := !k.same(before[k], after[k]) || (k.field == fieldColumn && e.Moved())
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
	cancelled := make(map[key]bool)
	for k, changes := range l {
		rest, own := splitLatest(changes, e.Action.Undoes, e.Action.Since)
		if len(own) > 0 && (!k.same(before[k], after[k]) || k.same(own[0].was, after[k])) {
			l[k] = rest
			cancelled[k] = true
		}
	}
	return cancelled
}

func (l ledger) keys() []key {
	order := []string{fieldColumn, fieldLabel, fieldAssignee, fieldDue}
	return slices.SortedFunc(maps.Keys(l), func(a, b key) int {
		return cmp.Or(slices.Index(order, a.field)-slices.Index(order, b.field), cmp.Compare(a.name, b.name))
	})
}

// splitLatest splits off a trigger's changes that nobody else's change follows.
func splitLatest(changes []change, name string, since time.Time) (rest, own []change) {
	i := len(changes)
	for i > 0 && byDo(changes[i-1].origin, name, since) {
		i--
	}
	return changes[:i], changes[i:]
}
