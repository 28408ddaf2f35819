package admit

import (
	"context"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// crowd sends requests that hold their places until they receive from release.
type crowd struct {
	admitted, rejected atomic.Int64
	release            chan struct{}
}

func send(ctx context.Context, g *Gate, key string, n int) *crowd {
	c := &crowd{release: make(chan struct{})}
	for range n {
		go func() {
			leave, ok := g.Enter(ctx, key)
			if !ok {
				c.rejected.Add(1)
				return
			}
			defer leave()
			defer leave()
			c.admitted.Add(1)
			<-c.release
		}()
	}
	synctest.Wait()
	return c
}

func TestAFloodLeavesRoomForOtherKeys(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var g Gate
		flood := send(t.Context(), &g, "flood", Waiting)
		require.EqualValues(t, Running/2, flood.admitted.Load())
		require.EqualValues(t, Waiting/2-Running/2, flood.rejected.Load(), "rejected without a wait")
		quiet := send(t.Context(), &g, "quiet", 10)
		require.EqualValues(t, 10, quiet.admitted.Load())
		close(quiet.release)

		flood.release <- struct{}{}
		synctest.Wait()
		require.EqualValues(t, Running/2+1, flood.admitted.Load(), "a waiting request takes the free place")
		time.Sleep(Wait)
		synctest.Wait()
		require.EqualValues(t, Waiting-Running/2-1, flood.rejected.Load())
		close(flood.release)
		synctest.Wait()
		require.Empty(t, g.keys)
		require.Zero(t, g.running+g.waiting)
	})
}

func TestTheKeyWithTheFewestPlacesGoesFirst(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var g Gate
		var floods []*crowd
		for i := 0; g.running < Running; i++ {
			floods = append(floods, send(t.Context(), &g, strconv.Itoa(i), Running/2+1))
		}
		ctx, cancel := context.WithCancel(t.Context())
		gone := send(ctx, &g, "gone", 1)
		cancel()
		quiet := send(t.Context(), &g, "quiet", 1)
		require.EqualValues(t, 1, gone.rejected.Load())
		require.Zero(t, quiet.admitted.Load())
		floods[0].release <- struct{}{}
		synctest.Wait()
		require.EqualValues(t, 1, quiet.admitted.Load())
		for _, c := range append(floods, quiet) {
			close(c.release)
		}
		synctest.Wait()
		require.Empty(t, g.keys)
	})
}
