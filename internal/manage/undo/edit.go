package undo

import (
	"maps"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// revertsMax limits tracker.BoardEvent.Reverts to the latest changes.
const revertsMax = 500

// selection selects the changes to revert.
type selection func(*trigger.Event) bool

// edit is the result of reverting some changes of a card. Its maps are indexed by the revisions of the changes.
type edit struct {
	card   *tracker.Card
	result Summary
	// left has the values that stay, or that somebody else has changed since.
	left map[int64][]key
	// reverted has the changes of which some value is gone.
	reverted map[int64]bool
	// offset has the values that need no edit, because the selected changes add up to nothing.
	offset map[int64][]key
	// namesPulls is set if a reverted change had the right to close or reopen a pull request.
	namesPulls bool
}

func newEdit(card *tracker.Card, l ledger, on *tracker.Board, selected selection) edit {
	e := edit{left: make(map[int64][]key), reverted: make(map[int64]bool), offset: make(map[int64][]key)}
	e.card, e.result = reverted(card, l, on, selected)
	values := valuesOf(e.card.Snapshot())
	for k, changes := range l {
		rest, own, _ := l.split(k, on, selected)
		if len(own) > 0 && !k.same(values[k], own[0].was) {
			rest = changes
			own = nil
		}
		for _, c := range rest {
			e.left[c.event.CardRev] = append(e.left[c.event.CardRev], k)
		}
		for _, c := range own {
			e.reverted[c.event.CardRev] = true
			e.namesPulls = e.namesPulls || c.event.NamesPulls
			if k.same(own[0].was, own[len(own)-1].is) {
				e.offset[c.event.CardRev] = append(e.offset[c.event.CardRev], k)
			}
		}
	}
	return e
}

// write returns the restored card and its event, as a tracker.Changer does.
func (e *edit) write(before *tracker.Card, u *Undo) (*tracker.Card, *tracker.BoardEvent, error) {
	if e.result.Cards == 0 {
		return nil, nil, nil
	}
	event := tracker.EventOfChange(tracker.KindOfChange(before, e.card), before, e.card)
	event.Actor = u.By
	event.NamesPulls = e.namesPulls
	revs := slices.Sorted(maps.Keys(e.reverted))
	for _, rev := range revs[max(0, len(revs)-revertsMax):] {
		event.Reverts = append(event.Reverts, tracker.Reverted{Rev: rev, Partly: len(e.left[rev]) > 0})
	}
	u.mark(event)
	return e.card, event, nil
}

// mark makes an event a change by the undo.
func (u *Undo) mark(e *tracker.BoardEvent) {
	e.MarkUndo(tracker.ActionRef{Effect: "undo:" + u.ID, Undoes: u.Trigger, Since: u.Since})
}
