package deliver

import (
	"context"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestBaseChecks_OneCheckServesAllRounds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var bases baseChecks
		var stopped atomic.Bool
		// checks counts those that twelve concurrent rounds cause.
		checks := func(commit string, since freshness) int {
			var count atomic.Int32
			var rounds sync.WaitGroup
			for range 12 {
				rounds.Go(func() {
					_, _ = bases.of(commit).get(t.Context(), since, func() (baseResult, error) {
						count.Add(1)
						time.Sleep(time.Minute)
						if stopped.Swap(false) {
							return baseResult{red: true}, context.Canceled
						}
						return baseResult{red: commit == "red"}, nil
					})
				})
			}
			rounds.Wait()
			return int(count.Load())
		}
		stopped.Store(true)
		require.Equal(t, 2, checks("green", freshness{}), "another round takes over from a stopped one")
		require.Equal(t, 1, checks("red", freshness{}))
		require.Zero(t, checks("green", freshness{red: time.Now()}))
		time.Sleep(29 * time.Minute)
		require.Zero(t, checks("red", freshness{green: time.Now()}))
		require.Zero(t, checks("red", freshness{}))
		time.Sleep(time.Minute)
		require.Equal(t, 1, checks("red", freshness{}))
		time.Sleep(time.Second)
		require.Equal(t, 1, checks("red", freshness{red: time.Now()}), "a person's retry")
		require.Equal(t, 1, checks("green", freshness{}), "a success expires too")
		time.Sleep(time.Second)
		require.Zero(t, checks("green", freshness{}))
		require.Equal(t, 1, checks("green", freshness{green: time.Now()}), "before a card is blamed")
		require.False(t, bases.of("green").hasFailed())
		require.True(t, bases.of("red").hasFailed())

		for i := range baseChecksMax {
			bases.of(strconv.Itoa(i))
		}
		require.Equal(t, 1, checks("green", freshness{}), "the oldest result is dropped")
	})
}
