package enginetest

import (
	"context"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// cardCounter records the most cards that one read has returned.
type cardCounter struct {
	tracker.CardStore
	most int
}

func (c *cardCounter) CardsGet(ctx context.Context, tenantID string, ids []string) ([]*tracker.Card, error) {
	cards, err := c.CardStore.CardsGet(ctx, tenantID, ids)
	c.most = max(c.most, len(cards))
	return cards, err
}

func (b *Bundle) TestT6_LargeCardsAndEventsAreReadInPages(t *testing.T) {
	ctx := t.Context()
	const cards = 34
	var ids []string
	for i := range cards {
		id := fmt.Sprint("c", cards-i) // not in the store's order
		ids = append(ids, id)
		_, err := b.Board.Change(ctx, Tenant, id, func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			return &tracker.Card{Title: "t", Body: strings.Repeat("x", tracker.BodyMaxBytes), BoardID: "b1", ColumnID: "open"},
				&tracker.BoardEvent{Kind: tracker.KindCreated, Actor: Mona}, nil
		})
		require.NoError(t, err)
	}

	// With its pending event, a card has 320 KiB. MongoDB shares a read of up to 32.
	for _, some := range [][]string{ids, ids[:32]} {
		first, n, err := bytelimit.FirstCards(ctx, b.Real, Tenant, some)
		require.NoError(t, err)
		require.Equal(t, 13, n)
		require.Len(t, first, n)
		all, err := b.Real.CardsGet(ctx, Tenant, some)
		require.NoError(t, err)
		require.Len(t, all, len(some), "a read without a limit")
	}
	bare, err := bytelimit.BareCards(b.Real).CardsGet(ctx, Tenant, ids)
	require.NoError(t, err)
	require.Len(t, bare, cards)
	require.Empty(t, bare[0].Body)
	require.Len(t, bare[0].Pending, 1)

	counter := &cardCounter{CardStore: b.Board.Relay.Cards}
	b.Board.Relay.Cards = counter
	seqs, err := b.Board.Relay.CardMany(ctx, Tenant, ids)
	require.NoError(t, err)
	require.Len(t, seqs, cards)
	require.LessOrEqual(t, counter.most, 26, "8 MiB")
	for i, e := range b.Events(t) {
		require.Equal(t, ids[i], e.CardID, "the log has the order of the call")
	}

	list := func(ctx context.Context) ([]trigger.Event, error) {
		return b.Real.EventList(ctx, Tenant, 0, math.MaxInt32)
	}
	for maxBytes, want := range map[int]int{1: 1, 1 << 20: 16, bytelimit.Page: cards} {
		events, cut, err := bytelimit.Read(ctx, maxBytes, list)
		require.NoError(t, err)
		require.Len(t, events, want)
		require.EqualValues(t, want, events[want-1].Seq)
		require.Equal(t, want < cards, cut)
	}
	events, cut, err := bytelimit.Read(bytelimit.Bare(ctx), 1<<20, list)
	require.NoError(t, err)
	require.False(t, cut)
	require.Nil(t, events[0].Body)
	require.NotNil(t, events[0].After)
}
