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
	return StateFields(refusedValues(change, later))
}

// unrefusedValues returns the values of a change that the card's application has not refused. later is as for Refused.
func unrefusedValues(change *tracker.BoardEvent, later []trigger.Event) []Difference {
	refused := refusedValues(change, later)
	return slices.DeleteFunc(valuesOf(change), func(value Difference) bool { return slices.ContainsFunc(refused, value.hasKeyOf) })
}

func refusedValues(change *tracker.BoardEvent, later []trigger.Event) (refused []Difference) {
	standing := valuesOf(change)
	for i := range later {
		e := &later[i]
		for _, d := range valuesOf(&e.BoardEvent) {
			at := slices.IndexFunc(standing, d.hasKeyOf)
			if at < 0 {
				continue
			}
			standing = slices.Delete(standing, at, at+1)
			if len(e.Refused) > 0 {
				refused = append(refused, d)
			}
		}
	}
	return refused
}

// valuesOf returns the values that an event has changed.
func valuesOf(e *tracker.BoardEvent) []Difference {
	if e.Before == nil || e.After == nil {
		return nil
	}
	return Differences(e.Before, e.After)
}

func (d Difference) hasKeyOf(other Difference) bool { return d.Key == other.Key }
