package match

import (
	"cmp"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A place is a board and a column. A move between boards leaves one place and enters another, even if both columns
// have the same id.

// isOwnBoard reports whether the subscription's columns are those of a board. It is true of "", which names no other.
func (m *Matcher) isOwnBoard(boardID string) bool {
	return m.sub.On.BoardID == "" || boardID == "" || m.sub.On.BoardID == boardID
}

func (m *Matcher) acceptsFrom(e *trigger.Event) bool {
	return m.sub.On.From == "" || (m.sub.On.From == e.FromColumn && m.isOwnBoard(e.FromBoardID()))
}

// acceptsBoard accepts a move off the board only if the subscription names the column that the card leaves, and none
// that it enters.
func (m *Matcher) acceptsBoard(e *trigger.Event) bool {
	on := &m.sub.On
	if on.BoardID == "" || on.BoardID == e.BoardID {
		return true
	}
	return on.From != "" && on.To == "" && on.BoardID == e.FromBoardID()
}

// describeFrom adds the condition on.from.
func (m *Matcher) describeFrom(v *Verdict, e *trigger.Event, names display.Names) {
	on := &m.sub.On
	from := names.Other(cmp.Or(e.FromBoardID(), e.BoardID)).Column(e.FromColumn)
	wanted := "a move from the column " + quote(m.asked(names).Column(on.From))
	where := ""
	if from != "" && e.FromBoardID() != "" {
		where = " on the board " + names.Other(e.FromBoardID()).Board()
	}
	v.add("on.from", m.acceptsFrom(e), wanted, column(from, "no move from a column", "from ")+where, moveWords("it came from ", from)+where)
}
