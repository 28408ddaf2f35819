package closing

import (
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// FinishedOnlyOnBoard reports whether a row's trigger requires a finished card, and the card's issue is still open.
// m needs its boards, and board is the card's, or nil.
func FinishedOnlyOnBoard(m *match.Matcher, row *trigger.Effect, card *tracker.Card, board *tracker.Board) bool {
	if !IsOpen(card) || board == nil {
		return false
	}
	return !slices.ContainsFunc(board.Columns, func(column tracker.Column) bool {
		if column.Terminal {
			return false
		}
		unfinished := *card
		unfinished.ColumnID = column.ID
		holds, _, _ := m.StillHolds(row, &unfinished) // a failed evaluation counts as false
		return column.ID == card.ColumnID || (holds && m.MayHold(&unfinished))
	})
}

// StateChangedAt returns when a card's issue was last closed or reopened.
func StateChangedAt(card *tracker.Card) time.Time { return card.Upstream.Facts[editplan.FactState].At }
