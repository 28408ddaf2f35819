package scenarios_test

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func failsAll(string) error { return errServer }

func TestW35_AGoodLaunchPassesBadOnes(t *testing.T) {
	play(t, 2, rejectsBad, func(t *testing.T, s *scene) {
		s.send("bad", 40)
		for range 3 {
			s.awaitOpenBreaker()
			s.await(5*time.Second, s.send("good", 1)...)
		}
		s.awaitOpenBreaker()
		require.Less(t, s.await(5*time.Second, s.send("good", 50)...), time.Second, "one success lets the others start")
	})
}

func TestW35_TheNewestLaunchProbes(t *testing.T) {
	play(t, 2, rejectsBad, func(_ *testing.T, s *scene) {
		s.send("bad", 200)
		s.awaitOpenBreaker()
		s.await(5*time.Second, s.send("good", 1)...)
	})
}

func TestW35_AProbeDoesNotWaitForASlowRetry(t *testing.T) {
	play(t, 1, rejectsBad, func(_ *testing.T, s *scene) {
		s.behave(rejectsBad, 20*time.Second)
		s.send("bad", 20)
		s.awaitOpenBreaker()
		for opened := time.Now(); len(s.since(opened)) == 0; {
			enginetest.Pass(time.Second)
		}
		s.await(time.Second, s.send("good", 1)...)
	})
}

func TestW35_ReplicasShareTheProbesOfADeadBot(t *testing.T) {
	play(t, 3, failsAll, func(t *testing.T, s *scene) {
		s.send("c", 400)
		enginetest.Pass(8 * time.Minute)
		began := time.Now()
		enginetest.Pass(4 * time.Minute)
		const probes = 60
		require.InDelta(t, probes+4, len(s.since(began)), 8, "one probe in four seconds, and about one other request in a minute")
	})
}

// Each new launch marks the lane as due, so rescheduling the lane doesn't space these probes.
func TestW35_NewLaunchesDoNotAddProbes(t *testing.T) {
	play(t, 2, failsAll, func(t *testing.T, s *scene) {
		s.send("c", 40)
		enginetest.Pass(8 * time.Minute)
		began := time.Now()
		for range 120 {
			s.send("new", 1)
			enginetest.Pass(time.Second)
		}
		const probes = 30
		require.InDelta(t, probes+2, len(s.since(began)), 4, "one probe in four seconds, and about one other request in a minute")
	})
}

func TestW35_ProbesDoNotStopTheRetries(t *testing.T) {
	play(t, 1, failsAll, func(_ *testing.T, s *scene) {
		good := s.send("good", 12)
		s.awaitOpenBreaker()
		enginetest.Pass(2 * time.Minute)
		s.behave(rejectsBad, 0)
		s.send("bad", 200)
		began := time.Now()
		enginetest.Pass(3 * time.Minute)
		retried := slices.ContainsFunc(s.since(began), func(r request) bool { return slices.Contains(good, r.card) })
		require.True(s.t, retried)
	})
}

// Without the probe, the launch would queue again behind all bad launches, of which one is tried each minute.
func TestW35_ARetryThatFindsTheBotBusyBecomesAProbe(t *testing.T) {
	play(t, 2, failsAll, func(t *testing.T, s *scene) {
		good := s.send("good", 1)
		s.send("bad", 30)
		enginetest.Pass(20 * time.Minute)
		var wasBusy atomic.Bool
		s.behave(func(card string) error {
			if card == good[0] && !wasBusy.Swap(true) {
				return busy(time.Second)
			}
			return rejectsBad(card)
		}, 0)
		for began := time.Now(); !wasBusy.Load(); enginetest.Pass(time.Second) {
			require.Less(t, time.Since(began), time.Hour, "the launch was never retried")
		}
		s.await(2*time.Minute, good...)
	})
}

func TestW35_NoProbePassesAPersonsPause(t *testing.T) {
	play(t, 2, rejectsBad, func(t *testing.T, s *scene) {
		s.send("bad", 40)
		s.awaitOpenBreaker()
		_, err := s.replicas[0].Dead.Pause(t.Context(), trigger.Pause{By: "mona"})
		require.NoError(t, err)
		enginetest.Pass(3 * time.Second)
		began := time.Now()
		s.send("good", 1)
		enginetest.Pass(time.Minute)
		require.Empty(t, s.since(began))
	})
}

func TestW35_SomeFailuresGetNoProbes(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		err    error
		replay trigger.ReplayClass
	}{
		"no connection":                        {errUnreachable, trigger.ReplaySafe},
		"an error with Retry-After":            {&trigger.LaunchError{Message: "502", Status: 502, RetryAfter: time.Minute}, trigger.ReplaySafe},
		"an unclear response of an unsafe bot": {errServer, trigger.ReplayUnsafe},
	} {
		t.Run(name, func(t *testing.T) {
			failsBad := func(card string) error {
				if rejectsBad(card) != nil {
					return c.err
				}
				return nil
			}
			play(t, 1, failsBad, func(t *testing.T, s *scene) {
				s.editBot(func(b *trigger.Bot) { b.Replay = c.replay })
				s.send("bad", 100)
				enginetest.Pass(2 * time.Minute)
				began := time.Now()
				enginetest.Pass(3 * time.Minute)
				require.LessOrEqual(t, len(s.since(began)), 3)
				s.await(125*time.Second, s.send("good", 1)...)
			})
		})
	}
}

func TestW35_ProbesSpareTheDailyLimit(t *testing.T) {
	play(t, 1, failsAll, func(t *testing.T, s *scene) {
		s.limitPerDay(200)
		s.send("c", 200)
		enginetest.Pass(2 * time.Minute)
		began := time.Now()
		enginetest.Pass(3 * time.Minute)
		require.InDelta(t, 6, len(s.since(began)), 1)
	})
}

// The new replica has seen no failure of the bot, so only the stored pause tells it that the breaker is open.
func TestW35_ANewReplicaContinuesAnOpenBreaker(t *testing.T) {
	play(t, 1, failsAll, func(t *testing.T, s *scene) {
		s.send("c", 400)
		enginetest.Pass(8 * time.Minute)
		s.stops[0]()
		enginetest.NewReplica(s.store, "new", s.launch).StartCore(t)
		began := time.Now()
		enginetest.Pass(2 * time.Minute)
		const probes = 30
		require.InDelta(t, probes+2, len(s.since(began)), 3, "one probe in four seconds, and about one other request in a minute")
	})
}
