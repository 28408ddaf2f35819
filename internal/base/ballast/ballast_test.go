package ballast

import (
	"context"
	"runtime"
	"runtime/debug"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

func TestLoad_FollowsTheAllocations(t *testing.T) {
	var l load
	now := time.Now()
	allocate := func(seconds int, perSecond uint64) {
		for range seconds {
			now = now.Add(time.Second)
			l.sample(now, l.allocated+perSecond)
		}
	}
	allocate(60, 500<<10)
	require.False(t, l.busy, "polling is no load")

	allocate(1, 2<<20)
	require.True(t, l.busy)

	allocate(9, 0)
	require.True(t, l.busy, "a short pause does not end the load")

	allocate(1, 0)
	require.False(t, l.busy)
}

func TestALargeHeapGetsNoBallast(t *testing.T) {
	for liveMiB, garbageMiB := range map[int]int{4: 36, 16: 48, 32: 48, 48: 48, 100: 100} {
		require.Equal(t, garbageMiB, liveMiB*percentWithBallast(uint64(liveMiB)<<20)/100, "beside %d MiB", liveMiB)
	}
}

// garbageAllowed returns how much the process may allocate between two collections.
func garbageAllowed() uint64 { return sum("/gc/heap/goal:bytes") - sum("/gc/heap/live:bytes") }

var garbage []byte

func TestHold_AllowsGarbageOnlyUnderLoad(t *testing.T) {
	tier.Slow(t)
	t.Setenv("GOGC", "")
	debug.SetGCPercent(defaultPercent)
	ctx, stop := context.WithCancel(t.Context())
	stopped := make(chan struct{})
	go func() {
		defer close(stopped)
		Hold(ctx)
	}()
	defer func() {
		stop()
		<-stopped
	}()
	require.Less(t, garbageAllowed(), uint64(5<<20), "at the start")

	wait.Until(t, "the ballast", func() bool {
		garbage = make([]byte, busyBytes)
		return garbageAllowed() >= size-2*busyBytes
	})

	const grown = 12 << 20
	live := make([]byte, grown)
	runtime.GC()
	wait.Until(t, "a ballast of the same size beside a larger heap", func() bool {
		garbage = make([]byte, busyBytes)
		allowed := garbageAllowed()
		return grown+size-2*busyBytes < allowed && allowed < 2*size
	})
	runtime.KeepAlive(live)

	wait.Until(t, "the end of the ballast", func() bool { return garbageAllowed() < 5<<20 })
}

func TestHold_KeepsTheOperatorsSetting(t *testing.T) {
	t.Setenv("GOGC", "400")
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	ctx, stop := context.WithCancel(t.Context())
	stop()
	Hold(ctx)
	require.EqualValues(t, 400, sum("/gc/gogc:percent"))
}
