package scenarios_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (s *scene) limit(rate string) { s.editBot(func(b *trigger.Bot) { b.Rate = rate }) }

func (s *scene) editTrigger(edit func(*trigger.Subscription)) {
	sub, err := s.store.Subscriptions().Get(s.t.Context(), tenant, "s1")
	require.NoError(s.t, err)
	edit(sub)
	sub.Revision++
	require.NoError(s.t, s.store.Subscriptions().Save(s.t.Context(), sub))
}

// mostWithin returns the most requests in any span of a length.
func (s *scene) mostWithin(span time.Duration) (most int) {
	requests := s.all()
	from := 0
	for i, r := range requests {
		for r.at.Sub(requests[from].at) >= span {
			from++
		}
		most = max(most, i-from+1)
	}
	return most
}

func TestW36_ReplicasShareARate(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, replicas := range []int{1, 3} {
		t.Run(fmt.Sprint(replicas, " replicas"), func(t *testing.T) {
			play(t, replicas, accepts, func(t *testing.T, s *scene) {
				s.limit("50/s")
				cards := s.send("c", 1000)
				for i := range s.replicas {
					enginetest.Pass(3 * time.Second)
					s.stops[i]()
					enginetest.Pass(time.Duration(min(replicas-1, 1)) * 2 * time.Second)
					s.stops[i] = s.replicas[i].StartCore(t)
				}
				require.Less(t, s.await(time.Minute, cards...), 21*time.Second)
				require.LessOrEqual(t, s.mostWithin(10*time.Second), 551)
				require.Less(t, int(s.store.claimed.Load()), 1100)
			})
		})
	}
}

func TestW36_TheWaitUsesNothing(t *testing.T) {
	play(t, 3, accepts, func(t *testing.T, s *scene) {
		s.limit("1/m")
		s.editBot(func(b *trigger.Bot) { b.Reports = true })
		s.editTrigger(enginetest.OneShot("go"))
		s.send("c", 30)
		enginetest.Pass(10 * time.Second)
		claimed := s.store.claimed.Load()
		enginetest.Pass(3 * time.Minute)
		require.Len(t, s.all(), 4)
		require.Equal(t, 1, s.mostWithin(59*time.Second))
		require.LessOrEqual(t, int(s.store.claimed.Load()-claimed), 3*len(s.replicas), "replicas may race for a permit, and claim nothing in between")
		require.Equal(t, 26, s.replicas[0].Count(t, trigger.StatePending))
		for _, row := range s.replicas[0].Rows(t, tenant) {
			if row.State == trigger.StatePending {
				require.Zero(t, row.Attempts)
				require.Empty(t, row.Slot)
				require.False(t, row.ConsumeMarked)
			}
		}
	})
}

func TestW36_ALineKeepsItsOrderAndTheRate(t *testing.T) {
	t.Parallel()
	for rate, gap := range map[string]time.Duration{"10/s": 100 * time.Millisecond, "20/m": 3 * time.Second} {
		t.Run(rate, func(t *testing.T) {
			play(t, 2, accepts, func(t *testing.T, s *scene) {
				s.limit(rate)
				s.editTrigger(func(sub *trigger.Subscription) { sub.Order = trigger.OrderTrigger })
				cards := s.send("c", 60)
				require.Greater(t, s.await(62*gap, cards...), 49*gap)
				for i, r := range s.all() {
					require.Equal(t, cards[i], r.card)
				}
			})
		})
	}
}

func TestW36_RetriesAndProbesCount(t *testing.T) {
	play(t, 2, failsAll, func(t *testing.T, s *scene) {
		s.limit("6/m")
		s.send("c", 40)
		enginetest.Pass(10 * time.Minute)
		require.Greater(t, len(s.all()), 40)
		require.Equal(t, 1, s.mostWithin(9900*time.Millisecond))
	})
}

func TestW36_AnEditAppliesAtOnce(t *testing.T) {
	play(t, 2, accepts, func(t *testing.T, s *scene) {
		s.limit("1/h")
		cards := s.send("c", 200)
		enginetest.Pass(time.Minute)
		require.Len(t, s.all(), 1)
		s.limit("10/s")
		enginetest.Pass(10 * time.Second)
		require.Greater(t, len(s.all()), 40)
		s.limit("1/m")
		enginetest.Pass(time.Second)
		lowered := time.Now()
		enginetest.Pass(90 * time.Second)
		require.Len(t, s.since(lowered), 1)
		s.limit("")
		s.await(8*time.Second, cards...)
	})
}

func TestW36_ALaunchThatEndsUnsentDoesNotCount(t *testing.T) {
	play(t, 1, accepts, func(t *testing.T, s *scene) {
		s.limit("1/m")
		s.send("c", 50)
		enginetest.Pass(time.Second)
		s.editTrigger(func(sub *trigger.Subscription) { sub.If.LabelsAll = []string{"other"} })
		enginetest.Pass(70 * time.Second)
		require.Zero(t, s.replicas[0].Count(t, trigger.StatePending))
		require.Len(t, s.all(), 1)
	})
}

func TestW36_APlainBotCostsNoCommand(t *testing.T) {
	play(t, 2, accepts, func(t *testing.T, s *scene) {
		s.await(time.Second, s.send("c", 100)...)
		require.Zero(t, s.store.paceCommands.Load())
	})
}

// skip lets time pass while the only replica is stopped, and then gives it a few seconds.
func (s *scene) skip(d time.Duration) {
	s.stops[0]()
	enginetest.Pass(d)
	s.stops[0] = s.replicas[0].StartCore(s.t)
	enginetest.Pass(5 * time.Second)
}

func TestW36_TheWaitDoesNotAgeTheEvent(t *testing.T) {
	play(t, 1, accepts, func(t *testing.T, s *scene) {
		s.limit("1/h")
		enginetest.Offer(t, s.store, tenant, "bot")
		cards := s.send("c", 4)
		enginetest.Pass(time.Second)
		for _, card := range cards {
			s.replicas[0].Change(t, tenant, card, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
				card.Labels = nil
				return card, nil, nil
			})
		}
		s.skip(time.Hour)
		s.skip(time.Hour)
		require.Len(t, s.all(), 3)

		s.skip(3 * time.Hour)
		require.Equal(t, trigger.OutcomeNoLongerMatches, s.replicas[0].Rows(t, tenant)[3].Outcome, "an outage does count")
	})
}

func TestW36_TheWaitUsesNoRetryFor(t *testing.T) {
	play(t, 1, failsAll, func(t *testing.T, s *scene) {
		s.limit("6/h")
		s.editBot(func(b *trigger.Bot) { b.RetryFor = "10m" })
		s.send("c", 1)
		enginetest.Pass(time.Second)
		for range 5 {
			s.skip(10 * time.Minute)
		}
		require.Len(t, s.all(), 6)
		require.Equal(t, 1, s.replicas[0].Count(t, trigger.StatePending))
		s.skip(10 * time.Minute)
		require.Equal(t, 1, s.replicas[0].Count(t, trigger.StateFailed), "the pauses between the attempts do count")
	})
}

func TestW36_TheLaunchesOfADeadReplicaKeepTheRate(t *testing.T) {
	play(t, 1, accepts, func(t *testing.T, s *scene) {
		s.limit("6/m")
		cards := s.send("c", 6)
		enginetest.Pass(time.Second)
		now := s.store.Now()
		lost, err := s.store.EffectClaim(t.Context(), trigger.ClaimParams{
			TenantID: tenant, Lane: trigger.LaneBot("bot"), Worker: "dead", ClaimID: "lost", Now: now, LeaseEnd: now, Limit: 5,
		})
		require.NoError(t, err)
		require.Len(t, lost, 5)
		s.await(time.Minute, cards...)
		require.Equal(t, 1, s.mostWithin(9900*time.Millisecond))
	})
}
