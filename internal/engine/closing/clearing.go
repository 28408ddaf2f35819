package closing

import (
	"slices"

	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// mayClear reports whether a trigger may remove a label in response to an event.
func mayClear(sub *trigger.Subscription, label string) bool {
	switch {
	case sub.Disabled, sub.Timed(), sub.Type().Scheduled():
		return false
	case tracker.ContainsFold(sub.Consume, label):
		return true
	case sub.Do == nil:
		return false
	}
	return tracker.ContainsFold(sub.Do.RemoveLabels, label) || slices.ContainsFunc(sub.Do.RemoveLabels, match.HasExpression)
}

// clears returns the event as a trigger sees it, if the trigger would remove the label for it; otherwise nil. A trigger
// whose evaluation fails removes nothing.
func clears(m *match.Matcher, e *trigger.Event, card *tracker.Card, label string) *trigger.Event {
	if fires, _ := m.Match(e); !fires {
		return nil
	}
	sub := m.Subscription()
	seen := new(*m.Seen(match.NewFacts(e)).Event())
	seen.Commanded = sub.On.Command
	if tracker.ContainsFold(sub.Consume, label) {
		return seen
	}
	action, err := m.Action(&trigger.CardAction{RemoveLabels: sub.Do.RemoveLabels}, seen, card, nil)
	if err != nil || !tracker.ContainsFold(action.RemoveLabels, label) {
		return nil
	}
	return seen
}

// eventsOn returns the entry's events with the current card. A change comes twice: a state trigger fires only if the
// card was different before.
func (e *Entry) eventsOn(card *tracker.Card) (events []trigger.Event) {
	for _, change := range e.Events {
		change.At = e.At
		change.Actor = e.Actor
		change.Account = e.Account
		change.BoardID = card.BoardID
		change.CardID = card.ID
		change.Card = card.Name()
		change.Body = card.BodyForEvent()
		change.After = card.Snapshot()
		change.Before = change.After
		change.Earlier = nil
		event := trigger.Event{TenantID: card.TenantID, Source: trigger.SourceOf(change.Kind), BoardEvent: change}
		events = append(events, event)
		if event.Before = before(&change); len(history.Differences(event.Before, event.After)) > 0 {
			events = append(events, event)
		}
	}
	return events
}

// before returns the event's card without its change of the labels, the assignees or the column.
func before(e *tracker.BoardEvent) *tracker.Snapshot {
	card := new(*e.After)
	card.LabelRevs = nil
	list := &card.Labels
	if e.Kind == tracker.KindAssigned || e.Kind == tracker.KindUnassigned {
		list = &card.Assignees
	}
	*list = slices.DeleteFunc(slices.Concat(*list, e.Removed), tracker.InFold(e.Added))
	if e.ToColumn == card.ColumnID {
		card.ColumnID = e.FromColumn
	}
	return card
}
