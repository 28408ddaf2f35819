package closing

import (
	"slices"

	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Applied is a closing action that the card has, and the issue lacks.
type Applied struct {
	Action *trigger.Event
	Card   *tracker.Card
	// Later are the card's changes since the action.
	Later history.Changes
}

// caused reports whether a change is the action, or follows from it.
func (a Applied) caused(e *trigger.Event) bool {
	isCloser := func(link tracker.CauseLink) bool { return link.SubscriptionID == a.Action.Actor.ID }
	return e.EID == a.Action.EID || e.WrittenFor == a.Action.ID() || slices.ContainsFunc(e.Cause.Chain, isCloser)
}

// rewind returns a snapshot that has the first count later changes, without the action and its consequences.
func (a Applied) rewind(card *tracker.Snapshot, count int) *tracker.Snapshot {
	without, _ := slices.Concat(history.Changes{*a.Action}, a.Later[:count]).Rewind(card, a.caused)
	if a.Action.Moved() { // the card may have been archived since
		without.ColumnID = a.Action.Before.ColumnID
	}
	return without
}

// Without returns the card as it would be without the action.
func (a Applied) Without() *tracker.Card {
	without := a.rewind(a.Card.Snapshot(), len(a.Later))
	card := a.Card.Clone()
	card.ColumnID = without.ColumnID
	card.Labels = without.Labels
	card.Assignees = without.Assignees
	card.Due = without.Due
	card.Locked = without.Locked
	return card
}

// StillDue reports whether the trigger's conditions have held since the action, without a break.
func (a Applied) StillDue(m *match.Matcher) bool {
	sub := m.Subscription()
	if sub.Idle != "" && a.Card.LastActive().After(a.Action.At) {
		return false
	}
	event := *a.Action
	event.Body = a.Card.BodyForEvent()
	holds := func(card *tracker.Snapshot) bool {
		held, _ := m.WithFiles(a.Card).HoldsFor(&event, card) // a failed evaluation counts as false
		return held
	}
	if !holds(event.Before) && !sub.UpdatedAt.After(event.At) {
		return true // a person has asked for the action, or it has consumed its label
	}
	for i := range a.Later {
		if !holds(a.rewind(a.Later[i].After, i+1)) {
			return false
		}
	}
	return holds(a.Without().Snapshot())
}
