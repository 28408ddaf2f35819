package web

import (
	"slices"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// shortColumn is how many cards a reader looks through. A longer column begins with its active cards.
const shortColumn = 25

// IsLong reports whether a column begins with its active cards.
func (b *boardPage) IsLong(column *api.BoardColumn) bool {
	return column.Count > shortColumn && !column.Terminal
}

// Faces returns a column's cards in the order of the page, which live.js keeps. A terminal column has the newest first.
func (b *boardPage) Faces(column *api.BoardColumn) []cardFace {
	var first, rest []cardFace
	for i := range column.Cards {
		if face := b.Face(&column.Cards[i]); face.Active() && b.IsLong(column) {
			first = append(first, face)
		} else {
			rest = append(rest, face)
		}
	}
	if column.Terminal {
		slices.Reverse(rest)
	}
	return append(first, rest...)
}

// Active reports whether the card's launch runs or needs a person.
func (f cardFace) Active() bool {
	switch {
	case f.Run == nil:
		return false
	case f.Run.State == trigger.StateHeld:
		return f.Run.Reason.AsksPerson()
	}
	return f.Run.State == trigger.StateRunning || f.Run.State.Parked() || f.Run.Row().Deferred()
}
