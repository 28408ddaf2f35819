package editor

import (
	"cmp"

	"github.com/triggerd/triggerd/internal/service/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// offerZone gives the draft the time zone of its board, unless a zone was chosen. That may be UTC, which the draft
// then has to name, because a new trigger without a zone would get the board's.
func (b *Builder) offerZone() {
	d := &b.Draft
	var boards []*tracker.Board
	for i := range b.Boards {
		if *d.board() == "" || *d.board() == b.Boards[i].Name {
			boards = append(boards, storedForm(&b.Boards[i]))
		}
	}
	switch zone := declared.Zone(boards); {
	case zone == "":
	case d.OwnZone:
		d.Chosen.Zone = cmp.Or(d.Chosen.Zone, "UTC")
	default:
		d.Chosen.Zone = zone
	}
}
