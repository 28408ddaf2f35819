package board_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

const slowCommand = 6 * time.Second

// slowRemovals takes slowCommand to remove events from their cards.
type slowRemovals struct{ *boardmem.Store }

func (s slowRemovals) CardPendingRemove(ctx context.Context, tenantID string, cards []*tracker.Card) error {
	time.Sleep(slowCommand)
	if err := ctx.Err(); err != nil {
		return err
	}
	return s.Store.CardPendingRemove(ctx, tenantID, cards)
}

func TestASlowDatabaseLeavesNoEventOfACohortToTheSweeper(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store := boardmem.New()
		var logged strings.Builder
		b := board.New(store, zerolog.New(&logged))
		b.Relay.Log = &hookedLog{Store: store, insert: func(context.Context, []trigger.Event) error {
			time.Sleep(slowCommand)
			return nil
		}}
		sweeper := board.NewSweeper(b)
		sweeper.Cards = slowRemovals{store}
		sweeper.After = time.Hour
		require.NoError(t, sweeper.Start(t.Context()))
		synctest.Wait()

		batch.Fork(t.Context(), 1, func(ctx context.Context) {
			_, err := b.Edit(ctx, "acme", "c", func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
				return &tracker.Card{BoardID: "b1", ColumnID: "open", Title: "card"}, &tracker.BoardEvent{Kind: tracker.KindCreated}, nil
			})
			assert.NoError(t, err)
		})
		time.Sleep(2 * slowCommand)
		sweeper.Stop()

		assert.Empty(t, logged.String())
		card, err := b.CardGet(t.Context(), "acme", "c")
		require.NoError(t, err)
		assert.Empty(t, card.Pending)
	})
}
