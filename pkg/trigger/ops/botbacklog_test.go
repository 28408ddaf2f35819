package ops

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestALongQueueHidesNoBacklog(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	sweep := bulkwork.Lane{Kind: bulkwork.Actions, SubscriptionID: "sweep"}.Name()
	for long, want := range map[string]Count{sweep: {N: 3}, trigger.LaneBot("busy"): {N: 3, AtLeast: true}} {
		store := boardmem.New()
		bot := trigger.Bot{TenantID: "acme", ID: "quiet", Revision: 1}
		require.NoError(t, store.Tenants().Save(t.Context(), &trigger.Tenant{ID: "acme", Revision: 1}))
		require.NoError(t, store.Bots().Save(t.Context(), &bot))
		rows := make([]trigger.Effect, queuedMax+want.N)
		for i := range rows {
			seq := int64(i + 1)
			rows[i] = trigger.Effect{
				ID: trigger.EffectID(trigger.EventID("acme", seq), "rule"), TenantID: "acme", EventSeq: seq, SubscriptionID: "rule",
				Kind: trigger.KindLaunch, State: trigger.StatePending, Lane: long, NotBefore: store.Now(),
			}
			if i >= queuedMax {
				rows[i].Lane = trigger.LaneBot(bot.ID)
				rows[i].BotID = bot.ID
			}
		}
		for some := range slices.Chunk(rows, 500) {
			_, err := store.EffectMaterialize(t.Context(), "acme", some)
			require.NoError(t, err)
		}
		bots, err := store.Bots().List(t.Context(), "acme")
		require.NoError(t, err)
		health, err := ReadBotHealth(t.Context(), store, "acme", bots)
		require.NoError(t, err)
		require.NotNil(t, health[0].Backlog, long)
		require.Equal(t, want, health[0].Backlog.Queued, long)
	}
}

func TestABacklogLastsUntilItsLastRowIsDue(t *testing.T) {
	t.Parallel()
	store := boardmem.New()
	bot := trigger.Bot{TenantID: "acme", ID: "crm", Revision: 1}
	bot.Rate = "10/s"
	require.NoError(t, store.Tenants().Save(t.Context(), &trigger.Tenant{ID: "acme", Revision: 1}))
	require.NoError(t, store.Bots().Save(t.Context(), &bot))
	require.NoError(t, store.Replicas().Save(t.Context(), &trigger.Replica{Name: "one", Revision: 1, At: store.Now(), Slots: 16}))
	rows := make([]trigger.Effect, 31)
	for i := range rows {
		seq := int64(i + 1)
		rows[i] = trigger.Effect{
			ID: trigger.EffectID(trigger.EventID("acme", seq), "rule"), TenantID: "acme", EventSeq: seq, SubscriptionID: "rule", BotID: bot.ID,
			Kind: trigger.KindLaunch, State: trigger.StatePending, Lane: trigger.LaneBot(bot.ID),
			NotBefore: store.Now().Add(time.Duration(len(rows)-1-i) * 12 * time.Second), // five a minute
		}
	}
	_, err := store.EffectMaterialize(t.Context(), "acme", rows)
	require.NoError(t, err)
	health, err := ReadBotHealth(t.Context(), store, "acme", []trigger.Bot{bot})
	require.NoError(t, err)
	require.NotNil(t, health[0].Backlog)
	require.Contains(t, health[0].Backlog.String(), "about 6 minutes left")
}
