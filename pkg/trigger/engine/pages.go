package engine

import (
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
	event := withIdleCard(*row.EventFor(s, card), row, card)
	event.PagesURL = v.pagesURL()
	return event
}
