package undo

import (
	"slices"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// withActorNames returns a card's events, whose actors have their display names.
func withActorNames(events []trigger.Event, names display.Names) []trigger.Event {
	if !names.Declared() {
		return events
	}
	events = slices.Clone(events)
	for i := range events {
		events[i].Actor = names.Actor(events[i].Actor)
	}
	return events
}

// useNames replaces the ids of labels and people in one card's values by their display names.
func (s *Summary) useNames(names display.Names) {
	nameOf := map[string]func(id string) string{history.Label: names.Label, history.Assignee: names.Person}
	for _, values := range [][]CardValue{s.Restored, s.Left} {
		for i := range values {
			for _, id := range []*string{&values[i].Before, &values[i].After} {
				if name := nameOf[values[i].Field]; name != nil && *id != "" {
					*id = name(*id)
				}
			}
		}
	}
}
