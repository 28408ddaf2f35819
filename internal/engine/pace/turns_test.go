package pace

import (
	"errors"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// clocked is a store whose time is set.
type clocked struct {
	trigger.Store
	now time.Time
}

func (c *clocked) Now() time.Time { return c.now }

// Many more requests wait than GitHub takes in an hour. They come back when they were told to, few at a
// time, and all get a turn in about the time that GitHub's limits need.
func TestAllGetTheirTurn(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for name, c := range map[string]struct {
		use   Use
		rows  int
		pause time.Duration // GitHub takes no requests at first
		need  time.Duration
	}{
		"comments":            {Create, 1000, 0, 1000 * createGap},
		"moves":               {Change, 5000, 0, 5000 * writeGap},
		"moves after a pause": {Change, 5000, 50 * time.Minute, 5000 * writeGap},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			began := time.Date(2026, 12, 1, 9, 0, 0, 0, time.UTC)
			store := &clocked{boardmem.New(), began}
			l := New(store, &trigger.Hook{TenantID: "acme", ID: "h"}, "", zerolog.Nop())
			l.quota.NotBefore = began.Add(c.pause)
			due := map[time.Duration]int{0: c.rows} // how many come after that time
			for len(due) > 0 && store.now.Sub(began) < c.pause+2*c.need {
				var times []time.Duration
				for at := range due {
					times = append(times, at)
				}
				at := slices.Min(times)
				n := due[at]
				delete(due, at)
				if at > 0 {
					require.Less(t, n, 30, "at the same time, after %v", at)
				}
				store.now = began.Add(at)
				for range n {
					_, err := l.next(t.Context(), &request{use: c.use})
					if busy := (*trigger.LaunchError)(nil); errors.As(err, &busy) {
						due[(at+busy.RetryAfter).Truncate(time.Second)+time.Second]++
					}
				}
			}
			require.Less(t, store.now.Sub(began), c.pause+c.need*3/2)
		})
	}
}

// One poll can fire dozens of actions. GitHub takes that many labels at one a second.
func TestAShortBurstWaitsOnlyForItsSeconds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const labels = 40
		p := New(boardmem.New(), &trigger.Hook{TenantID: "acme", ID: "h"}, "", zerolog.Nop())
		began := time.Now()
		var writes sync.WaitGroup
		for range labels {
			writes.Go(func() {
				var busy *trigger.LaunchError
				for errors.As(p.Wait(t.Context(), Create), &busy) {
					time.Sleep(busy.RetryAfter)
				}
			})
		}
		writes.Wait()
		require.Equal(t, (labels-1)*writeGap, time.Since(began))
	})
}
