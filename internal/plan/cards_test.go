package plan_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// cardReads counts the lists of cards, and the most bytes of bodies that one read has returned.
type cardReads struct {
	trigger.Store
	lists, bytes int
}

func (s *cardReads) CardList(ctx context.Context, p tracker.CardListParams) (tracker.CardPage, error) {
	s.lists++
	return s.Store.CardList(ctx, p)
}

func (s *cardReads) CardsGet(ctx context.Context, tenantID string, ids []string) ([]*tracker.Card, error) {
	cards, err := s.Store.CardsGet(ctx, tenantID, ids)
	bytes := 0
	for _, card := range cards {
		bytes += len(card.Body)
	}
	s.bytes = max(s.bytes, bytes)
	return cards, err
}

// requireLists plans 150 cards with bodies of a size, and checks how often it lists them.
func requireLists(w *world, body, lists int) {
	const cards = 150
	for range cards {
		w.issue(0, func(card *tracker.Card) { card.Body = strings.Repeat("x", body) })
	}
	w.drain()
	w.apply("name: later, on: {board: team}, idle: 2d, do: {add_labels: [stale]}")
	store := &cardReads{Store: w.store}
	planned := w.allPages(plan.Params{Store: store, TenantID: tenant, Days: 3, Time: time.Hour})
	require.Len(w, planned.Cards, cards)
	require.Equal(w, cards, planned.Scanned)
	require.Equal(w, lists, store.lists)
	require.LessOrEqual(w, store.bytes, bytelimit.Page+body)
}

func TestAPlanReadsHundredsOfCardsAtOnce(t *testing.T) {
	virtual(t, func(w *world) { requireLists(w, 0, 1) })
}

func TestAPlanReadsFewerCardsAtOnceIfTheyAreLarge(t *testing.T) {
	virtual(t, func(w *world) { requireLists(w, 50_000, 2) })
}
