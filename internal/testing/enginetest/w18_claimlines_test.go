package enginetest

import (
	"context"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// lineCounter counts the reads of lines.
type lineCounter struct {
	*Faults
	lines atomic.Int64
}

func (s *lineCounter) EffectsInLines(ctx context.Context, tenantID string, keys []string, limit int) (map[string][]trigger.Effect, error) {
	s.lines.Add(1)
	return s.Store.EffectsInLines(ctx, tenantID, keys, limit)
}

func TestW18_AClaimChecksItsLinesTogether(t *testing.T) {
	Virtual(t, nil, func(t *testing.T, r *Replica) {
		const cards = 10
		ctx := t.Context()
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "go", func(s *trigger.Subscription) { s.Order = trigger.OrderCard })
		for i := range cards {
			r.CreateCard(t, Tenant, "c"+strconv.Itoa(i), "go")
		}
		r.Drain(t, Tenant)
		// The first row is behind an unconfirmed one, and the last row is ahead of the cursor.
		all := r.Rows(t, Tenant)
		earlier := all[0]
		earlier.ID = trigger.EffectID(trigger.EventID(Tenant, 0), "s1")
		earlier.State = trigger.StateReconcile
		_, err := r.Store.EffectMaterialize(ctx, Tenant, []trigger.Effect{earlier})
		require.NoError(t, err)
		_, err = r.Store.EffectUpdateMany(ctx, all[cards-1:], trigger.SetField("event_seq", int64(cards+2), trigger.StatePending))
		require.NoError(t, err)

		store := &lineCounter{Faults: &Faults{Store: r.Store}}
		NewReplica(store, "r2", AcceptsAll).StartCore(t)
		Pass(time.Second)
		require.Equal(t, cards-2, r.Count(t, trigger.StateDone))
		require.LessOrEqual(t, store.lines.Load(), int64(cards+1), "a launch reads its own line only after its end")
	})
}
