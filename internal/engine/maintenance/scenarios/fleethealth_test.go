package scenarios_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// watchWith starts a watch whose first health check finds a failing hook at once. Later checks call later first.
func watchWith(t *testing.T, store trigger.Store, later func(context.Context) error) *maintenance.FleetWatch {
	t.Helper()
	w := maintenance.NewFleetWatch(store, &maintenance.Membership{}, 0)
	w.Prefers = nil
	var checked atomic.Bool
	w.Health = func(ctx context.Context) (health trigger.FleetHealth, err error) {
		if checked.Swap(true) {
			err = later(ctx)
		}
		return trigger.FleetHealth{Problems: map[string]map[string]int64{"hook_failing": {"warning": 1}}}, err
	}
	require.NoError(t, w.Start(t.Context()))
	t.Cleanup(w.Stop)
	return w
}

func takes(d time.Duration) func(context.Context) error {
	return func(ctx context.Context) error {
		select {
		case <-time.After(d):
		case <-ctx.Done():
		}
		return ctx.Err()
	}
}

func TestW30_FailuresAreCountedWithoutTheHealthCheck(t *testing.T) {
	for name, check := range map[string]func(context.Context) error{
		"it is slow": takes(30 * time.Second),
		"it hangs":   takes(time.Hour),
		"it fails":   func(context.Context) error { return errors.New("timeout") },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				store := boardmem.New()
				w := watchWith(t, store, check)
				enginetest.Pass(3 * time.Minute)
				row := enginetest.LaneRow(1, trigger.StateFailed, "bot:b", store.Now())
				_, err := store.EffectMaterialize(t.Context(), row.TenantID, []trigger.Effect{row})
				require.NoError(t, err)
				storm := &trigger.Subscription{TenantID: "other", ID: "s", Revision: 1, Paused: true, PausedBy: trigger.StormGuard}
				require.NoError(t, store.Subscriptions().Save(t.Context(), storm))
				enginetest.Pass(25 * time.Second)
				n, _ := w.Latest()
				require.EqualValues(t, 1, n.Effects[trigger.FleetFailed])
				for _, kind := range []string{"failed", "subscription_paused", "hook_failing"} {
					require.EqualValues(t, 1, n.Problems[kind]["warning"], kind)
				}
				require.Greater(t, store.Now().Sub(n.Check.At), time.Minute, "the age of the check is not hidden")
			})
		})
	}
}

func TestFleet_ASlowHealthCheckRests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var checks atomic.Int64
		watchWith(t, boardmem.New(), func(ctx context.Context) error {
			checks.Add(1)
			return takes(30 * time.Second)(ctx)
		})
		enginetest.Pass(15 * time.Minute)
		require.EqualValues(t, 3, checks.Load(), "two in a row, and one after ten minutes")
	})
}

func TestFleet_AReplicaThatStepsInKeepsTheProblems(t *testing.T) {
	store := boardmem.New()
	ago := store.Now().Add(-time.Minute)
	stored := &trigger.Fleet{Revision: 1, TakenAt: ago, CountedAt: ago}
	stored.Numbers.Problems = map[string]map[string]int64{"hook_failing": {"warning": 1}, "failed": {"warning": 1}}
	require.NoError(t, store.Fleet().Save(t.Context(), stored))
	w := &maintenance.FleetWatch{Store: store, Clock: store, Health: func(context.Context) (trigger.FleetHealth, error) {
		return trigger.FleetHealth{}, context.DeadlineExceeded
	}}
	require.ErrorIs(t, w.Look(t.Context()), context.DeadlineExceeded)
	n, _ := w.Latest()
	require.EqualValues(t, 1, n.Problems["hook_failing"]["warning"])
	require.Zero(t, n.Problems["failed"]["warning"], "no failed row is left")
	require.Equal(t, ago, n.Check.At)
}
