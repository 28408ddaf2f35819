package boardmongo_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/tools/explain"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// storeSweep stores a launch, a change from two days ago, and then the rows of a sweep, of which the first are done.
func storeSweep(t *testing.T, store trigger.Store, cards, done int) {
	t.Helper()
	require.NoError(t, store.Tenants().Save(t.Context(), &trigger.Tenant{ID: waiter, Name: waiter, Revision: 1}))
	for id, spec := range map[string]trigger.SubscriptionSpec{"sweep": {Do: &trigger.CardAction{Move: "done"}}, "tell": {BotID: "chat"}} {
		require.NoError(t, store.Subscriptions().Save(t.Context(), &trigger.Subscription{TenantID: waiter, ID: id, Revision: 1, SubscriptionSpec: spec}))
	}
	at := store.Now().Add(-time.Minute)
	rows := make([]trigger.Effect, 0, cards+2)
	add := func(name string, kind trigger.EffectKind, outcome trigger.Outcome) *trigger.Effect {
		seq := int64(len(rows) + 1)
		rows = append(rows, trigger.Effect{
			ID: trigger.EffectID(trigger.EventID(waiter, seq), name), TenantID: waiter, EventSeq: seq, SubscriptionID: name, CardID: fmt.Sprint("card", seq),
			Kind: kind, State: trigger.StateDone, Outcome: outcome, CreatedAt: at, UpdatedAt: at, NotBefore: at, DoneAt: at,
		})
		return &rows[seq-1]
	}
	add("tell", trigger.KindLaunch, trigger.OutcomeLaunched)
	add("sweep", trigger.KindAction, trigger.OutcomeApplied).DoneAt = at.AddDate(0, 0, -2)
	for i := range cards {
		row := add("sweep", trigger.KindAction, trigger.OutcomeApplied)
		row.Bulk = true
		row.Event.Bulk = "custom:schedule.due:1"
		row.Lane = bulkwork.Lane{Kind: bulkwork.Actions, SubscriptionID: "sweep"}.Name()
		if i >= done {
			row.State = trigger.StatePending
			row.Outcome = ""
			row.DoneAt = time.Time{}
		}
	}
	for some := range slices.Chunk(rows, 500) {
		_, err := store.EffectMaterialize(t.Context(), waiter, some)
		require.NoError(t, err)
	}
}

// requireOverview makes the reads of the page Overview that depend on the rows of storeSweep.
func requireOverview(t *testing.T, store trigger.Store, cards, done int) {
	t.Helper()
	counted := ops.Count{N: min(done, 1000), AtLeast: done >= 1000}
	progress, err := ops.ReadBriefProgress(t.Context(), store, waiter)
	require.NoError(t, err)
	require.Len(t, progress, min(1, cards-done))
	for _, p := range progress {
		require.Equal(t, counted.N, p.Done)
		require.Equal(t, counted.AtLeast, p.DoneAtLeast)
		require.Equal(t, p.Done+min(cards-done, 1000), p.Total)
		require.True(t, p.TotalAtLeast)
	}
	days, err := ops.NewExplainer(store).Day(t.Context(), waiter)
	require.NoError(t, err)
	require.Equal(t, counted, days[0].Cards)
	require.Equal(t, ops.Count{N: 1}, days[1].Launches)
	overview, err := ops.ReadOverview(t.Context(), store, waiter)
	require.NoError(t, err)
	require.Equal(t, 1, overview.Hours[23].Launches, "the sweep hides no launch")
	_, err = ops.ReadBotHealth(t.Context(), store, waiter, []trigger.Bot{{TenantID: waiter, ID: "chat"}})
	require.NoError(t, err)
	_, err = ops.ReadWorkStats(t.Context(), store, waiter, quarter)
	require.NoError(t, err)
	inbox, err := ops.ReadInbox(t.Context(), store, waiter, false)
	require.NoError(t, err)
	health := &ops.Health{Store: store, Served: true, Config: func(context.Context, string) ([]ops.Trouble, error) { return nil, nil }}
	require.NoError(t, health.AddProblems(t.Context(), waiter, inbox))
}

// rowCounter counts the rows that the embedded store lists.
type rowCounter struct {
	*boardmem.Store
	rows int
}

func (c *rowCounter) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	rows, err := c.Store.EffectList(ctx, q)
	c.rows += len(rows)
	return rows, err
}

func (c *rowCounter) ChangesList(ctx context.Context, tenantID, subscriptionID string, after time.Time, limit int) ([]trigger.Effect, error) {
	rows, err := c.Store.ChangesList(ctx, tenantID, subscriptionID, after, limit)
	c.rows += len(rows)
	return rows, err
}

func embeddedOverviewCost(t *testing.T, cards, done int) int {
	t.Helper()
	store := &rowCounter{Store: boardmem.New()}
	storeSweep(t, store, cards, done)
	requireOverview(t, store, cards, done)
	return store.rows
}

// mongoOverviewCost returns how many documents the server examines.
func mongoOverviewCost(t *testing.T, cards, done int) (documents int) {
	t.Helper()
	w := newWaitingTenant(t, 0)
	storeSweep(t, w.store, cards, done)
	w.sent.reset()
	requireOverview(t, w.store, cards, done)
	for _, find := range w.sent.finds() {
		plan, err := explain.Command(t.Context(), w.store.Database(), find.body)
		require.NoError(t, err)
		documents += plan.Read
	}
	return documents
}

func TestOverviewCostsTheSameForTenTimesTheCards(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	// The cost grows with the remaining cards until there are 1,000, so the last phases have the same remainder.
	phases := map[string]struct{ few, many int }{
		"a quarter done": {500, 5000}, "half done": {1000, 10_000}, "200 left": {1800, 19_800}, "all done": {2000, 20_000},
	}
	for store, cost := range map[string]func(*testing.T, int, int) int{"embedded": embeddedOverviewCost, "MongoDB": mongoOverviewCost} {
		for phase, done := range phases {
			t.Run(store+", "+phase, func(t *testing.T) {
				tier.SoakUnless(t, phase == "200 left")
				t.Parallel()
				few := cost(t, 2000, done.few)
				many := cost(t, 20_000, done.many)
				t.Logf("%s: %d documents for 2,000 cards, and %d for 20,000", t.Name(), few, many)
				require.LessOrEqual(t, many, 2*few)
			})
		}
	}
}
