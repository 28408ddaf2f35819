package bytelimit

import (
	"context"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// FirstCards reads the cards of ids[:n], which take about a Page at most. n is 0 only if there are no ids.
func FirstCards(ctx context.Context, store tracker.CardReader, tenantID string, ids []string) (cards []*tracker.Card, n int, err error) {
	for {
		cards, cut, err := Read(ctx, Page, func(ctx context.Context) ([]*tracker.Card, error) { return store.CardsGet(ctx, tenantID, ids) })
		if !cut || len(ids) <= 1 {
			return cards, len(ids), err
		}
		ids = ids[:max(1, min(len(cards), len(ids)-1))] // a store returns cards in any order
	}
}

// BareCards returns a reader whose cards may lack their long fields. See Bare.
func BareCards(store tracker.CardReader) tracker.CardReader { return bareCards{store} }

type bareCards struct{ store tracker.CardReader }

func (b bareCards) CardsGet(ctx context.Context, tenantID string, ids []string) ([]*tracker.Card, error) {
	return b.store.CardsGet(Bare(ctx), tenantID, ids)
}
