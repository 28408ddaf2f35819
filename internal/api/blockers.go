package api

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// Blocker is a card that blocks another, or did.
type Blocker struct {
	ID       string `json:"id"`
	Name     string `json:"name"`
	Title    string `json:"title"`
	Finished bool   `json:"finished" doc:"it is in a terminal column, and no longer blocks"`
	Local    bool   `json:"local" doc:"it was set here; otherwise only the external tracker lists it"`
}

// blockers returns the card's blockers that exist.
func (a *API) blockers(ctx context.Context, card *tracker.Card) (out []Blocker, err error) {
	found, err := board.ReadBlockers(ctx, a.Store, 1, card)
	if err != nil {
		return nil, err
	}
	for _, c := range found.Of(card) {
		local := slices.Contains(card.BlockedBy, tracker.Blocker{CardID: c.ID})
		out = append(out, Blocker{ID: c.ID, Name: c.Name(), Title: c.Title, Finished: found.Finished(c), Local: local})
	}
	return out, nil
}

// blocking returns the edit that applies e and sets the blockers that the texts name. It rejects a
// new blocker that does not exist, or that the card itself blocks.
func (a *API) blocking(tenantID string, e tracker.Edit, names *[]CardText) edit {
	if names == nil {
		return editing(e)
	}
	return func(ctx context.Context, card *tracker.Card, _ time.Time) (*tracker.BoardEvent, error) {
		ids, err := a.cardsOf(tenantID).ids(ctx, "blocked_by", texts[string](*names))
		if err != nil {
			return nil, err
		}
		had := card.BlockerIDs()
		e.BlockedBy = &ids
		event, err := e.Apply(card)
		if err != nil {
			return nil, err
		}
		depth := board.CycleDepth
		if card.Rev == 0 { // nothing is blocked by a new card yet
			depth = 1
		}
		found, err := board.ReadBlockers(ctx, a.Store, depth, card)
		if err != nil {
			return nil, err
		}
		exist := found.Of(card)
		for i, id := range ids {
			field := fmt.Sprintf("blocked_by[%d]", i)
			switch at := slices.IndexFunc(exist, func(c *tracker.Card) bool { return c.ID == id }); {
			case slices.Contains(had, id):
			case at < 0:
				if why := a.misnamed(ctx, tenantID, id); why != "" {
					return nil, tracker.Fieldf(field, "%s", why)
				}
				return nil, tracker.Fieldf(field, "there is no card %s", (*names)[i])
			default:
				if path := found.Path(exist[at], card); path != nil {
					return nil, tracker.Fieldf(field, "would form a cycle: %s", wording.Cycle(slices.Insert(path, 0, card.Name())))
				}
			}
		}
		return event, nil
	}
}
