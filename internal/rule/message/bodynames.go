package message

import (
	"cmp"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// bodyNamesMaxBytes limits the ids and names in the maps of a trigger.BodyNames, before they are encoded.
const bodyNamesMaxBytes = 64 << 10

// NamesIn returns the display names for the ids in a launch's body, which it takes from Event.Names. The names of what
// the event has changed come first, so the limit omits them last. card may be nil.
func NamesIn(body *trigger.LaunchBody, s *trigger.Subscription, card *tracker.Card) *trigger.BodyNames {
	event := &body.Event
	boardID := cmp.Or(event.BoardID, s.On.BoardID)
	names := display.On(event.Names, boardID)
	out := bodyNames{room: bodyNamesMaxBytes}
	out.Columns = make(map[string]string)
	out.Labels = make(map[string]string)
	out.People = make(map[string]string)
	if boardID != "" {
		out.Board = names.Board()
	}
	if card != nil {
		out.Card = names.CardOrTitle(card)
	}
	if card != nil && !card.Deleted {
		out.URL = names.CardURL(card, event.PagesURL)
	}
	out.addChange(&event.Event, names)
	for _, snapshot := range []*tracker.Snapshot{event.After, event.Before} {
		if snapshot != nil {
			out.addCard(names.Other(snapshot.BoardID), snapshot.ColumnID, snapshot.Labels, snapshot.Assignees)
		}
	}
	if state := body.State; state != nil {
		out.addCard(names.Other(card.BoardID), state.Column, state.Labels, state.Assignees)
	}
	if digest := body.LaunchDigest; digest != nil {
		for _, listed := range digest.Cards {
			if listed.Assignees != nil {
				out.add(out.People, names.Person, *listed.Assignees...)
			}
		}
	}
	return &out.BodyNames
}

// bodyNames collects names until it has no room.
type bodyNames struct {
	trigger.BodyNames
	room int
}

// addChange adds the event's actor, its columns, and what it has added and removed.
func (b *bodyNames) addChange(event *trigger.Event, names display.Names) {
	if event.Actor.Kind == tracker.ActorHuman {
		actor := names.Actor(event.Actor)
		b.add(b.People, func(id string) string { return cmp.Or(actor.Name, id) }, actor.ID)
	}
	left := names
	if id := event.FromBoardID(); id != "" {
		left = names.Other(id)
	}
	b.add(b.Columns, names.Column, event.ToColumn)
	b.add(b.Columns, left.Column, event.FromColumn)
	switch event.Kind {
	case tracker.KindAssigned, tracker.KindUnassigned:
		b.add(b.People, names.Person, event.Added...)
		b.add(b.People, left.Person, event.Removed...)
	case tracker.KindLabeled, tracker.KindUnlabeled:
		b.add(b.Labels, names.Label, event.Added...)
		b.add(b.Labels, left.Label, event.Removed...)
	}
}

func (b *bodyNames) addCard(names display.Names, column string, labels, assignees []string) {
	b.add(b.Columns, names.Column, column)
	b.add(b.Labels, names.Label, labels...)
	b.add(b.People, names.Person, assignees...)
}

// add names the ids that a map lacks.
func (b *bodyNames) add(to map[string]string, nameOf func(id string) string, ids ...string) {
	for _, id := range ids {
		if _, has := to[id]; has || id == "" {
			continue
		}
		name := nameOf(id)
		if size := len(id) + len(name); size <= b.room {
			b.room -= size
			to[id] = name
		}
	}
}
