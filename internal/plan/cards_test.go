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

// cardReads records the limits of the lists of cards, and the most bytes of bodies that one read has returned.
type cardReads struct {
	trigger.Store
	limits []int
	bytes  int
}

func (s *cardReads) CardList(ctx context.Context, p tracker.CardListParams) (tracker.CardPage, error) {
	s.limits = append(s.limits, p.Limit)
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

// requireLists plans cards with bodies of a size, and checks the limits with which it lists them.
func requireLists(w *world, cards, body int, limits ...int) {
	for range cards {
		w.issue(0, func(card *tracker.Card) { card.Body = strings.Repeat("x", body) })
	}
	w.drain()
	w.apply("name: later, on: {board: team}, idle: 2d, do: {add_labels: [stale]}")
	store := &cardReads{Store: w.store}
	planned := w.allPages(plan.Params{Store: store, TenantID: tenant, Days: 3, Time: time.Hour})
	require.Len(w, planned.Cards, cards)
	require.Equal(w, cards, planned.Scanned)
	require.Equal(w, limits, store.limits)
	require.LessOrEqual(w, store.bytes, bytelimit.Page+body)
}

func TestAPlanReadsHundredsOfCardsAtOnce(t *testing.T) {
	virtual(t, func(w *world) { requireLists(w, 701, 0, 100, 200, 400, 500) })
}

func TestAPlanReadsFewerCardsAtOnceIfTheyAreLarge(t *testing.T) {
	virtual(t, func(w *world) { requireLists(w, 150, 50_000, 100, 100) })
}
