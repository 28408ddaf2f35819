package editor

import (
	"cmp"

	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// offerZone gives the draft the time zone of its board, unless a zone was chosen. That may be UTC, which the draft
// then has to name, because a new trigger without a zone would get the board's.
func (b *Builder) offerZone() {
	d := &b.Draft
	switch zone := b.boardZone(); {
	case zone == "":
	case d.OwnZone:
		d.Chosen.Zone = cmp.Or(d.Chosen.Zone, "UTC")
	default:
		d.Chosen.Zone = zone
	}
}

// boardZone returns the time zone that the draft's boards declare; "" if there is none.
func (b *Builder) boardZone() string {
	board := *b.Draft.board()
	var boards []*tracker.Board
	for i := range b.Boards {
		if board == "" || board == b.Boards[i].Name {
			boards = append(boards, storedForm(&b.Boards[i]))
		}
	}
	return declared.Zone(boards)
}

// localZone returns the zone of a trigger that needs one only for a date in a text, or for a condition. A trigger that
// first needs it gets the visitor's, unless the API will give it that of its board.
func (b *Builder) localZone() string {
	d := &b.Draft
	if d.HadLocalTime || d.Chosen.Zone == "UTC" || b.boardZone() != "" {
		return d.On.Zone
	}
	return d.Chosen.Zone
}
