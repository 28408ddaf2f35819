package history

import (
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// difference is the change of one value. Each label and each assignee is a value of its own.
type difference struct {
	key    string
	revert func(*tracker.Snapshot)
}

func differences(before, after *tracker.Snapshot) (all []difference) {
	text := func(key string, of func(*tracker.Snapshot) *string) {
		if was := *of(before); was != *of(after) {
			all = append(all, difference{key, func(s *tracker.Snapshot) { *of(s) = was }})
		}
	}
	list := func(prefix string, of func(*tracker.Snapshot) *[]string) {
		had := tracker.InFold(*of(before))
		has := tracker.InFold(*of(after))
		for _, name := range slices.Concat(*of(before), *of(after)) {
			if had(name) != has(name) {
				all = append(all, difference{prefix + tracker.Fold(name), func(s *tracker.Snapshot) { *of(s) = With(*of(s), name, had(name)) }})
			}
		}
	}
	text("column", func(s *tracker.Snapshot) *string { return &s.ColumnID })
	text("title", func(s *tracker.Snapshot) *string { return &s.Title })
	text("due", func(s *tracker.Snapshot) *string { return &s.Due })
	for _, field := range tracker.PlanningFields() {
		text(field, func(s *tracker.Snapshot) *string { return s.Planning.Field(field) })
	}
	list("label/", func(s *tracker.Snapshot) *[]string { return &s.Labels })
	list("assignee/", func(s *tracker.Snapshot) *[]string { return &s.Assignees })
	return all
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
