package keyed

import (
	"slices"

	"github.com/triggerd/triggerd/internal/text/duedate"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// EqualsState reports whether a launch of the feed would tell the application nothing (W39, the feed). state may be nil.
// It compares names exactly, because the application does.
func EqualsState(card *tracker.Card, state *tracker.CardState) bool {
	if state == nil {
		return false
	}
	due, _ := duedate.Parse(state.Due) // it was validated
	sameNames := sameSet(card.Labels, state.Labels) && sameSet(card.Assignees, state.Assignees)
	return sameNames && card.ColumnID == state.Column && card.Due == due && card.Locked == state.Locked
}

func sameSet(a, b []string) bool {
	asSet := func(names []string) []string { return slices.Compact(slices.Sorted(slices.Values(names))) }
	return slices.Equal(asSet(a), asSet(b))
}
