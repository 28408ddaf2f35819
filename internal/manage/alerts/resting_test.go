package alerts

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// countChecks starts two watchers, and counts their reads of the tenant's ledger.
func (w *world) countChecks() (*Watcher, *atomic.Int64) {
	var checks atomic.Int64
	counted := ledgerStore{w.store, func(_ context.Context, method, _ string, do func() error) error {
		if method == "Get" {
			checks.Add(1)
		}
		return do()
	}}
	w.watchWith(counted, &configuration{})
	return w.watchWith(counted, &configuration{}), &checks
}

func TestT6_AnAnnouncedProblemIsCheckedOnceAnHour(t *testing.T) {
	storm := func(s *trigger.Subscription) {
		s.Paused = true
		s.PausedBy = trigger.StormGuard
	}
	for name, cause := range map[string]func(*world, *Watcher){
		"failed":              func(w *world, _ *Watcher) { w.memberRule("hook", ofMembers, rejectionWith(404, ""), nil) },
		"subscription_paused": func(w *world, _ *Watcher) { w.memberRule("hook", ofMembers, nil, storm) },
		"paused": func(w *world, _ *Watcher) {
			require.NoError(w.t, w.store.Pauses().Save(w.t.Context(), &trigger.Pause{TenantID: tenant, BotID: "bot", By: "mona", Revision: 1}))
			pass(10 * time.Second)
			w.work(3, nil)
		},
		"run_limit": func(w *world, watcher *Watcher) {
			w.limitRuns(1)
			w.memberRule("hook", ofMembers, nil, nil)
			watcher.Suspect(tenant)
		},
	} {
		t.Run(name, func(t *testing.T) {
			unwatched(t, func(t *testing.T, w *world) {
				watcher, checks := w.countChecks()
				pass(time.Minute)
				cause(w, watcher)
				w.expect(30*time.Second, "^opened "+name)
				pass(time.Minute)
				require.Positive(t, checks.Swap(0))
				w.expect(time.Hour)
				require.Positive(t, checks.Load())
				require.LessOrEqual(t, checks.Load(), int64(4), "one for each watcher, which may have to wait for the other")
			})
		})
	}
}

func TestW30_ARestingTenantsProblemsOpenAndClearInTime(t *testing.T) {
	watched(t, func(_ *testing.T, w *world) {
		w.work(1, rejection("no invoice"))
		w.expect(30*time.Second, "^opened failed")
		w.expect(5 * time.Minute)
		w.memberRule("hook", ofMembers, rejectionWith(404, ""), nil)
		w.expect(30*time.Second, "^opened failed .*404")
		w.expect(5 * time.Minute)
		w.retry()
		w.expect(30*time.Second, "^cleared failed .*no invoice")
	})
}

// A replica that has never seen the problem open learns from the ledger when it may end.
func TestW30_TheMonthlyLimitClearsAtTheMonthsTurn(t *testing.T) {
	unwatchedFrom(t, time.Date(2000, 1, 31, 23, 40, 0, 0, time.UTC), func(_ *testing.T, w *world) {
		doomed := w.watch(interval)
		w.watch(interval)
		w.limitRuns(1)
		w.expect(6 * time.Minute)
		w.memberRule("hook", ofMembers, nil, nil)
		doomed.Suspect(tenant)
		w.expect(30*time.Second, "^opened run_limit")
		doomed.Stop()
		w.expect(time.Until(time.Date(2000, 2, 1, 0, 0, 0, 0, time.UTC)) - time.Second)
		w.expect(15*time.Second, "^cleared run_limit")
	})
}
