package history

import (
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// stateFields has the field of tracker.CardState for each field that actions change, in the order in which they are listed.
var stateFields = []struct{ field, name string }{{Column, "column"}, {Label, "labels"}, {Assignee, "assignees"}, {Due, "due"}, {Lock, "locked"}}

// StateFields returns the fields of tracker.CardState that some differences concern.
func StateFields(differences []Difference) (names []string) {
	for _, f := range stateFields {
		if slices.ContainsFunc(differences, func(d Difference) bool { return d.Field == f.field }) {
			names = append(names, f.name)
		}
	}
	return names
}

// Refused returns the fields of a change that the card's application has refused. later has the card's later events,
// oldest first. A refusal concerns only the latest change of a value.
func Refused(change *tracker.BoardEvent, later []trigger.Event) []string {
	if change.Before == nil || change.After == nil {
		return nil
	}
	var refused []Difference
	standing := Differences(change.Before, change.After)
	for i := range later {
		e := &later[i]
		if e.Before == nil || e.After == nil {
			continue
		}
		for _, d := range Differences(e.Before, e.After) {
			at := slices.IndexFunc(standing, func(s Difference) bool { return s.Key == d.Key })
			if at < 0 {
				continue
			}
			standing = slices.Delete(standing, at, at+1)
			if len(e.Refused) > 0 {
				refused = append(refused, d)
			}
		}
	}
	return StateFields(refused)
}
