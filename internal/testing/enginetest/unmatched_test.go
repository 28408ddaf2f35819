package enginetest

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// unmatched is a store in which some conditional writes match nothing, although nothing has changed.
type unmatched struct {
	*boardmem.Store
	// field selects the steps: those that set it.
	field string
}

func (s unmatched) EffectUpdateMany(ctx context.Context, rows []trigger.Effect, step trigger.Step) (int, error) {
	if _, sets := step.Set[s.field]; sets {
		return 0, nil
	}
	return s.Store.EffectUpdateMany(ctx, rows, step)
}

func (s unmatched) ScheduleMove(context.Context, *trigger.Subscription, trigger.ScheduleStatus) (bool, error) {
	return false, nil
}

func withUnmatched(t *testing.T, name, field string, launch LauncherFunc, scenario func(t *testing.T, r *Replica)) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		synctest.Test(t, func(t *testing.T) { scenario(t, NewReplica(unmatched{boardmem.New(), field}, "r1", launch)) })
	})
}

// launchFor fires a new trigger of the bot "bot", lets time pass, stops the engine, and returns its log.
func (r *Replica) launchFor(t *testing.T, d time.Duration, with ...func(*trigger.Subscription)) string {
	t.Helper()
	r.Subscribe(t, Tenant, "s", "bot", "go", with...)
	stop := r.StartAll(t)
	r.CreateCard(t, Tenant, "c1", "go")
	Pass(d)
	stop()
	return r.log.String()
}

func TestAWriteThatShouldHaveMatchedIsNotSilent(t *testing.T) {
	t.Parallel()
	const notWritten = "acme/000000000001|s was not written, although it has not changed"
	fails := func(err error) LauncherFunc {
		return func(_ context.Context, l trigger.LaunchRequest) (trigger.Launched, error) {
			if l.SubscriptionID != "s" {
				return trigger.Launched{}, nil
			}
			return trigger.Launched{}, err
		}
	}
	withUnmatched(t, "a slot is freed", "slot", fails(errors.New("no response")), func(t *testing.T, r *Replica) {
		r.ReportingBot(t, "bot", func(s *trigger.BotSpec) {
			s.Replay = trigger.ReplayUnsafe
			s.SilentAfter = "1m"
		})
		r.launchFor(t, 2*time.Minute)
		r.Subscribe(t, Tenant, "other", "bot", "next")
		r.CreateCard(t, Tenant, "c2", "next")
		r.Drain(t, Tenant) // a running worker could preclaim the row, and only a claim frees slots
		stop := r.StartAll(t)
		Pass(time.Second)
		stop()
		require.Equal(t, 1, r.Count(t, trigger.StateRunning), "the other slots are free")
		require.Contains(t, r.log.String(), `"effect":"acme/000000000001|s","message":"worker: a launch's slot could not be freed`)
	})
	withUnmatched(t, "a failure is announced", "told", fails(&trigger.LaunchError{Permanent: true, Definite: true}), func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		require.Contains(t, r.launchFor(t, time.Minute), notWritten)
	})
	withUnmatched(t, "a silent run is lost", "run", AcceptsAll, func(t *testing.T, r *Replica) {
		r.ReportingBot(t, "bot", func(s *trigger.BotSpec) { s.SilentAfter = "1m" })
		require.Contains(t, r.launchFor(t, 10*time.Minute), notWritten)
	})
	withUnmatched(t, "a pause ends", "state", AcceptsAll, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		r.launchFor(t, time.Second, func(s *trigger.Subscription) { s.Paused = true })
		_, _, err := r.Dead.SubscriptionResume(t.Context(), Tenant, "s", "cli:mona")
		stop := r.StartAll(t)
		Pass(time.Minute)
		stop()
		require.Contains(t, r.log.String(), notWritten, "the resume returned: %v", err)
	})
	withUnmatched(t, "a bot is resumed", "not_before", fails(&trigger.LaunchError{Definite: true, RetryAfter: time.Minute}), func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		require.NoError(t, r.Store.Tenants().Save(t.Context(), &trigger.Tenant{ID: Tenant, Revision: 1}))
		r.launchFor(t, time.Second)
		_, err := r.Dead.Resume(t.Context(), Tenant, "bot")
		require.ErrorIs(t, err, tracker.ErrConflict)
	})
	withUnmatched(t, "a schedule moves", "", AcceptsAll, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s", "bot", "", func(s *trigger.Subscription) {
			s.If = trigger.Conditions{}
			s.On.Schedule = "* * * * *"
			s.Schedule = trigger.ScheduleStatus{NextAt: time.Now(), DueAt: time.Now()}
		})
		require.NoError(t, r.Scheduler.Start(t.Context()))
		Pass(10 * time.Second)
		r.Scheduler.Stop()
		require.Contains(t, r.log.String(), "the schedule of s was not written, although it has not changed")
	})
	withUnmatched(t, "a timer ends", "due_at", AcceptsAll, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		require.Contains(t, r.launchFor(t, 2*time.Minute, func(s *trigger.Subscription) {
			s.For = "1m"
			s.Timer.ID = "timer"
		}), notWritten)
	})
}
