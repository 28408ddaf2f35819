package board

import (
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// stillConfirmed returns the card's confirmed fields without those that a write has changed locally. A tracker's change
// updates the confirmed value too, so any other value is a local change. was is nil for a new card.
func stillConfirmed(was, card *tracker.Card) tracker.Confirmed {
	confirmed := card.Upstream.Confirmed
	if was == nil || confirmed.Rev != was.Rev || card.BoardID != was.BoardID {
		return tracker.Confirmed{}
	}
	confirmed.Entries = slices.DeleteFunc(confirmed.Entries, func(e tracker.ConfirmedEntry) bool {
		if e.Assignee {
			return card.HasAssignee(e.Name) == e.Off
		}
		return card.HasLabel(e.Name) == e.Off
	})
	if confirmed.Move.Column != card.ColumnID {
		confirmed.Move = tracker.ConfirmedMove{}
	}
	if len(confirmed.Entries) == 0 && confirmed.Move.Column == "" {
		return tracker.Confirmed{}
	}
	confirmed.Rev = card.Rev
	return confirmed
}
