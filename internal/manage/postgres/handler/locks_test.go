package handler

import (
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestW40_AFirstAttemptWaitsForAtMostOneHangingRetry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const hangsFor = 30 * time.Second
		var queue turns
		var retries sync.WaitGroup
		for range 5 {
			retries.Go(func() {
				if end := queue.take(t.Context(), "acme", true, time.Hour); assert.NotNil(t, end) {
					time.Sleep(hangsFor)
					end()
				}
			})
		}
		synctest.Wait()

		began := time.Now()
		end := queue.take(t.Context(), "acme", false, time.Hour)
		assert.Equal(t, hangsFor, time.Since(began))
		assert.Nil(t, queue.take(t.Context(), "acme", false, time.Second), "two requests of a tenant run at once")
		end()
		retries.Wait()
		require.Empty(t, queue.requests.byTenant)
		require.Empty(t, queue.retries.byTenant)
	})
}
