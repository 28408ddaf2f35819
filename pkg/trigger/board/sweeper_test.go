package board_test

import (
	"context"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// slowCards takes a second to touch or read cards. With singly, it fails each read of several.
type slowCards struct {
	*boardmem.Store
	singly bool
}

func (s slowCards) CardPendingTouch(ctx context.Context, p tracker.PendingCard, now time.Time) (bool, error) {
	time.Sleep(time.Second)
	return s.Store.CardPendingTouch(ctx, p, now)
}

func (s slowCards) CardsGet(ctx context.Context, tenantID string, ids []string) ([]*tracker.Card, error) {
	time.Sleep(time.Second)
	if s.singly && len(ids) > 1 {
		return nil, assert.AnError
	}
	return s.Store.CardsGet(ctx, tenantID, ids)
}

// A failover leaves many events on their cards, and the database is slowest just afterwards.
func TestE3_ASweepTakesNoRoundTripForEachCard(t *testing.T) {
	t.Parallel()
	const cards = 64
	for _, c := range []struct {
		name    string
		tenants int
		singly  bool
	}{
		{"one tenant", 1, false},
		{"a tenant for each card", cards, false},
		{"after the common relay has failed", 1, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				store := boardmem.New()
				for i := range cards {
					_, err := board.New(store, zerolog.Nop()).Change(t.Context(), "t"+strconv.Itoa(i%c.tenants), "c"+strconv.Itoa(i),
						func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
							return &tracker.Card{BoardID: "b1", ColumnID: "open", Title: "card"}, &tracker.BoardEvent{Kind: tracker.KindCreated}, nil
						})
					require.NoError(t, err)
				}
				time.Sleep(board.SweepAfterDefault + time.Second)

				began := time.Now()
				swept, err := board.NewSweeper(board.New(slowCards{store, c.singly}, zerolog.Nop())).Sweep(t.Context())
				require.NoError(t, err)
				require.Less(t, time.Since(began), cards/4*time.Second)
				require.Equal(t, cards, swept)
				for i := range c.tenants {
					events, err := store.EventList(t.Context(), "t"+strconv.Itoa(i), 0, 2*cards)
					require.NoError(t, err)
					require.Len(t, events, cards/c.tenants)
				}
			})
		})
	}
}
