package retry

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestAttempts(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		count := func(ctx context.Context) (n int, took time.Duration) {
			began := time.Now()
			for range Attempts(ctx) {
				n++
			}
			return n, time.Since(began)
		}
		n, took := count(t.Context())
		require.Equal(t, Max, n)
		require.Greater(t, took, time.Second, "it makes pauses")

		ended, cancel := context.WithCancel(t.Context())
		cancel()
		n, took = count(ended)
		require.Equal(t, Max, n, "the operation itself returns the error of ctx")
		require.Zero(t, took)
	})
}
