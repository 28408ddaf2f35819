package scenarios_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func busyForBad(retryAfter time.Duration) behavior {
	return func(card string) error {
		if rejectsBad(card) == nil {
			return nil
		}
		return busy(retryAfter)
	}
}

func TestW35_AGoodLaunchPassesOnesThatAreAlwaysBusy(t *testing.T) {
	t.Parallel()
	for _, retryAfter := range []time.Duration{0, time.Second} {
		for _, gap := range []time.Duration{0, 7 * time.Second, 4 * time.Minute} {
			t.Run(fmt.Sprintf("Retry-After %s, a launch every %s", retryAfter, gap), func(t *testing.T) {
				play(t, 2, busyForBad(retryAfter), func(t *testing.T, s *scene) {
					for range 3 {
						s.send("bad", 1)
						enginetest.Pass(50 * time.Millisecond)
					}
					var longest time.Duration
					for range 4 {
						enginetest.Pass(gap)
						longest = max(longest, s.await(10*time.Second, s.send("good", 1)...))
					}
					t.Logf("a good launch waited for up to %s", longest)
				})
			})
		}
	}
}

// All launches have failed in an outage. Afterwards the bot is busy for all of them but one.
func TestW35_AGoodRetryPassesRetriesThatAreAlwaysBusy(t *testing.T) {
	t.Parallel()
	for _, retryAfter := range []time.Duration{0, time.Second} {
		t.Run(fmt.Sprint("Retry-After ", retryAfter), func(t *testing.T) {
			play(t, 2, failsAll, func(t *testing.T, s *scene) {
				bad := s.send("bad", 15)
				good := s.send("good", 1)
				bad = append(bad, s.send("bad", 15)...)
				enginetest.Pass(10 * time.Minute)
				s.behave(busyForBad(retryAfter), 0)
				s.await(2*time.Minute+engine.RetryCapDefault+time.Duration(len(bad))*time.Minute, good...)
			})
		})
	}
}

// No later launch succeeds, so the breaker stays open. One of the newer launches is always due.
func TestW35_LaunchesThatAreAlwaysBusyStarveNoOlderLaunch(t *testing.T) {
	t.Parallel()
	for name, firstResponse := range map[string]error{"busy": busy(0), "an error": errServer} {
		t.Run(name, func(t *testing.T) {
			play(t, 2, func(string) error { return firstResponse }, func(t *testing.T, s *scene) {
				good := s.send("good", 1)
				for began := time.Now(); len(s.all()) == 0; enginetest.Pass(time.Millisecond) {
					require.Less(t, time.Since(began), time.Minute, "the launch was never sent")
				}
				s.behave(busyForBad(0), 0)
				bad := s.send("bad", 20)
				s.await(engine.RetryCapDefault+time.Duration(len(bad))*2*time.Minute, good...)
			})
		})
	}
}

func TestW35_AGoodLaunchGoesBeforeManyRejectedOnes(t *testing.T) {
	play(t, 2, busyForBad(time.Second), func(t *testing.T, s *scene) {
		s.send("bad", 30)
		enginetest.Pass(5 * time.Second)
		s.await(time.Minute, s.send("good", 1)...)
		var longest time.Duration
		for range 25 {
			longest = max(longest, s.await(time.Minute, s.send("good", 1)...))
			enginetest.Pass(4 * time.Second)
		}
		require.Less(t, longest, 10*time.Second)
		t.Logf("a good launch waited for up to %s", longest)
	})
}

func TestW35_ALaunchThatWasBusyStillProbesAFailingBot(t *testing.T) {
	const bad = 40
	wasBusy := false
	busyOnce := func(card string) error {
		if err := rejectsBad(card); err != nil || wasBusy {
			return err
		}
		wasBusy = true
		return busy(time.Second)
	}
	play(t, 1, busyOnce, func(t *testing.T, s *scene) {
		s.send("bad", bad)
		enginetest.Pass(5 * time.Minute)
		s.awaitOpenBreaker()
		t.Log("the good launch waited for", s.await(2*time.Minute, s.send("good", 1)...))
	})
}

func TestW35_ALaunchThatIsAlwaysBusyDelaysOnlyItself(t *testing.T) {
	tier.Slow(t)
	play(t, 1, busyForBad(20*time.Second), func(t *testing.T, s *scene) {
		s.editBot(func(b *trigger.Bot) { b.RetryFor = "1m" })
		bad := s.send("bad", 1)[0]
		began := time.Now()
		enginetest.Pass(2 * time.Minute)
		s.await(31*time.Second, s.send("good", 1)...)
		for range 40 {
			enginetest.Pass(11 * time.Second)
			s.await(time.Second, s.send("good", 1)...)
		}
		enginetest.Pass(2 * time.Hour) // the delay takes about an hour to reach its limit

		requests := slices.DeleteFunc(s.all(), func(r request) bool { return r.card != bad })
		last := len(requests) - 1
		require.InDelta(t, 10, requests[last].at.Sub(requests[last-1].at).Minutes(), 0.1)
		row := s.rowOf(bad)
		require.Equal(t, trigger.StatePending, row.State, "it uses no retry_for")
		require.Zero(t, row.Attempts)
		require.Len(t, requests, row.Busy.Count)
		require.WithinDuration(t, began, row.Busy.Since, time.Second)

		s.behave(accepts, 0)
		s.await(10*time.Minute+time.Second, bad)
		enginetest.Pass(time.Second)
		require.Zero(t, s.rowOf(bad).Busy)
	})
}

// sendInTenants gives each of n further tenants the scene's bot, and one launch.
func (s *scene) sendInTenants(n int) (cards []string) {
	for i := range n {
		r := s.replicas[i%len(s.replicas)]
		id := fmt.Sprint("t", i)
		r.Bot(s.t, id, "bot")
		r.Subscribe(s.t, id, "s1", "bot", "go")
		s.created[id] = time.Now()
		r.CreateCard(s.t, id, id, "go")
		cards = append(cards, id)
	}
	return cards
}

func TestW35_TenantsShareABusyHost(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const tenants, limit = 200, 5
	for _, retryAfter := range []time.Duration{time.Second, 0} {
		t.Run(fmt.Sprint("Retry-After ", retryAfter), func(t *testing.T) {
			limited := window(limit)
			host := func(card string) error {
				if limited(card) != nil {
					return busy(retryAfter)
				}
				return nil
			}
			play(t, 2, host, func(t *testing.T, s *scene) {
				share := tenants / limit / s.await(10*time.Minute, s.sendInTenants(tenants)...).Seconds()
				t.Logf("%.2f of the limit, with %d requests", share, len(s.all()))
				require.GreaterOrEqual(t, share, 0.5)
			})
		})
	}
}

func TestW35_BackOffsAreSpreadAndNeverShorterThanAsked(t *testing.T) {
	const asked = 30 * time.Second
	play(t, 1, func(string) error { return busy(asked) }, func(t *testing.T, s *scene) {
		cards := s.sendInTenants(30)
		enginetest.Pass(time.Second)
		first := s.all()
		require.Len(t, first, len(cards))
		s.behave(accepts, 0)
		s.await(time.Minute, cards...)
		retries := s.all()[len(first):]
		require.GreaterOrEqual(t, retries[0].at.Sub(first[0].at), asked)
		require.Greater(t, retries[len(retries)-1].at.Sub(retries[0].at), 5*time.Second)
	})
}
