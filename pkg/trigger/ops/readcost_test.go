package ops_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// listing records the queries for rows.
type listing struct {
	trigger.Store
	queries []trigger.EffectQuery
}

func (s *listing) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	s.queries = append(s.queries, q)
	return s.Store.EffectList(ctx, q)
}

func TestExplainListsACardsRowsOnceForAllTriggers(t *testing.T) {
	b := enginetest.Embedded(t)
	b.Bot(t, "bot1")
	for i := range 10 {
		b.Subscribe(t, fmt.Sprint("s", i), "docs")
	}
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	b.Drain(t)
	store := &listing{Store: b.Store}
	explainer := ops.NewExplainer(store)
	explainer.Time = time.Hour
	all, _, err := explainer.ExplainAll(t.Context(), enginetest.Tenant, "c1", "")
	require.NoError(t, err)
	require.Len(t, all, 10)
	require.Len(t, store.queries, 1)
}

func TestTheOverviewCountsTheWeekOfBotsFromTheSameRows(t *testing.T) {
	t.Parallel()
	bots := []trigger.Bot{{TenantID: "acme", ID: "a"}, {TenantID: "acme", ID: "b"}}
	for name, apart := range map[string]time.Duration{"all rows": 10 * time.Minute, "more than a day, less than the week": 20 * time.Second} {
		counter := storeLaunches(t, 10_001, apart)
		for _, store := range []trigger.Store{counter, counter.stopped} {
			want, err := ops.ReadOverview(t.Context(), store, "acme")
			require.NoError(t, err)
			health, err := ops.ReadBotHealth(t.Context(), store, "acme", bots)
			require.NoError(t, err)
			for _, bot := range health {
				week := ops.BotWeek{Bot: bot.Bot, Period: ops.Period{From: bot.Days[0].From}, CountedFrom: bot.CountedFrom}
				for _, day := range bot.Days {
					week.Launches += day.Launches
					week.Failed += day.Failed
				}
				want.Week = append(want.Week, week)
			}
			got, err := ops.ReadOverviewWithBots(t.Context(), store, "acme", bots)
			require.NoError(t, err)
			require.Equal(t, want, got, name)
		}
	}
}

func TestARecentLogScansOnlyOutcomes(t *testing.T) {
	t.Parallel()
	store := &listing{Store: storeLaunches(t, 1500, time.Second).Store}
	require.NoError(t, store.Subscriptions().Save(t.Context(), &trigger.Subscription{TenantID: "acme", ID: "s", Revision: 1}))
	_, err := ops.NewExplainer(store).RecentLog(t.Context(), "acme", "s", 20)
	require.NoError(t, err)
	require.Equal(t, "s", store.queries[0].SubscriptionID)
	require.Equal(t, trigger.EffectQuery{}.Select(trigger.ViewOutcome).Projection(), store.queries[0].Projection())
}
