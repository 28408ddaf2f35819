package undo

import (
	"slices"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// undoesPullMove returns tracker.BoardEvent.NamesPulls for an undo, given the card's history. An undo may close or
// reopen a pull request only if one of the actions that have moved its card last was allowed to.
func undoesPullMove(events []trigger.Event) bool {
	for i := range slices.Backward(events) {
		switch e := &events[i]; {
		case !e.Moved(), e.IsUndo():
		case e.NamesPulls:
			return true
		case e.Action == nil:
			return false
		}
	}
	return false
}
