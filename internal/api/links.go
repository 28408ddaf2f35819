package api

import (
	"context"
	"slices"
	"time"

	enginelinks "github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// PullStates maps a card's links to the states of their pull requests.
type PullStates map[string]tracker.PullState

func pullStates(c *tracker.Card) PullStates {
	states := PullStates{}
	for _, l := range c.Links {
		if l.State != "" {
			states[l.Value] = l.State
		}
	}
	return states
}

// linking returns the edit that applies f, and then looks up the pull requests of the links that f added.
func (a *API) linking(tenantID string, f edit) edit {
	return func(ctx context.Context, card *tracker.Card, now time.Time) (*tracker.BoardEvent, error) {
		had := slices.Clone(card.Links)
		event, err := f(ctx, card, now)
		if err != nil {
			return nil, err
		}
		if card.AppKey != "" && !slices.Equal(had, card.Links) { // the board allows it, because runs report pull requests
			return nil, &trigger.RefusedError{Op: "change card", ID: card.ID, Why: "the card has a key, so only its application can change its links"}
		}
		return event, enginelinks.Resolve(ctx, a.Store, tenantID, card, had)
	}
}
