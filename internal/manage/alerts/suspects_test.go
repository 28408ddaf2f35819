package alerts

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/suspects"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// configuration is a Health.Config that counts its calls, and finds a broken reference in the world's tenant if told to.
type configuration struct {
	reads  atomic.Int64
	broken atomic.Bool
}

func (c *configuration) troubles(_ context.Context, tenantID string) ([]ops.Trouble, error) {
	c.reads.Add(1)
	if tenantID != tenant || !c.broken.Load() {
		return nil, nil
	}
	return []ops.Trouble{{Kind: ops.TroubleReference, Tenant: tenant, Subscription: "work"}}, nil
}

func (w *world) watchWith(store trigger.Store, config *configuration) *Watcher {
	watcher := w.watcher(store)
	watcher.p.Health.Config = config.troubles
	require.NoError(w.t, watcher.Start(w.t.Context()))
	w.t.Cleanup(watcher.Stop)
	return watcher
}

func (w *world) audit(tenantID string) {
	now := w.store.Now()
	require.NoError(w.t, w.store.Audit().Save(w.t.Context(), &trigger.AuditEntry{TenantID: tenantID, ID: trigger.AuditID(now), Revision: 1, At: now}))
}

// editBoard saves a board as the outbox does, without an audit entry.
func (w *world) editBoard(at time.Time) {
	board, err := w.store.Boards().Get(w.t.Context(), tenant, "edited")
	if err != nil {
		board = &tracker.Board{TenantID: tenant, ID: "edited"}
	}
	board.Revision++
	board.UpdatedAt = at
	require.NoError(w.t, w.store.Boards().Save(w.t.Context(), board))
}

func TestT6_HealthyTenantsWithAlertsAreNotPolled(t *testing.T) {
	unwatched(t, func(t *testing.T, w *world) {
		const others = 1000
		alert := *w.Subscription(t, "tell-ops")
		alert.Revision = 1
		for i := range others {
			alert.TenantID = fmt.Sprint("t", i)
			require.NoError(t, w.store.Tenants().Save(t.Context(), &trigger.Tenant{ID: alert.TenantID, Revision: 1}))
			require.NoError(t, w.store.Subscriptions().Save(t.Context(), &alert))
		}
		var config configuration
		var ledgerCalls atomic.Int64
		w.watchWith(ledgerStore{w.store, func(_ context.Context, _, _ string, do func() error) error {
			ledgerCalls.Add(1)
			return do()
		}}, &config)
		pass(interval + time.Second)
		require.EqualValues(t, others+1, config.reads.Swap(0), "once after the start")
		w.audit("") // a token or an apply
		pass(5 * time.Minute)
		require.Less(t, config.reads.Load(), int64(others/8), "only those whose minute of the hour has come")
		pass(55*time.Minute + 30*time.Second)
		require.EqualValues(t, others+1, config.reads.Load(), "once an hour")
		require.Zero(t, ledgerCalls.Load())

		w.work(1, rejection("busy"))
		w.expect(time.Minute, "^opened failed")
		w.retry()
		w.expect(time.Minute, "^cleared failed")
		require.Less(t, ledgerCalls.Load(), int64(50))
	})
}

func TestW30_AWrongConfigurationIsAnnounced(t *testing.T) {
	t.Parallel()
	const opened = "^opened reference_broken"
	// broken runs a scenario in which the configuration has just become wrong, without a trace.
	broken := func(name string, scenario func(w *world, watcher *Watcher, config *configuration)) {
		t.Run(name, func(t *testing.T) {
			unwatched(t, func(_ *testing.T, w *world) {
				var config configuration
				watcher := w.watchWith(w.store, &config)
				pass(time.Minute)
				config.broken.Store(true)
				scenario(w, watcher, &config)
			})
		})
	}
	broken("after an API call", func(w *world, _ *Watcher, config *configuration) {
		w.audit(tenant)
		w.expect(time.Minute, opened)
		config.broken.Store(false)
		w.audit(tenant)
		w.expect(30*time.Second, "^cleared reference_broken")
	})
	broken("after an edit without an API call", func(w *world, _ *Watcher, config *configuration) {
		w.editBoard(w.store.Now())
		w.expect(30*time.Second, opened)
		config.broken.Store(false)
		w.editBoard(w.store.Now().Add(-2 * time.Minute)) // as a long apply does
		w.expect(30*time.Second, "^cleared reference_broken")
	})
	broken("after a restart", func(w *world, watcher *Watcher, config *configuration) {
		watcher.Stop()
		w.watchWith(w.store, config)
		w.expect(time.Minute, opened)
	})
	broken("within an hour", func(w *world, _ *Watcher, _ *configuration) {
		w.expect(suspects.Every, opened)
	})
	broken("although other replicas had just checked", func(w *world, _ *Watcher, _ *configuration) {
		w.audit(tenant)
		for revision := range int64(12) {
			require.NoError(w.t, w.store.Receipts().Save(w.t.Context(), &trigger.Receipt{TenantID: tenant, ID: ledgerID, Revision: revision + 1, At: w.store.Now()}))
			pass(5 * time.Second)
		}
		w.expect(time.Minute, opened)
	})
}

func TestW30_APauseOfAnIdleBotIsAnnounced(t *testing.T) {
	watched(t, func(t *testing.T, w *world) {
		pass(time.Minute)
		require.NoError(t, w.store.Pauses().Save(t.Context(), &trigger.Pause{TenantID: tenant, BotID: "bot", By: "mona", Revision: 1}))
		w.expect(time.Minute, "^opened paused")
	})
}

// withoutSuspects is a store whose search for suspects fails.
type withoutSuspects struct{ *boardmem.Store }

func (withoutSuspects) TenantsSuspect(context.Context, trigger.SuspectQuery) (trigger.Suspects, error) {
	return trigger.Suspects{}, errors.New("no such index")
}

func TestW30_AFailingSearchSilencesNoAlert(t *testing.T) {
	unwatched(t, func(t *testing.T, w *world) {
		w.work(1, rejection("busy"))
		require.ErrorContains(t, w.watcher(withoutSuspects{w.store}).round(t.Context()), "no such index")
		w.expect(time.Minute, "^opened failed")
	})
}
