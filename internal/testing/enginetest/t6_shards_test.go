package enginetest

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/store/shards"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// shardWait is how long a search waits for a shard that is down.
const shardWait = trigger.StoreTimeoutDefault / 2

// withoutAShard is a store whose searches for due rows wait for a shard that has none of the test's tenants.
type withoutAShard struct{ *farStore }

func (withoutAShard) waitForShard(ctx context.Context) error {
	time.Sleep(shardWait)
	omission := shards.OmissionOf(ctx)
	if omission == nil {
		return context.DeadlineExceeded
	}
	omission.Record()
	return nil
}

func (s withoutAShard) EffectsUnannounced(ctx context.Context, due time.Time, limit int) ([]trigger.Effect, error) {
	if err := s.waitForShard(ctx); err != nil {
		return nil, err
	}
	return s.farStore.EffectsUnannounced(ctx, due, limit)
}

func (s withoutAShard) EffectsDue(ctx context.Context, due time.Time, exceptTenants []string, limit int) ([]trigger.Effect, error) {
	if err := s.waitForShard(ctx); err != nil {
		return nil, err
	}
	return s.farStore.EffectsDue(ctx, due, exceptTenants, limit)
}

// One row comes due during the round's first search, and the preference changes during its second.
func TestT6_ABacklogTakesOneRoundWhileAShardIsDown(t *testing.T) {
	t.Parallel()
	inFarWorld(t, func(t *testing.T, w *farWorld) {
		var replaced atomic.Bool
		a := NewReplica(withoutAShard{w.store}, "sharded", nil).Announcer
		a.Prefers = func(string) bool { return !replaced.Load() }
		w.fail(Tenant, 150)
		w.start(a.Loop)
		Pass(shardWait / 2)
		w.fail("other", 1)
		Pass(shardWait)
		replaced.Store(true)
		Pass(shardWait)
		require.EqualValues(t, 151, a.Announced())
	})
}
