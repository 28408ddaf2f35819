package message

import (
	"cmp"
	"context"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/rule/naming"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Sources is what the additions are taken from. Card is nil if the launch has none.
type Sources struct {
	Row     *trigger.Effect
	Trigger *trigger.Subscription
	Card    *tracker.Card
	Tables  naming.Tables
}

// Complete adds what only the wording of a message needs: the card's link, the time that the trigger has waited,
// the titles of triggers, and the display names, which it takes from Event.Names.
func Complete(ctx context.Context, body *trigger.LaunchBody, from Sources) error {
	event := &body.Event
	names := display.On(event.Names, cmp.Or(event.BoardID, from.Trigger.On.BoardID))
	if from.Card != nil && !from.Card.Deleted {
		body.Card.URL = names.CardURL(from.Card, event.PagesURL)
	}
	if event.Kind != trigger.KindSubscriptionRun {
		body.Subscription.Idle = from.Trigger.Idle
		if from.Row.Timer != "" { // a run for all cards does not wait for `for`
			body.Subscription.For = from.Trigger.For
		}
	}
	addNames(body, from.Card, names)
	if from.Trigger.ByMember && !names.Declared() {
		addActorsName(body, names.Other(""))
	}
	return addTitles(ctx, event, from)
}

// addNames adds the names of the event's columns, and all others if its board is declared. card may be nil.
func addNames(body *trigger.LaunchBody, card *tracker.Card, names display.Names) {
	event := &body.Event
	left := names
	if id := event.FromBoardID(); id != "" {
		left = names.Other(id)
	}
	if event.ToColumn != "" {
		event.ColumnNames = map[string]string{event.ToColumn: names.Column(event.ToColumn)}
		if event.FromColumn != "" && event.FromColumn != event.ToColumn {
			event.ColumnNames[event.FromColumn] = left.Column(event.FromColumn)
		}
	}
	if !names.Declared() && !left.Declared() {
		return
	}
	event.DisplayNames = &trigger.LaunchNames{
		Actor: names.Actor(event.Actor).Name, Added: names.Changed(event.Kind, event.Added), Removed: names.Changed(event.Kind, event.Removed),
	}
	if card != nil {
		event.DisplayNames.Card = names.Card(card)
	}
	if event.FromBoardID() != "" {
		event.DisplayNames.FromBoard = left.Board()
	}
}

// addActorsName adds the name of a person who has acted outside the declared boards, if one of those knows that person.
func addActorsName(body *trigger.LaunchBody, anywhere display.Names) {
	if actor := anywhere.Actor(body.Event.Actor); actor != body.Event.Actor {
		body.Event.DisplayNames = namesOf(body)
		body.Event.DisplayNames.Actor = actor.Name
	}
}

// namesOf returns the body's display names, or else the names and ids of its card and event.
func namesOf(body *trigger.LaunchBody) *trigger.LaunchNames {
	if body.Event.DisplayNames != nil {
		return body.Event.DisplayNames
	}
	e := &body.Event
	names := &trigger.LaunchNames{Actor: e.Actor.Name, Added: e.Added, Removed: e.Removed, FromBoard: tracker.NameOf(e.FromBoardID())}
	if body.Card != nil {
		names.Card = body.Card.Name
	}
	return names
}
