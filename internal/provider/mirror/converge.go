package mirror

import (
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Only a change of the mirror changes a card. So if a person's change is mistaken for the echo of a write, the mirror
// takes it, and no later report corrects the card. A repair does, for the fields in tracker.Confirmed.

// confirm records the field of a write that the tracker has confirmed, unless the tracker still lacks some of it.
func (m *Mapping) confirm(card *tracker.Card, w provider.Write) {
	if w.Field == provider.WriteLock {
		return
	}
	confirmed := &card.Upstream.Confirmed
	if confirmed.Rev != card.Rev {
		*confirmed = tracker.Confirmed{Rev: card.Rev}
	}
	if !isList(w.Field) {
		confirmed.Move = tracker.ConfirmedMove{}
		if card.BoardID == m.BoardID && len(m.Plan().UnsentMove(card)) == 0 {
			confirmed.Move = m.mirroredMove(card)
		}
		return
	}
	entry := tracker.ConfirmedEntry{Name: w.Value, Assignee: w.Field == provider.WriteAssignee, Off: w.Off}
	entries := slices.DeleteFunc(confirmed.Entries, func(e tracker.ConfirmedEntry) bool { return isEntry(e, prefixOf(entry), w.Value) })
	if _, listed := mirroredEntry(card, entry); listed != w.Off {
		entries = append(entries, entry)
	}
	confirmed.Entries = entries[max(0, len(entries)-SentMax):]
}

// mirroredMove returns the card's column with the state and the status of its mirror.
func (m *Mapping) mirroredMove(card *tracker.Card) tracker.ConfirmedMove {
	key := m.statusKey()
	return tracker.ConfirmedMove{Column: card.ColumnID, State: m.stateOf(card), Status: card.Upstream.Facts[key].Value, StatusKey: key}
}

// mirroredEntry reports whether the card's mirror has a label or an assignee. If not, key is only its prefix.
func mirroredEntry(card *tracker.Card, e tracker.ConfirmedEntry) (key string, listed bool) {
	for key, f := range card.Upstream.Facts {
		if isEntry(e, key, f.Value) {
			return key, true
		}
	}
	return prefixOf(e), false
}

func prefixOf(e tracker.ConfirmedEntry) string {
	if e.Assignee {
		return fieldAssignee
	}
	return fieldLabel
}

func isEntry(e tracker.ConfirmedEntry, key, name string) bool {
	return strings.HasPrefix(key, prefixOf(e)) && tracker.Fold(name) == tracker.Fold(e.Name)
}

// keepConfirmed records that the card has taken the tracker's change of a field, which is no local change.
func keepConfirmed(card *tracker.Card, key string, c change) {
	confirmed := &card.Upstream.Confirmed
	for i, e := range confirmed.Entries {
		if isEntry(e, key, writeOf(key, c.from, c.to).Value) {
			confirmed.Entries[i].Off = c.to == ""
		}
	}
	switch move := &confirmed.Move; {
	case move.Column == "":
	case key == fieldState:
		move.Column = card.ColumnID
		move.State = c.to
	case key == move.StatusKey:
		move.Column = card.ColumnID
		move.Status = c.to
	}
}

// LacksClosing reports whether a repair would finish a card whose mirror already says that the issue is closed.
func LacksClosing(card *tracker.Card) bool {
	confirmed := card.Upstream.Confirmed
	confirmedOpen := confirmed.Rev == card.Rev && confirmed.Move.Column != "" && confirmed.Move.State == ""
	return confirmedOpen && !IsOpen(card)
}

// converge gives the card's confirmed fields the values of its mirror. It leaves out those that were written or
// reported from polledUntil on, because a poll may still report a person's change of them.
func (g *merge) converge(polledUntil time.Time) {
	confirmed := g.card.Upstream.Confirmed
	if confirmed.Rev != g.card.Rev {
		return
	}
	recent := slices.DeleteFunc(slices.Clone(g.card.Upstream.Sent), func(s tracker.Sent) bool {
		return !s.Until.IsZero() && s.Until.Before(polledUntil)
	})
	for _, e := range confirmed.Entries {
		if !slices.ContainsFunc(recent, func(s tracker.Sent) bool { return isEntry(e, s.Field+"/", s.Value) }) {
			g.convergeEntry(e)
		}
	}
	moving := slices.ContainsFunc(recent, func(s tracker.Sent) bool { return isMove(s.Field) })
	if !moving && g.fact(g.statusKey()).At.Before(polledUntil) {
		g.convergeMove(confirmed.Move)
	}
}

func (g *merge) convergeEntry(e tracker.ConfirmedEntry) {
	switch key, listed := mirroredEntry(g.card, e); {
	case listed == g.hasValue(g.card, key, e.Name):
	case listed:
		g.setField(g.card, key, "", g.fact(key).Value)
		markAddition(g.card, key)
	default:
		g.setField(g.card, key, e.Name, "")
	}
}

// convergeMove compares values and not columns, because several columns can stand for one state.
func (g *merge) convergeMove(confirmed tracker.ConfirmedMove) {
	mirrored := g.mirroredMove(g.card)
	if confirmed.StatusKey != mirrored.StatusKey {
		return // no move is confirmed, or only one on another project
	}
	if confirmed.State != mirrored.State {
		g.setField(g.card, fieldState, confirmed.State, mirrored.State)
	}
	if confirmed.Status != mirrored.Status {
		g.setField(g.card, mirrored.StatusKey, confirmed.Status, mirrored.Status)
	}
}
