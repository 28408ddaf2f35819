package board

import (
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

type columnKey struct{ tenant, board, column string }

// recordPosition records the highest position that was written in the card's column. Positions follow the
// clock, but cards that are placed within one millisecond run ahead of it.
func (b *Board) recordPosition(tenantID string, card *tracker.Card) {
	b.Relay.bottoms.Update(columnKey{tenantID, card.BoardID, card.ColumnID}, rememberedMax, func(last string) string {
		return max(last, card.Position)
	})
}

// Bottom returns a position at the bottom of another column of the card's board. Unlike Position it reads
// nothing: the card comes after those that this Board has placed there, and after all that were placed by
// an earlier time.
func (b *Board) Bottom(card *tracker.Card, columnID string, now time.Time) string {
	last, _ := b.Relay.bottoms.Get(columnKey{card.TenantID, card.BoardID, columnID})
	free, ok := tracker.PositionsBetween(max(last, tracker.PositionAt(now.Add(-time.Millisecond))), "", 2)
	switch {
	case !ok:
		return tracker.PositionAt(now)
	case free[0] == card.Position: // Change would take it for a position that was not chosen
		return free[1]
	}
	return free[0]
}
