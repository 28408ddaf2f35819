package ops

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// waitReads counts the reads that can find a pending launch's cause.
type waitReads struct {
	*boardmem.Store
	n int
}

func (s *waitReads) Bots() trigger.Table[trigger.Bot] {
	s.n++
	return s.Store.Bots()
}

func (s *waitReads) Pauses() trigger.Table[trigger.Pause] {
	s.n++
	return s.Store.Pauses()
}

func (s *waitReads) Tenants() trigger.Table[trigger.Tenant] {
	s.n++
	return s.Store.Tenants()
}

func (s *waitReads) Instances() trigger.Table[trigger.Instance] {
	s.n++
	return s.Store.Instances()
}

func (s *waitReads) Subscriptions() trigger.Table[trigger.Subscription] {
	s.n++
	return s.Store.Subscriptions()
}

func (s *waitReads) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	s.n++
	return s.Store.EffectList(ctx, q)
}

func (s *waitReads) HookStates() trigger.Table[trigger.HookState] {
	s.n++
	return s.Store.HookStates()
}

func (s *waitReads) EffectsInLines(ctx context.Context, tenantID string, orderKeys []string, limit int) (map[string][]trigger.Effect, error) {
	s.n++
	return s.Store.EffectsInLines(ctx, tenantID, orderKeys, limit)
}

func TestNameWaits_ReadsLinesTogether(t *testing.T) {
	t.Parallel()
	store := &waitReads{Store: boardmem.New()}
	var page []*trigger.Effect
	for _, key := range []string{"a", "b", "c"} {
		page = append(page, &trigger.Effect{TenantID: "acme", State: trigger.StateWaiting, Reason: trigger.ReasonOrder, OrderKey: key})
	}
	require.NoError(t, NameWaits(t.Context(), store, "acme", page...))
	require.Equal(t, 1, store.n)
}

func TestNameWaits_ReadsForEachBot(t *testing.T) {
	t.Parallel()
	reads := func(state trigger.State, each int) int {
		store := &waitReads{Store: boardmem.New()}
		var page []*trigger.Effect
		for _, id := range []string{"a", "b"} {
			require.NoError(t, store.Store.Bots().Save(t.Context(), &trigger.Bot{TenantID: "acme", ID: id, Revision: 1, BotSpec: trigger.BotSpec{Kind: trigger.BotPull}}))
			for range each {
				page = append(page, &trigger.Effect{TenantID: "acme", State: state, BotID: id, Lane: trigger.LaneBot(id)})
			}
		}
		require.NoError(t, NameWaits(t.Context(), store, "acme", page...))
		for _, row := range page {
			require.Equal(t, state == trigger.StatePending, row.WaitsFor != nil)
		}
		return store.n
	}
	require.Equal(t, 9, reads(trigger.StatePending, 1), "the pauses, and four for each bot")
	require.Equal(t, 9, reads(trigger.StatePending, 50))
	require.Zero(t, reads(trigger.StateDone, 50))
}
