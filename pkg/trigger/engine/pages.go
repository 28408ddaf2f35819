package engine

import (
	"github.com/triggerd/triggerd/internal/engine/waiting"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// pagesURL returns the address of the web UI; "" if there is none.
func (v *Evaluator) pagesURL() string {
	if address := v.root().pages; address != nil {
		return address()
	}
	return ""
}

// eventFor returns a copy of the row's event for the subscription's expressions. card may be nil.
func (v *Evaluator) eventFor(row *trigger.Effect, s *trigger.Subscription, card *tracker.Card) *trigger.Event {
	event := withCurrentCard(*row.EventFor(s, card), row, card)
	event.PagesURL = v.pagesURL()
	return event
}

// withCurrentCard returns a copy of a row's event. That of a timer or a sweep shows the card as it is now, because it
// may precede months of work on the card. card may be nil.
func withCurrentCard(event trigger.Event, row *trigger.Effect, card *tracker.Card) *trigger.Event {
	if waiting.FiredByTime(row) && card != nil {
		event.After = card.Snapshot()
	}
	return &event
}
