package engine_test

import (
	"context"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// reservingStore is one replica's connection to a store that reserves seqs, as MongoDB's does.
type reservingStore struct {
	*meteredStore
	heads        *sync.Mutex // makes a reservation one write
	frozen       atomic.Bool // its tail hangs
	sharingDelay atomic.Int64
}

func (s *reservingStore) SeqReserve(ctx context.Context, tenantID string, n int, lost bool, hold time.Duration) (first, cursor int64, err error) {
	defer s.call("SeqReserve")()
	s.heads.Lock()
	defer s.heads.Unlock()
	head, err := s.Store.HeadGet(ctx, tenantID)
	if err != nil {
		return 0, 0, err
	}
	if first, err = s.Store.SeqAllocate(ctx, tenantID, n, lost); err == nil && !head.Dirty {
		_, err = s.Store.HeadUpdate(ctx, head, head, hold)
	}
	return first, head.Cursor, err
}

func (s *reservingStore) HeadGet(ctx context.Context, tenantID string) (*trigger.Head, error) {
	defer s.call("HeadGet")()
	return s.Store.HeadGet(ctx, tenantID)
}

func (s *reservingStore) SubscriptionRefs(ctx context.Context, tenantID string) ([]trigger.SubscriptionRef, error) {
	defer s.call("SubscriptionRefs")()
	if s.frozen.Load() {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return s.Store.SubscriptionRefs(ctx, tenantID)
}

func (s *reservingStore) EffectMaterialize(ctx context.Context, tenantID string, rows []trigger.Effect) ([]trigger.EffectRef, error) {
	defer s.call("EffectMaterialize")()
	s.count("matches", len(rows))
	return s.Store.EffectMaterialize(ctx, tenantID, rows)
}

// replicaOf is an engine with its own connection.
type replicaOf struct {
	*engine.Engine
	store *reservingStore
}

// startReplicas starts n replicas, and waits until all know each other.
func startReplicas(t *testing.T, n int, timing engine.Timing) (*wholePath, []replicaOf) {
	t.Helper()
	p, replicas := startOneByOne(t, n, timing)
	time.Sleep(5 * time.Second)
	return p, replicas
}

// startOneByOne starts n replicas on a store with 200 cards. Each command takes 4 ms.
func startOneByOne(t *testing.T, n int, timing engine.Timing) (*wholePath, []replicaOf) {
	t.Helper()
	p := startWholePath(t)
	touchAll(t, p.Board, 200, 0)
	time.Sleep(time.Second)
	p.Stop()
	var heads sync.Mutex
	var replicas []replicaOf
	for i := range n {
		store := &reservingStore{meteredStore: &meteredStore{Store: p.store.Store, calls: make(map[string]int)}, heads: &heads}
		store.delay.Store(int64(2 * time.Millisecond))
		e := engine.New(engine.Params{Store: store, Launcher: p, Name: "replica" + strconv.Itoa(i), Timing: timing})
		require.NoError(t, e.Start(t.Context()))
		t.Cleanup(e.Stop)
		replicas = append(replicas, replicaOf{e, store})
		time.Sleep(100 * time.Millisecond) // its first heartbeat misses the next replica
	}
	return p, replicas
}

func TestReplicasLeaveFreshEventsToTheirWriter(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for name, c := range map[string]struct {
		writers int
		pause   time.Duration
	}{
		"one gets all":       {1, 13 * time.Millisecond},
		"in turns":           {3, 13 * time.Millisecond},
		"in turns, hurried":  {3, time.Millisecond},
		"in turns, unshared": {3, 100 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				p, replicas := startReplicas(t, 3, engine.Timing{})
				var edits sync.WaitGroup
				for i := range 200 {
					time.Sleep(c.pause)
					edits.Go(func() {
						_, err := replicas[i%c.writers].Board.Edit(t.Context(), "acme", "c"+strconv.Itoa(i), touch)
						assert.NoError(t, err)
					})
				}
				edits.Wait()
				time.Sleep(150 * time.Millisecond)
				require.EqualValues(t, 200, p.launched.Load(), "nobody waits for the end of a turn, or for a poll")
				matches := 0
				for i, r := range replicas {
					calls := r.store.take()
					matches += calls["matches"]
					require.Zero(t, calls["holes"])
					if i >= c.writers {
						require.Zero(t, calls["HeadGet"], "a replica without requests")
					}
					if c.pause == 100*time.Millisecond {
						require.Zero(t, calls["HeadGet"]+calls["EventList"], "the allocation has told the cursor")
					}
				}
				require.Equal(t, 200, matches, "each event is matched once")
			})
		})
	}
}

func TestReplicasThatStartTogetherTakeTurns(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p, replicas := startOneByOne(t, 2, engine.Timing{})
		var edits sync.WaitGroup
		for i := range 200 {
			time.Sleep(5 * time.Millisecond)
			edits.Go(func() {
				_, err := replicas[i%2].Board.Edit(t.Context(), "acme", "c"+strconv.Itoa(i), touch)
				assert.NoError(t, err)
			})
		}
		edits.Wait()
		time.Sleep(150 * time.Millisecond)
		require.EqualValues(t, 200, p.launched.Load())
		require.Equal(t, 200, replicas[0].store.take()["matches"]+replicas[1].store.take()["matches"], "each event is matched once")
	})
}

func TestT1_AFrozenWriterLosesItsTurn(t *testing.T) {
	t.Parallel()
	for frozen := range 2 {
		for _, later := range []int64{0, 1} { // events of the other replica
			t.Run(strconv.Itoa(frozen)+" "+strconv.FormatInt(later, 10), func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) {
					p, replicas := startReplicas(t, 2, engine.Timing{})
					writer, other := replicas[frozen], replicas[1-frozen]
					writer.store.frozen.Store(true)
					touchAll(t, writer.Board, 1, 0)
					touchAll(t, other.Board, int(later), 0)
					wait := time.Second
					if later == 0 && !other.Members.Prefers("acme") {
						wait += 2 * time.Second // as without turns
					}
					time.Sleep(wait)
					require.Equal(t, 1+later, p.launched.Load())
				})
			})
		}
	}
}

// Events that no running tail has reserved come from a crash, or from a program that only writes.
func TestNobodyWaitsForAnAbsentWriter(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ replicas, foreign, rounds int }{
		"a backlog":      {2, 20, 1},
		"a lone replica": {1, 1, 20},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				p, replicas := startReplicas(t, c.replicas, engine.Timing{TailBatch: 5})
				for range c.rounds {
					touchAll(t, engine.NewBoard(p.store.Store, zerolog.Nop()), c.foreign, 0)
					touchAll(t, replicas[0].Board, 1, 0)
				}
				time.Sleep(150 * time.Millisecond)
				require.Equal(t, c.rounds*(c.foreign+1), replicas[0].store.take()["matches"])
			})
		})
	}
}

func TestT6_ChangesThatAwaitTheirTurnCauseNoReads(t *testing.T) {
	t.Parallel()
	for _, changes := range []int{1, 60} {
		synctest.Test(t, func(t *testing.T) {
			_, replicas := startReplicas(t, 2, engine.Timing{})
			replicas[0].store.frozen.Store(true)
			touchAll(t, replicas[0].Board, 1, 0)
			end := time.After(400 * time.Millisecond)
			touchAll(t, replicas[1].Board, changes, 5*time.Millisecond)
			<-end
			require.Equal(t, 7, replicas[1].store.take()["HeadGet"], "%d changes; the waits are 16, 32 and then 64 ms", changes)
		})
	}
}

// After the end of a turn, or beside an older version, another replica may match a part of the batch.
func TestAnOvertakenWriterContinues(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		p, replicas := startReplicas(t, 2, engine.Timing{Poll: time.Minute}) // a poll would take the batch first
		head, err := p.store.HeadGet(t.Context(), "acme")
		require.NoError(t, err)
		touchAll(t, engine.NewBoard(p.store.Store, zerolog.Nop()), 1, 0)
		touchAll(t, replicas[0].Board, 1, 0)
		time.Sleep(5 * time.Millisecond) // it has read the head
		_, err = p.store.Store.HeadUpdate(t.Context(), head, &trigger.Head{Cursor: head.Cursor + 1}, 500*time.Millisecond)
		require.NoError(t, err)
		touchAll(t, replicas[1].Board, 1, 0)
		time.Sleep(150 * time.Millisecond)
		require.EqualValues(t, 3, p.launched.Load())
	})
}
