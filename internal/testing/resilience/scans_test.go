package resilience

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/enginetest/scan"
	"github.com/triggerd/triggerd/internal/testing/random"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// doubledLanes lists each due lane twice, as if it were rescheduled during each read.
type doubledLanes struct {
	*enginetest.Faults
	doubled, searches atomic.Int64
}

func (s *doubledLanes) LanesDue(ctx context.Context, now time.Time, limit int) ([]trigger.Lane, error) {
	lanes, err := s.Store.LanesDue(ctx, now, limit)
	s.doubled.Add(int64(len(lanes)))
	return slices.Repeat(lanes, 2), err
}

// EffectList delays each search for expired leases longer. So one of two visits would end before the other claims.
func (s *doubledLanes) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	if q.LanePrefix != "" {
		time.Sleep(time.Duration(s.searches.Add(1)) * time.Millisecond)
	}
	return s.Store.EffectList(ctx, q)
}

func TestW9_ALaneThatIsListedTwiceHasOneVisit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const cards = 3
		w := newWork(t)
		for n := range cards {
			w.addCard(t, n, true)
		}
		w.people.Drain(t, tenant)
		store := &doubledLanes{Faults: &enginetest.Faults{Store: w.people.Store}}
		e := w.start(t, "r1", store, engine.WorkerMeters{})
		w.requireDone(t, cards, time.Minute, e)
		require.Positive(t, store.doubled.Load())
		require.NotContains(t, w.log.String(), panicMessage)
	})
}

// slowScans is a store whose reads of due work take time, and meet the writes of that time.
type slowScans struct {
	*enginetest.Faults
	*scan.Injector
}

func slowScan[T any](s slowScans, index scan.Index[T], limit int, read func() ([]T, error)) ([]T, error) {
	first, _ := read() // the second read reports an error
	time.Sleep(50 * time.Millisecond)
	last, err := read()
	return index.Merge(s.Injector, first, last, limit), err
}

func (s slowScans) LanesDue(ctx context.Context, now time.Time, limit int) ([]trigger.Lane, error) {
	return slowScan(s, scan.Lanes, limit, func() ([]trigger.Lane, error) { return s.Store.LanesDue(ctx, now, limit) })
}

func (s slowScans) HeadsDirty(ctx context.Context, now time.Time, limit int) ([]trigger.Head, error) {
	return slowScan(s, scan.Heads, limit, func() ([]trigger.Head, error) { return s.Store.HeadsDirty(ctx, now, limit) })
}

func (s slowScans) CardsPending(ctx context.Context, before time.Time, limit int) ([]tracker.PendingCard, error) {
	return slowScan(s, scan.PendingCards, limit, func() ([]tracker.PendingCard, error) { return s.Store.CardsPending(ctx, before, limit) })
}

func (s slowScans) EffectsUnannounced(ctx context.Context, due time.Time, limit int) ([]trigger.Effect, error) {
	return slowScan(s, scan.Unannounced, limit, func() ([]trigger.Effect, error) { return s.Store.EffectsUnannounced(ctx, due, limit) })
}

func (s slowScans) EffectNextDue(ctx context.Context, tenantID, lane string) (time.Time, bool, error) {
	return scan.NextDue(slowScan(s, scan.Live, 0, func() ([]trigger.Effect, error) { return scan.LiveRows(ctx, s.Store, tenantID, lane) }))
}

// Three replicas share the work, while some of their writes fail or lose their responses.
func TestW9_ReadsAreNoSnapshots(t *testing.T) {
	tier.Slow(t)
	seed := random.Seed(t)
	synctest.Test(t, func(t *testing.T) {
		const cards = 40
		w := newWork(t)
		scans := new(scan.Injector)
		faultsBegin := time.Now().Add(backfillTime)
		faultsEnd := faultsBegin.Add(20 * time.Second)
		var replicas []*engine.Engine
		for i, name := range []string{"r1", "r2", "r3"} {
			store := slowScans{&enginetest.Faults{Store: w.people.Store}, scans}
			dice := rand.New(rand.NewPCG(seed, uint64(i)))
			store.SetCut(enginetest.MustInject(t, name, func(point string) error {
				writes := strings.HasPrefix(point, "Lane") || strings.HasPrefix(point, "Effect") || strings.HasPrefix(point, "Head")
				faulty := time.Now().After(faultsBegin) && time.Now().Before(faultsEnd)
				if writes && faulty && dice.IntN(10) == 0 {
					return enginetest.ErrCut
				}
				return nil
			}))
			replicas = append(replicas, w.start(t, name, store, engine.WorkerMeters{}))
		}
		enginetest.Pass(backfillTime)
		for n := range cards {
			w.addCard(t, n, n%5 != 0)
			enginetest.Pass(130 * time.Millisecond)
		}
		w.requireDone(t, cards, 3*engine.LeaseDefault, replicas...)
		require.NotContains(t, w.log.String(), panicMessage)
		t.Logf("%d repeated and %d missed documents", scans.Repeated.Load(), scans.Missed.Load())
		require.Positive(t, scans.Repeated.Load(), "no read repeated a document")
		require.Positive(t, scans.Missed.Load(), "no read missed a document")
	})
}
