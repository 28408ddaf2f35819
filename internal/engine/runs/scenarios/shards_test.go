package scenarios_test

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/shards"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// twoShards is a store whose second shard has one tenant. While that shard is down, a search of all tenants fails,
// unless it accepts partial results.
type twoShards struct {
	trigger.Store
	t      *testing.T
	second string
	down   atomic.Bool
	// partial has the names of the searches that have left the shard out.
	partial sync.Map
}

func (s *twoShards) search(ctx context.Context, name string) error {
	if !s.down.Load() {
		return nil
	}
	omission := shards.OmissionOf(ctx)
	if omission == nil {
		return context.DeadlineExceeded
	}
	omission.Record()
	s.partial.Store(name, true)
	return nil
}

func (s *twoShards) EffectsUnannounced(ctx context.Context, due time.Time, limit int) ([]trigger.Effect, error) {
	if err := s.search(ctx, "unannounced rows"); err != nil {
		return nil, err
	}
	rows, err := s.Store.EffectsUnannounced(ctx, due, limit)
	return slices.DeleteFunc(rows, func(row trigger.Effect) bool { return s.down.Load() && row.TenantID == s.second }), err
}

func (s *twoShards) CardsPending(ctx context.Context, _ time.Time, _ int) ([]tracker.PendingCard, error) {
	return nil, s.search(ctx, "pending events")
}

func (s *twoShards) LanesLate(ctx context.Context) ([]trigger.LaneMark, error) {
	return nil, s.search(ctx, "late lanes")
}

func (s *twoShards) EffectsHeld(ctx context.Context) ([]trigger.SubscriptionKey, error) {
	return nil, s.search(ctx, "held rows")
}

// EventSeqsByEID stands for the reads whose callers rely on a missing document.
func (s *twoShards) EventSeqsByEID(ctx context.Context, tenantID string, eids []string) (map[string]int64, error) {
	assert.Nil(s.t, shards.OmissionOf(ctx))
	return s.Store.EventSeqsByEID(ctx, tenantID, eids)
}

// withSilentRun starts a replica, and a run of enginetest.Tenant that is lost after a minute.
func withSilentRun(t *testing.T, second string, test func(t *testing.T, r *enginetest.Replica, store *twoShards)) {
	t.Helper()
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		r.ReportingBot(t, "bot", enginetest.SilentAfterAMinute)
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		store := &twoShards{Store: r.Store, t: t, second: second}
		r = enginetest.NewReplica(store, "sharded", enginetest.AcceptsAll)
		r.StartAll(t)
		enginetest.Pass(10 * time.Minute)
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(5 * time.Second)
		require.Equal(t, trigger.StateRunning, r.Rows(t, enginetest.Tenant)[0].State)
		test(t, r, store)
	})
}

func TestT6_DueWorkContinuesWhileAnotherShardIsDown(t *testing.T) {
	withSilentRun(t, "other", func(t *testing.T, r *enginetest.Replica, store *twoShards) {
		store.down.Store(true)
		enginetest.Pass(80 * time.Second)
		require.Equal(t, trigger.ReasonRunLost, r.Rows(t, enginetest.Tenant)[0].Reason)
		_, err := r.Sweeper.Sweep(t.Context())
		require.NoError(t, err)
		for _, name := range []string{"unannounced rows", "pending events", "late lanes", "held rows"} {
			_, searched := store.partial.Load(name)
			assert.True(t, searched, name)
		}
	})
}

func TestT6_ARunGetsTimeToReportAfterItsShardWasDown(t *testing.T) {
	withSilentRun(t, enginetest.Tenant, func(t *testing.T, r *enginetest.Replica, store *twoShards) {
		store.down.Store(true)
		enginetest.Pass(70 * time.Second)
		store.down.Store(false)
		enginetest.Pass(time.Minute)
		require.Equal(t, trigger.StateRunning, r.Rows(t, enginetest.Tenant)[0].State)
	})
}
