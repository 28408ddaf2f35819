// Package retired marks the cards of repositories that are archived or deleted. Sweeps and timers skip those cards.
package retired

import (
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// fact is the key of the mark in a card's mirror, where older replicas preserve it.
const fact = "repository/retired"

// marked is the value of the mark. A dormant card has another one (tracker.Card.MakeDormant).
const marked = "true"

// Is reports whether a card has the mark.
func Is(card *tracker.Card) bool { return card.Upstream.Facts[fact].Value == marked }

// Forget removes the mark from a card's mirror. A dormant card stays dormant.
func Forget(up *tracker.Upstream) {
	if up.Facts[fact].Value == marked {
		delete(up.Facts, fact)
	}
}

// Mark returns the change that sets or clears the mark. It has no event.
func Mark(on bool) tracker.Changer {
	return func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil || Is(card) == on {
			return nil, nil, nil
		}
		if !on {
			Forget(&card.Upstream)
			return card, nil, nil
		}
		if card.Upstream.Facts == nil {
			card.Upstream.Facts = make(map[string]tracker.Fact)
		}
		card.Upstream.Facts[fact] = tracker.Fact{Value: marked, At: now}
		return card, nil, nil
	}
}
