package history

import (
	"slices"

	"github.com/triggerd/triggerd/internal/model/lockstate"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// The fields of a card that actions change.
const (
	Column   = "column"
	Label    = "label"
	Assignee = "assignee"
	Due      = "due"
	Lock     = "lock"
)

// Key names one value of a card. Each label and each assignee is a value of its own, and has a folded name.
type Key struct{ Field, Name string }

// Difference is the change of one value. A label or an assignee that the card lacks is "", and so is a missing lock.
type Difference struct {
	Key
	Was, Is string
	revert  func(*tracker.Snapshot)
}

// Differences compares two states of a card.
func Differences(before, after *tracker.Snapshot) (all []Difference) {
	text := func(field string, of func(*tracker.Snapshot) *string) {
		if was := *of(before); was != *of(after) {
			all = append(all, Difference{Key{Field: field}, was, *of(after), func(s *tracker.Snapshot) { *of(s) = was }})
		}
	}
	list := func(field string, of func(*tracker.Snapshot) *[]string) {
		had := tracker.InFold(*of(before))
		has := tracker.InFold(*of(after))
		for _, name := range slices.Concat(*of(before), *of(after)) {
			revert := func(s *tracker.Snapshot) { *of(s) = With(*of(s), name, had(name)) }
			if !has(name) {
				all = append(all, Difference{Key{field, tracker.Fold(name)}, name, "", revert})
			} else if !had(name) {
				all = append(all, Difference{Key{field, tracker.Fold(name)}, "", name, revert})
			}
		}
	}
	text(Column, func(s *tracker.Snapshot) *string { return &s.ColumnID })
	text("title", func(s *tracker.Snapshot) *string { return &s.Title })
	text(Due, func(s *tracker.Snapshot) *string { return &s.Due })
	for _, field := range tracker.PlanningFields() {
		text(field, func(s *tracker.Snapshot) *string { return s.Planning.Field(field) })
	}
	list(Label, func(s *tracker.Snapshot) *[]string { return &s.Labels })
	list(Assignee, func(s *tracker.Snapshot) *[]string { return &s.Assignees })
	if before.Locked != after.Locked {
		all = append(all, Difference{Key{Field: Lock}, lockOf(before), lockOf(after), func(s *tracker.Snapshot) {
			s.Locked = before.Locked
			s.LockReason = before.LockReason
		}})
	}
	return all
}

func lockOf(s *tracker.Snapshot) string {
	if !s.Locked {
		return ""
	}
	return lockstate.Text(true, s.LockReason)
}

// Only returns the state after a change, had that changed only the selected values.
func Only(before, after *tracker.Snapshot, selected func(Key) bool) *tracker.Snapshot {
	partial := new(*after)
	partial.LabelRevs = nil
	for _, d := range Differences(before, after) {
		if !selected(d.Key) {
			d.revert(partial)
		}
	}
	return partial
}

// With returns a list of labels or assignees that has a name, or lacks it. The given list stays as it is.
func With(list []string, name string, present bool) []string {
	switch {
	case name == "", tracker.ContainsFold(list, name) == present:
		return list
	case present:
		return append(slices.Clip(list), name)
	}
	return slices.DeleteFunc(slices.Clone(list), tracker.InFold([]string{name}))
}
