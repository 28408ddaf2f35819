package editplan

import (
	"github.com/triggerd/triggerd/pkg/tracker"
)

// MirrorMove gives a card's mirror the state and the status that its issue has once the card's column is written. A
// simulation calls it in place of write-back. meant is as in Pull.
func (p *Planner) MirrorMove(card *tracker.Card, meant bool) {
	n := p.Connection(HookOf(p.Hooks, card.Snapshot()))
	to := n.column(card.ColumnID)
	if to == nil || n.WhyNotWritten(Move) != "" {
		return
	}
	m := n.mapping(to)
	m.ClosesPulls = PullOf(card.Snapshot(), meant).WhyStateStays(n.Hook) == ""
	if card.Upstream.Facts == nil {
		card.Upstream.Facts = make(map[string]tracker.Fact)
	}
	wasOpen := IsOpen(card)
	n.playWrites(m, card)
	if state := card.Upstream.Facts[FactState]; wasOpen != IsOpen(card) {
		state.At = card.UpdatedAt
		card.Upstream.Facts[FactState] = state
	}
}
