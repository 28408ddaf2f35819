package history

import (
	"context"
	"fmt"
	"math"

	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// togetherMax is how many events of several cards one command reads.
const togetherMax = 5000

// ByCard returns the events of some cards with seq > after, newest first. It may leave out a card's older events once
// it has enough of them. It takes one command, unless the cards have very many events.
func ByCard(ctx context.Context, log trigger.EventLog, tenantID string, cardIDs []string, after int64, enough int) (map[string][]trigger.Event, error) {
	byCard := make(map[string][]trigger.Event, len(cardIDs))
	if many := storeports.Of(log).Histories; many != nil && len(cardIDs) > 1 {
		events, err := many.EventListByCards(ctx, tenantID, cardIDs, after, togetherMax)
		if err != nil {
			return nil, err
		}
		if len(events) < togetherMax {
			for i := range events {
				byCard[events[i].CardID] = append(byCard[events[i].CardID], events[i])
			}
			return byCard, nil
		}
	}
	for _, id := range cardIDs {
		events, err := ofCard(ctx, log, tenantID, id, after, enough)
		if err != nil {
			return nil, fmt.Errorf("read the changes of card %s: %w", id, err)
		}
		byCard[id] = events
	}
	return byCard, nil
}

// firstPage is small, because most cards have few events in a period.
const firstPage = 20

func ofCard(ctx context.Context, log trigger.EventLog, tenantID, cardID string, after int64, enough int) (events []trigger.Event, _ error) {
	before := int64(math.MaxInt64)
	for limit := firstPage; len(events) < enough; limit = eventsMax {
		page, err := log.EventListByCard(ctx, tenantID, cardID, before, limit)
		if err != nil {
			return nil, err
		}
		for i := range page {
			if page[i].Seq <= after {
				return events, nil
			}
			events = append(events, page[i])
		}
		if len(page) < limit {
			break
		}
		before = page[limit-1].Seq
	}
	return events, nil
}

// Period has all changes of some cards after a seq.
type Period struct {
	log    trigger.EventLog
	after  int64
	cards  map[string]*tracker.Card
	logged map[string][]trigger.Event
}

// ReadAhead reads the changes of some cards with seq > after.
func ReadAhead(ctx context.Context, log trigger.EventLog, tenantID string, cards []*tracker.Card, after int64) (p *Period, err error) {
	p = &Period{log: log, after: after, cards: make(map[string]*tracker.Card, len(cards))}
	ids := make([]string, len(cards))
	for i, card := range cards {
		ids[i] = card.ID
		p.cards[card.ID] = card
	}
	p.logged, err = ByCard(ctx, log, tenantID, ids, after, math.MaxInt)
	return p, err
}

// Logged returns all events of a card that ReadAhead has read, also those that are no changes. The newest comes first.
func (p *Period) Logged(cardID string) []trigger.Event { return p.logged[cardID] }

// Of returns the changes that have led to a card. If the card has changed since ReadAhead, it reads them again.
func (p *Period) Of(ctx context.Context, card *tracker.Card) (Changes, error) {
	// The earlier copy has the pending events that were logged after the read.
	if read := p.cards[card.ID]; read != nil && read.Incarnation == card.Incarnation && read.Rev == card.Rev {
		return changesOf(read, p.logged[card.ID]), nil
	}
	logged, err := ByCard(ctx, p.log, card.TenantID, []string{card.ID}, p.after, math.MaxInt)
	return changesOf(card, logged[card.ID]), err
}
