package scenarios_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// scheduledTimes returns the times for which the schedule made events.
func scheduledTimes(t *testing.T, r *enginetest.Replica) (out []string) {
	t.Helper()
	events, err := r.Store.EventList(t.Context(), enginetest.Tenant, 0, 1_000_000)
	require.NoError(t, err)
	for _, e := range events {
		if e.Kind == trigger.KindScheduleDue {
			out = append(out, e.At.Format("15:04"))
		}
	}
	return out
}

// Three replicas whose clocks differ launch for each minute of an hour once. Their writes are
// slow, so that they get in each other's way.
func TestT10_ReplicasRunEachTimeOnce(t *testing.T) {
	var mu sync.Mutex
	launched := make(map[string]int)
	launch := func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
		mu.Lock()
		defer mu.Unlock()
		launched[r.Key]++
		return trigger.Launched{}, nil
	}
	enginetest.Virtual(t, launch, func(t *testing.T, r *enginetest.Replica) {
		r.Bot(t, enginetest.Tenant, "bot")
		r.Schedule(t, "minutely", "bot", "* * * * *")
		for i, skew := range []time.Duration{0, time.Second, -20 * time.Second} {
			slow := &enginetest.Faults{Store: r.Store, Shift: skew}
			slow.SetHook(func(op string) {
				if op == "SeqAllocate" || op == "ScheduleMove" {
					time.Sleep(rand.N(4 * time.Second))
				}
			})
			other := enginetest.NewReplica(slow, fmt.Sprint("skewed-", i), launch)
			other.Tail.Poll, other.Worker.Poll = time.Second, time.Second // so that the test is short
			other.StartCore(t)
			other.StartScheduler(t)
		}
		enginetest.Pass(time.Hour + 30*time.Second)
		var want []string
		for i := 1; i <= 60; i++ {
			want = append(want, fmt.Sprintf("%02d:%02d", i/60, i%60))
		}
		require.Equal(t, want, scheduledTimes(t, r))
		require.Len(t, launched, 60)
		for key, n := range launched {
			require.Equal(t, 1, n, key)
		}
	})
}

// A replica dies before or after any of its writes. Another one finishes what it began.
func TestT10_CrashAtEveryStep(t *testing.T) {
	t.Parallel()
	for n, died := 0, true; died; n++ {
		synctest.Test(t, func(t *testing.T) {
			first := enginetest.NewReplica(&enginetest.Faults{Store: boardmem.New()}, "first", nil)
			first.Bot(t, enginetest.Tenant, "bot")
			first.Schedule(t, "minutely", "bot", "* * * * *")
			enginetest.Pass(time.Minute)
			seen := 0
			first.Store.(*enginetest.Faults).SetCut(enginetest.DieAt(t, n, &seen))
			stop := first.StartScheduler(t)
			synctest.Wait()
			stop()
			died = seen > n

			second := enginetest.NewReplica(first.Store.(*enginetest.Faults).Store, "second", nil)
			second.StartScheduler(t)
			enginetest.Pass(10 * time.Second)
			require.Equal(t, []string{"00:01"}, scheduledTimes(t, second), "dead at point %d", n)
			sub, err := second.Store.Subscriptions().Get(t.Context(), enginetest.Tenant, "minutely")
			require.NoError(t, err)
			require.Equal(t, "00:02", sub.Schedule.NextAt.Format("15:04"), "dead at point %d", n)
			require.Zero(t, sub.Schedule.Skipped)
			require.EqualValues(t, 1, sub.Revision)
		})
		require.Less(t, n, 50)
	}
}

// A launch takes 80 seconds. The next minute is skipped, or its launch waits.
func TestT10_AnEarlierLaunchIsGoingOn(t *testing.T) {
	for overlap, want := range map[trigger.Overlap]string{
		trigger.OverlapSkip:  "[00:01 00:03 00:05] at [1m0s 3m0s 5m0s]",
		trigger.OverlapQueue: "[00:01 00:02 00:03 00:04] at [1m0s 2m0s 3m0s 5m0s]",
	} {
		t.Run(string(overlap), func(t *testing.T) {
			var began []string
			zero := time.Time{}
			launch := func(ctx context.Context, _ trigger.LaunchRequest) (trigger.Launched, error) {
				began = append(began, time.Since(zero).Truncate(time.Minute).String())
				time.Sleep(80 * time.Second)
				return trigger.Launched{}, ctx.Err()
			}
			enginetest.Virtual(t, launch, func(t *testing.T, r *enginetest.Replica) {
				zero = time.Now()
				r.Bot(t, enginetest.Tenant, "bot")
				r.Schedule(t, "minutely", "bot", "* * * * *", func(s *trigger.Subscription) {
					if overlap != trigger.OverlapSkip {
						s.Overlap = overlap
					}
				})
				r.StartCore(t)
				r.StartScheduler(t)
				enginetest.Pass(5*time.Minute + 40*time.Second)
				require.Equal(t, want, fmt.Sprintf("%v at %v", scheduledTimes(t, r), began))
			})
		})
	}
}

// The storm guard pauses a subscription long after its tail has read it. That does not bring
// the schedule back to where it was then.
func TestT10_TheStormGuardKeepsTheSchedule(t *testing.T) {
	launch := func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) { return trigger.Launched{}, nil }
	enginetest.Virtual(t, launch, func(t *testing.T, r *enginetest.Replica) {
		r.Bot(t, enginetest.Tenant, "bot")
		one := 1
		r.Schedule(t, "often", "bot", "*/10 * * * *", func(s *trigger.Subscription) { s.MaxPerMinute = &one })
		r.StartCore(t)
		r.StartScheduler(t)
		enginetest.Pass(31 * time.Minute)
		for i := range 2 {
			e := trigger.Event{TenantID: enginetest.Tenant, Source: trigger.SourceCustom, Fires: "often", BoardEvent: tracker.BoardEvent{
				EID: fmt.Sprint("custom:run:", i), Kind: trigger.KindSubscriptionRun, At: r.Store.Now(), Actor: enginetest.Mona,
			}}
			_, err := r.Board.Relay.Append(t.Context(), enginetest.Tenant, []trigger.Event{e}, time.Now())
			require.NoError(t, err)
		}
		enginetest.Pass(time.Minute)
		sub, err := r.Store.Subscriptions().Get(t.Context(), enginetest.Tenant, "often")
		require.NoError(t, err)
		require.Equal(t, trigger.StormGuard, sub.PausedBy)
		require.Equal(t, "00:40", sub.Schedule.NextAt.Format("15:04"))
		enginetest.Pass(time.Hour)
		require.Equal(t, []string{"00:10", "00:20", "00:30"}, scheduledTimes(t, r), "nothing while it is paused")
		_, _, err = r.Dead.SubscriptionResume(t.Context(), enginetest.Tenant, "often", "mona")
		require.NoError(t, err)
		enginetest.Pass(time.Minute)
		require.Equal(t, []string{"00:10", "00:20", "00:30", "01:30"}, scheduledTimes(t, r), "then the latest of those missed")
	})
}

// T10: after a restore, the subscriptions are newer than the log.
func TestT10_AScheduleGoesOnAfterARestore(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		r.Bot(t, enginetest.Tenant, "bot")
		r.Schedule(t, "minutely", "bot", "* * * * *", func(s *trigger.Subscription) { s.Schedule.LastSeq = 7 })
		_, err := r.Store.HeadLift(t.Context(), enginetest.Tenant)
		require.NoError(t, err)
		r.Patient().StartCore(t)
		r.StartScheduler(t)
		enginetest.Pass(time.Hour)
		sub := r.Subscription(t, "minutely")
		require.NotEmpty(t, scheduledTimes(t, r), "nothing was launched for an hour: %s", sub.Schedule.Skipped.Text())
	})
}

// While the tail is behind, it is not known whether an earlier launch is still going on.
func TestT10_NothingIsLaunchedWhileTheTailIsBehind(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		r.Bot(t, enginetest.Tenant, "bot")
		r.Schedule(t, "minutely", "bot", "* * * * *")
		r.StartScheduler(t)
		enginetest.Pass(5 * time.Minute)
		require.Equal(t, []string{"00:01"}, scheduledTimes(t, r))
	})
}

// A replica dies after it has made the event of a time. The next one finds the launch under way,
// which is that time's own.
func TestT10_ALaunchDoesNotSkipItself(t *testing.T) {
	launch := func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		time.Sleep(20 * time.Second)
		return trigger.Launched{}, nil
	}
	enginetest.Virtual(t, launch, func(t *testing.T, r *enginetest.Replica) {
		r.Bot(t, enginetest.Tenant, "bot")
		r.Schedule(t, "minutely", "bot", "* * * * *")
		fails := &enginetest.Faults{Store: r.Store}
		fails.SetHook(func(op string) {
			if op == "ScheduleMove" && time.Now().Minute() == 1 && time.Now().Second() < 10 {
				panic("the replica dies")
			}
		})
		other := enginetest.NewReplica(fails, "dies", launch)
		other.StartCore(t)
		other.StartScheduler(t)
		enginetest.Pass(3*time.Minute + 30*time.Second)
		require.Equal(t, []string{"00:01", "00:02", "00:03"}, scheduledTimes(t, r))
		require.Zero(t, r.Subscription(t, "minutely").Schedule.Skipped)
	})
}

// A subscription that needs a newer version is left to newer replicas.
func TestT10_UnknownFeaturesAreLeftAlone(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		r.Bot(t, enginetest.Tenant, "bot")
		r.Schedule(t, "minutely", "bot", "* * * * *", func(s *trigger.Subscription) { s.Requires = []string{"teleport"} })
		r.StartCore(t)
		r.StartScheduler(t)
		enginetest.Pass(5 * time.Minute)
		require.Empty(t, scheduledTimes(t, r))
	})
}
