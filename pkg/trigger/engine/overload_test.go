package engine_test

import (
	"context"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func (s *reservingStore) CommandDuration() time.Duration { return 2 * time.Duration(s.delay.Load()) }

func (s *reservingStore) SharingDelay() time.Duration { return time.Duration(s.sharingDelay.Load()) }

// EventInsertMany fails after its deadline, as it does on MongoDB.
func (s *reservingStore) EventInsertMany(ctx context.Context, tenantID string, events []trigger.Event) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	return s.meteredStore.EventInsertMany(ctx, tenantID, events)
}

func (s *reservingStore) CardsGet(ctx context.Context, tenantID string, ids []string) ([]*tracker.Card, error) {
	s.count("CardsGet", 1)
	return s.Store.CardsGet(ctx, tenantID, ids)
}

func (s *reservingStore) CardPendingTouch(ctx context.Context, p tracker.PendingCard, now time.Time) (bool, error) {
	s.count("swept", 1)
	return s.Store.CardPendingTouch(ctx, p, now)
}

func (s *reservingStore) Subscriptions() trigger.Table[trigger.Subscription] {
	return meteredTriggers{s.Store.Subscriptions(), s.meteredStore}
}

type meteredTriggers struct {
	trigger.Table[trigger.Subscription]
	store *meteredStore
}

func (m meteredTriggers) Get(ctx context.Context, tenantID, id string) (*trigger.Subscription, error) {
	m.store.count("trigger", 1)
	return m.Table.Get(ctx, tenantID, id)
}

// startSlowReplicas starts replicas that have launched once each. From then on, a command has the given duration.
func startSlowReplicas(t *testing.T, n int, command time.Duration) (*wholePath, []replicaOf) {
	t.Helper()
	p, replicas := startReplicas(t, n, engine.Timing{})
	for _, r := range replicas {
		touchAll(t, r.Board, 1, 0)
		time.Sleep(3 * time.Second)
		r.store.delay.Store(int64(command / 2))
		r.store.take()
	}
	p.launched.Store(0)
	return p, replicas
}

func TestT6_ASlowDatabaseGetsEachRowOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p, replicas := startSlowReplicas(t, 2, 400*time.Millisecond)
		var edits sync.WaitGroup
		for i := range 40 {
			time.Sleep(130 * time.Millisecond)
			edits.Go(func() {
				_, err := replicas[i%2].Board.Edit(t.Context(), "acme", "c"+strconv.Itoa(i), touch)
				assert.NoError(t, err)
			})
		}
		edits.Wait()
		time.Sleep(15 * time.Second)
		require.EqualValues(t, 40, p.launched.Load())
		require.Equal(t, 40, replicas[0].store.take()["matches"]+replicas[1].store.take()["matches"])
	})
}

func TestT1_AFrozenWriterLosesItsTurnOnASlowDatabase(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p, replicas := startSlowReplicas(t, 2, time.Second)
		replicas[0].store.frozen.Store(true)
		touchAll(t, replicas[0].Board, 1, 0)
		touchAll(t, replicas[1].Board, 1, 0)
		time.Sleep(22 * time.Second) // the longest turn, and a dozen commands
		require.EqualValues(t, 2, p.launched.Load())
	})
}

func TestE3_ASlowRelayIsNeitherCanceledNorSwept(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p, replicas := startSlowReplicas(t, 1, 7*time.Second)
		touchAll(t, replicas[0].Board, 1, 0)
		time.Sleep(time.Minute)
		require.EqualValues(t, 1, p.launched.Load())
		calls := replicas[0].store.take()
		require.Equal(t, 1, calls["SeqReserve"])
		require.Zero(t, calls["swept"])
	})
}

// At the launch, the card is four commands old, and the trigger two.
func TestW6_AViewLastsLongerOnASlowDatabase(t *testing.T) {
	t.Parallel()
	for command, rereads := range map[time.Duration]struct{ cards, triggers int }{
		150 * time.Millisecond:  {0, 0},
		510 * time.Millisecond:  {1, 0},
		1100 * time.Millisecond: {1, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			p, replicas := startSlowReplicas(t, 1, command)
			touchAll(t, replicas[0].Board, 1, 0)
			replicas[0].store.take()
			time.Sleep(15 * command)
			require.EqualValues(t, 1, p.launched.Load())
			calls := replicas[0].store.take()
			assert.Equal(t, rereads.cards, calls["CardsGet"], "commands of %s", command)
			assert.Equal(t, rereads.triggers, calls["trigger"], "commands of %s", command)
		})
	}
}

func TestAnOverloadedDatabaseGetsLargerBatches(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p, replicas := startSlowReplicas(t, 1, 4*time.Millisecond)
		replicas[0].store.sharingDelay.Store(int64(100 * time.Millisecond))
		touchAll(t, replicas[0].Board, 40, 25*time.Millisecond)
		time.Sleep(250 * time.Millisecond)
		require.EqualValues(t, 40, p.launched.Load())
		require.LessOrEqual(t, replicas[0].store.take()["HeadUpdate"], 12, "one batch in 100 ms")
	})
}
