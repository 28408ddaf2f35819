package ballast

import (
	"context"
	"runtime/metrics"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestWatch_FollowsTheLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var allocated atomic.Uint64
		changes := make(chan bool, 10)
		go watch(t.Context(), allocated.Load, func(busy bool) { changes <- busy })
		allocate := func(seconds int, perSecond uint64) {
			for range seconds {
				allocated.Add(perSecond)
				time.Sleep(time.Second)
				synctest.Wait()
			}
		}
		require.False(t, <-changes)
		synctest.Wait()

		allocate(60, 500<<10)
		require.Empty(t, changes, "polling is no load")

		allocate(1, 2<<20)
		require.Len(t, changes, 1)
		require.True(t, <-changes)

		allocate(9, 0)
		allocate(1, 2<<20)
		allocate(9, 0)
		require.Empty(t, changes, "a short pause does not end the load")

		allocate(1, 0)
		require.Len(t, changes, 1)
		require.False(t, <-changes)
	})
}

// garbageAllowed returns how much the process may allocate between two collections.
func garbageAllowed() uint64 {
	samples := []metrics.Sample{{Name: "/gc/heap/goal:bytes"}, {Name: "/gc/heap/live:bytes"}}
	metrics.Read(samples)
	return samples[0].Value.Uint64() - samples[1].Value.Uint64()
}

var garbage []byte

func TestHold_AllowsGarbageOnlyUnderLoad(t *testing.T) {
	t.Setenv("GOGC", "")
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go Hold(ctx)
		synctest.Wait()
		require.Less(t, garbageAllowed(), uint64(5<<20), "at the start")

		garbage = make([]byte, 2*busyBytes)
		time.Sleep(sampleEvery)
		synctest.Wait()
		require.GreaterOrEqual(t, garbageAllowed(), uint64(size), "under load")

		time.Sleep(quietFor)
		synctest.Wait()
		require.Less(t, garbageAllowed(), uint64(5<<20), "after the load")
	})
}

func TestHold_KeepsTheOperatorsSetting(t *testing.T) {
	t.Setenv("GOGC", "400")
	percent := func() uint64 {
		sample := []metrics.Sample{{Name: "/gc/gogc:percent"}}
		metrics.Read(sample)
		return sample[0].Value.Uint64()
	}
	synctest.Test(t, func(t *testing.T) {
		before := percent()
		go Hold(t.Context())
		synctest.Wait()
		require.Equal(t, before, percent())
	})
}
