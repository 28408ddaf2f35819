package enginetest

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// staleRivals is a store that calls a function once, between a read of an event's rows and its return.
type staleRivals struct {
	*boardmem.Store
	meanwhile atomic.Pointer[func(rows []trigger.Effect)]
}

func (s *staleRivals) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	rows, err := s.Store.EffectList(ctx, q)
	if q.EventID != "" {
		if meanwhile := s.meanwhile.Swap(nil); meanwhile != nil {
			(*meanwhile)(rows)
		}
	}
	return rows, err
}

// The end of the better-ranked row can't wake the other one, which is still claimed.
func TestW7_ARivalEndsWhileARowBeginsToWait(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store := &staleRivals{Store: boardmem.New()}
		r := NewReplica(store, "r1", AcceptsAll)
		r.Bot(t, Tenant, "paused")
		r.Bot(t, Tenant, "bot")
		require.NoError(t, store.Pauses().Save(t.Context(), &trigger.Pause{TenantID: Tenant, BotID: "paused", By: "mona", Revision: 1}))
		r.Subscribe(t, Tenant, "first", "paused", "go", OneShot("go"))
		r.Subscribe(t, Tenant, "second", "bot", "go", OneShot("go"))
		r.StartAll(t)
		r.CreateCard(t, Tenant, "c1")
		store.meanwhile.Store(new(func(rows []trigger.Effect) {
			_, err := r.Dead.Decide(t.Context(), trigger.Decision{TenantID: Tenant, EffectID: rows[0].ID, Action: trigger.ActionDiscard, By: "mona"})
			assert.NoError(t, err)
		}))
		r.Change(t, Tenant, "c1", AddLabel("go"))
		Pass(30 * time.Second)
		require.Equal(t, trigger.StateDiscarded, r.action(t, "|first").State)
		require.Equal(t, trigger.OutcomeLaunched, r.action(t, "|second").Outcome)
	})
}
