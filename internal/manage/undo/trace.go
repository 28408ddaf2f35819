package undo

import (
	"maps"
	"slices"

	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// trace says which changes of one card the trigger has caused, and what the undo makes of them. It does no I/O.
type trace struct {
	*page
	card   *tracker.Card
	events []trigger.Event
	ledger ledger
	// caused has the trigger's changes, and the reactions to their undone values through any chain, by the card's revision.
	caused map[int64]consequence
	// edit is what the undo does. withReactions is what it would do if it reverted all of caused.
	edit, withReactions edit
}

// consequence is a change, and the card's first change in the chain that has led to it.
type consequence struct{ event, root *trigger.Event }

func (p *page) newTrace(card *tracker.Card, events []trigger.Event) *trace {
	t := &trace{page: p, card: card, events: events, ledger: newLedger(events)}
	on := boardOf(p.boards, card)
	t.follow()
	// If a value is left, so are the reactions to it. Those can cover further values.
	for {
		t.edit = newEdit(card, t.ledger, on, p.isOwn)
		t.withReactions = t.edit
		if slices.ContainsFunc(events, func(e trigger.Event) bool { return t.isReaction(&e) }) {
			t.withReactions = newEdit(card, t.ledger, on, func(e *trigger.Event) bool { return p.isOwn(e) || t.isReaction(e) })
		}
		if p.Reactions {
			t.edit = t.withReactions
		}
		if !t.prune() {
			return t
		}
	}
}

// follow fills caused with the trigger's changes, and with all that `do` actions have changed because of them.
func (t *trace) follow() {
	t.caused = make(map[int64]consequence)
	roots := make(map[string]*trigger.Event) // by the id of an event in the chain
	for i := range t.events {
		e := &t.events[i]
		root := roots[parentID(e)]
		if t.isOwn(e) || t.undoneMoves[e.ProjectedSeq] {
			root = e
		}
		if root != nil {
			roots[e.ID()] = root
			t.caused[e.CardRev] = consequence{e, root}
		}
	}
}

// parentID returns the id of the event whose `do` or write-back has made a change; "" for any other change.
func parentID(e *trigger.Event) string {
	if isDo(e) {
		return trigger.EffectEventID(e.Action.Effect)
	}
	return e.WrittenFor
}

// prune removes the reactions to values that stay from caused, and reports whether there were any.
func (t *trace) prune() bool {
	before := len(t.caused)
	kept := make(map[string]consequence)
	for _, rev := range slices.Sorted(maps.Keys(t.caused)) {
		c := t.caused[rev]
		parent, follows := kept[parentID(c.event)]
		if follows && isDo(c.event) {
			follows = t.losesCause(c.event.Actor.ID, parent, nil)
		}
		if follows && c.event.Kind == tracker.KindPullClosed {
			follows = t.movedBack(parent.event)
		}
		if follows || c.event == c.root {
			kept[c.event.ID()] = c
		} else {
			delete(t.caused, rev)
		}
	}
	return len(t.caused) < before
}

// isReaction reports whether another trigger's `do` has made the change because of an undone value.
func (t *trace) isReaction(e *trigger.Event) bool {
	c, caused := t.caused[e.CardRev]
	return caused && c.event != c.root && isDo(e)
}

// causeOf returns the caused change for which a row was created, if there is one.
func (t *trace) causeOf(row *trigger.Effect) (consequence, bool) {
	c, caused := t.caused[row.CardRev]
	return c, caused && c.event.Seq == row.EventSeq
}

// leftOf returns the values of a caused change whose reactions stay.
func (t *trace) leftOf(e *trigger.Event) []key {
	switch {
	case e.ProjectedSeq != 0: // the projection moves the mirror back
		return nil
	case t.isOwn(e):
		return t.edit.left[e.CardRev]
	}
	return t.withReactions.left[e.CardRev]
}

// losesCause reports whether a trigger that a change has fired would not have fired for the values that stay. The
// labels that the trigger has consumed itself don't count among those.
func (t *trace) losesCause(subscriptionID string, c consequence, consumed []string) bool {
	left := slices.DeleteFunc(slices.Clone(t.leftOf(c.event)), func(k key) bool {
		return k.Field == history.Label && tracker.ContainsFold(consumed, k.Name)
	})
	m := t.matcher(subscriptionID)
	if m == nil {
		return len(left) == 0
	}
	if m.Subscription().Timed() {
		if held, _ := m.HoldsFor(c.event, c.root.Before); held { // the chain has only interrupted the timer
			return false
		}
	}
	if len(left) == 0 {
		return true
	}
	return !slices.ContainsFunc(narrowed(c.event, left), func(change tracker.BoardEvent) bool {
		e := *c.event
		e.BoardEvent = change
		fires, err := m.Match(&e)
		return fires || err != nil
	})
}

// narrowed returns an action's event as if it had changed only some values, once for each kind of change.
func narrowed(e *trigger.Event, values []key) []tracker.BoardEvent {
	part := e.BoardEvent
	part.After = history.Only(e.Before, e.After, func(k history.Key) bool { return slices.Contains(values, key(k)) })
	part.Action = &tracker.ActionRef{}
	part.Kind = ""
	part.Contains = nil
	part.CommentID = ""
	part.Comment = nil
	if !part.Moved() {
		part.FromColumn = ""
		part.ToColumn = ""
	}
	return part.Also()
}

// movedBack reports whether a caused change is a move whose reactions end.
func (t *trace) movedBack(e *trigger.Event) bool {
	return e.Moved() && !slices.Contains(t.leftOf(e), key{Field: history.Column})
}
