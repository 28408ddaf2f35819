package scenarios_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// withSlowBots gives the members some bots that take a time for each launch, with one trigger for each.
// It returns the number of their requests in flight.
func (w *world) withSlowBots(n int, takes time.Duration) *atomic.Int64 {
	var inFlight atomic.Int64
	w.respond = func(ctx context.Context, r trigger.LaunchRequest) error {
		if !strings.HasPrefix(r.BotID, "slow") {
			time.Sleep(5 * time.Millisecond)
			return nil
		}
		inFlight.Add(1)
		defer inFlight.Add(-1)
		select {
		case <-time.After(takes):
		case <-ctx.Done():
		}
		return ctx.Err()
	}
	for i := range n {
		id := fmt.Sprint("slow", i)
		w.saveBot(id, true)
		w.save(id, "go", func(s *trigger.Subscription) { s.BotID = id })
	}
	return &inFlight
}

func TestW9_MembersHangingBotsDoNotDelayTheFeed(t *testing.T) {
	t.Parallel()
	for name, gap := range map[string]time.Duration{"a burst": 0, "one change a second": time.Second} {
		t.Run(name, func(t *testing.T) {
			play(t, func(t *testing.T, w *world) {
				const changes = 20
				inFlight := w.withSlowBots(99, time.Hour)
				w.saveFeed()
				w.StartCore(t)
				enginetest.Pass(time.Second)
				for i := range changes {
					w.create(1, "go")
					if gap > 0 || i == changes-1 {
						enginetest.Pass(100 * time.Millisecond)
						require.Equal(t, i+1, w.launches()["feed"])
						require.LessOrEqual(t, w.Worker.Gauges().Busy, engine.SlotsDefault/2)
						enginetest.Pass(gap)
					}
				}

				t.Log("they leave half of the tenant's waiting places too")
				enginetest.Pass(30 * time.Second)
				require.InDelta(t, 380, inFlight.Load(), 20)
				w.create(changes)
				enginetest.Pass(100 * time.Millisecond)
				require.Equal(t, 2*changes, w.launches()["feed"])
			})
		})
	}
}

func TestW9_MembersBotsAllGetTheirTurn(t *testing.T) {
	play(t, func(t *testing.T, w *world) {
		const bots = 40
		const cards = 5
		inFlight := w.withSlowBots(bots, 500*time.Millisecond)
		w.create(cards, "go")
		w.Drain(t, tenant) // so that the worker meets the lanes without knowing whose they are
		w.StartCore(t)
		for range 100 {
			enginetest.Pass(100 * time.Millisecond)
			require.LessOrEqual(t, inFlight.Load(), int64(engine.SlotsDefault/2))
		}
		for i := range bots {
			require.Equal(t, cards, w.launches()[fmt.Sprint("slow", i)])
		}
	})
}
