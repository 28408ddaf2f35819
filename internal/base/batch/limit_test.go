package batch_test

import (
	"context"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/batch"
)

type timedStore struct{ batch.Load }

func (s *timedStore) CommandDuration() time.Duration { return s.Recent() }
func (s *timedStore) SharingDelay() time.Duration {
	return s.Delay(batch.Pace{PerCall: 1, Share: 2, Enough: 100})
}

func (s *timedStore) settleAt(calls int, took time.Duration) {
	for range 200 {
		s.Record(calls, took)
	}
}

func TestALimitFollowsTheDatabase(t *testing.T) {
	limit := batch.Limit{Commands: 10, Min: 200 * ms, Max: 2000 * ms}
	run(t, func(t *testing.T, _ *database) {
		require.Equal(t, limit.Min, limit.On(nil))
		for took, want := range map[time.Duration]time.Duration{ms: limit.Min, 70 * ms: 700 * ms, 900 * ms: limit.Max} {
			var s timedStore
			s.settleAt(1, took)
			require.Equal(t, want, limit.On(&s).Round(ms))
			time.Sleep(10 * time.Second)
			require.Equal(t, limit.Min, limit.On(&s), "after a pause")
			s.Record(1, ms)
			require.Equal(t, limit.Min, limit.On(&s), "after a pause and a quick command")
		}
	})
}

func TestDelaysGrowWithOverloadButNotWithDistance(t *testing.T) {
	run(t, func(t *testing.T, _ *database) {
		var s timedStore
		s.settleAt(20, 40*ms)
		require.Zero(t, s.SharingDelay())
		s.settleAt(20, 100*ms)
		require.Equal(t, 40*ms, s.SharingDelay().Round(ms))
		s.settleAt(20, time.Minute)
		require.Equal(t, time.Second, s.SharingDelay())
		s.settleAt(1, 100*ms)
		require.Zero(t, s.SharingDelay(), "no calls share a command")
		time.Sleep(time.Hour)
		s.settleAt(20, 100*ms)
		require.Zero(t, s.SharingDelay(), "the database has moved")
	})
}

func TestCommandsOfASlowDatabaseDoNotOverlap(t *testing.T) {
	run(t, func(t *testing.T, d *database) {
		d.takes = 400 * ms
		for range 10 {
			<-d.start(t.Context(), "measured")
		}
		for _, in := range []string{"a", "b", "c", "d"} {
			d.start(t.Context(), in)
			time.Sleep(90 * ms)
		}
		time.Sleep(time.Second)
		require.Equal(t, []string{"a", "b c d"}, d.commands()[10:])
	})
}

// A head keeps the proofs of only a few allocations, so a tenant's relay must not have many in flight.
func TestT3_ASuddenStallGetsFewCommands(t *testing.T) {
	run(t, func(t *testing.T, d *database) {
		d.stalledUntil = time.Now().Add(3 * time.Second)
		uncanceled := func(ctx context.Context, calls []*batch.Call[string, string]) error {
			return d.send(context.WithoutCancel(ctx), calls)
		}
		var calls sync.WaitGroup
		for range 50 {
			calls.Go(func() {
				_, err := d.group.Do(t.Context(), "acme", "acme", "event", uncanceled)
				assert.NoError(t, err)
			})
			time.Sleep(49 * ms)
		}
		assert.Len(t, d.commands(), 4, "at once, and after 50, 250 and 1,050 ms")
		calls.Wait()
	})
}

func TestT6_SeveralHangingCommandsDelayNoOtherTenant(t *testing.T) {
	run(t, func(t *testing.T, d *database) {
		for _, pause := range []time.Duration{60 * ms, 210 * ms, 810 * ms, 10 * ms} {
			d.start(t.Context(), "hang")
			time.Sleep(pause)
		}
		require.Len(t, d.commands(), 4)
		require.LessOrEqual(t, (<-d.start(t.Context(), "other")).took, batch.MaxWait+d.takes)
	})
}
