package fair_test

import (
	"context"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/fair"
)

// takeASecond returns a job that ends with err.
func takeASecond(started *atomic.Int64, err error) func() error {
	return func() error {
		started.Add(1)
		time.Sleep(time.Second)
		return err
	}
}

func TestT6_BacklogsLeaveRoom(t *testing.T) {
	t.Parallel()
	for tenants, wait := range map[int]time.Duration{5: 0, 2 * fair.Slots: 3 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			const backlog = 20
			var busy, quiet atomic.Int64
			round := (&fair.Pool{PerTenant: 16}).Begin(t.Context())
			for i := range tenants * backlog {
				round.Go(strconv.Itoa(i/backlog), strconv.Itoa(i), takeASecond(&busy, nil))
			}
			round.Go("quiet", "quiet", takeASecond(&quiet, nil))
			synctest.Wait()
			assert.LessOrEqual(t, busy.Load()+quiet.Load(), int64(fair.Slots))
			time.Sleep(wait)
			synctest.Wait()
			assert.EqualValues(t, 1, quiet.Load(), "%d tenants", tenants)
			require.NoError(t, round.Wait())
			require.EqualValues(t, tenants*backlog, busy.Load())
		})
	}
}

func TestASkippedKeyWakesTheLoop(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		read  time.Duration
		err   error
		wakes int64
	}{
		"the job is running":           {wakes: 1},
		"the job ends during the read": {read: time.Minute, wakes: 1},
		"the job fails":                {err: assert.AnError},
	} {
		synctest.Test(t, func(t *testing.T) {
			var started, wakes atomic.Int64
			pool := &fair.Pool{Wake: func() { wakes.Add(1) }}
			first := pool.Begin(t.Context())
			first.Go("acme", "key", takeASecond(&started, c.err))
			require.NoError(t, first.Detach(), name)
			second := pool.Begin(t.Context())
			time.Sleep(c.read)
			second.Go("acme", "key", takeASecond(&started, nil))
			time.Sleep(time.Minute)
			require.ErrorIs(t, second.Wait(), c.err, name)
			require.EqualValues(t, 1, started.Load(), name)
			require.Equal(t, c.wakes, wakes.Load(), name)
		})
	}
}

func TestAStopDropsQueuedJobs(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var started atomic.Int64
		var pool fair.Pool
		ctx, stop := context.WithCancel(t.Context())
		began := time.Now()
		round := pool.Begin(ctx)
		round.Go("acme", "key", func() error { panic("damaged") })
		round.Go("acme", "key", takeASecond(&started, nil))
		round.Go("acme", "key", takeASecond(&started, nil))
		require.ErrorContains(t, round.Detach(), "damaged")
		stop()
		pool.Drain()
		require.Equal(t, time.Second, time.Since(began))
		require.EqualValues(t, 1, started.Load())
	})
}
