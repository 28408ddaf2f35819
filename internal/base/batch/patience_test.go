package batch_test

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/batch"
)

func TestPatientCalls(t *testing.T) {
	t.Parallel()
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		quiet    time.Duration   // since the previous command
		patience []time.Duration // of calls that are a millisecond apart
		sentAt   time.Duration
	}{
		"wait no longer than they may": {patience: []time.Duration{50 * ms, 50 * ms}, sentAt: 50 * ms},
		"delay no urgent call":         {patience: []time.Duration{50 * ms, 50 * ms, 0}, sentAt: 2 * ms},
		"delay no less patient call":   {patience: []time.Duration{50 * ms, 10 * ms}, sentAt: 11 * ms},
		"leave once they are many":     {patience: slices.Repeat([]time.Duration{50 * ms}, 16), sentAt: 15 * ms},
		"don't wait in a quiet group":  {quiet: time.Second, patience: []time.Duration{50 * ms}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				d := &database{}
				call := func(patience time.Duration) {
					_, err := d.group.Do(batch.WithPatience(t.Context(), patience), "", "acme", "a", d.send)
					assert.NoError(t, err)
				}
				call(0)
				time.Sleep(c.quiet)
				began := time.Now()
				var calls sync.WaitGroup
				for i, patience := range c.patience {
					calls.Go(func() {
						time.Sleep(time.Duration(i) * ms)
						call(patience)
					})
				}
				calls.Wait()
				require.Equal(t, c.sentAt, time.Since(began))
				require.Len(t, d.commands(), 2)
				require.InDelta(t, 1, d.group.Load.Calls(), 0, "patient calls are no load")
			})
		})
	}
}
