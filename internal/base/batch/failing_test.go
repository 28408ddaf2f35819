package batch_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/batch"
)

// The calls of the key "cards" fail for one tenant, as while its shard is down.
func TestT6_AFailingTenantSendsSeparatelyUntilItSucceeds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		group := batch.Group[string, string]{Delay: func() time.Duration { return time.Millisecond }}
		down := true
		// round makes a call for each of two tenants, and returns the calls of the largest command.
		round := func(key string) (most int) {
			var mu sync.Mutex
			send := func(_ context.Context, calls []*batch.Call[string, string]) error {
				mu.Lock()
				defer mu.Unlock()
				most = max(most, len(calls))
				affected := slices.ContainsFunc(calls, func(c *batch.Call[string, string]) bool { return c.In == "far" })
				if down && affected && key == "cards" {
					return errBad
				}
				return nil
			}
			for _, tenant := range []string{"near", "far"} {
				go func() { _, _ = group.Do(t.Context(), key, tenant, tenant, send) }()
			}
			time.Sleep(2 * batch.IsolateFor)
			mu.Lock()
			defer mu.Unlock()
			return most
		}
		require.Equal(t, 2, round("cards"))
		require.Equal(t, 1, round("cards"))
		require.Equal(t, 2, round("heads"))
		require.Equal(t, 1, round("cards"), "a success with another key says nothing")
		down = false
		require.Equal(t, 1, round("cards"))
		require.Equal(t, 2, round("cards"))
	})
}
