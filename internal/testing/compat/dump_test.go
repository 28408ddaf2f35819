package compat_test

import (
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const tenant = "acme"

// dump reads everything that the fixtures have through the ports of a store, and returns it as JSON.
// The baselines *.dump.json.gz are its result in the release, so it may only gain entries.
func dump(t *testing.T, s trigger.Store) []byte {
	t.Helper()
	ctx := t.Context()
	all := make(map[string]any)
	read := func(name string) func(any, error) {
		return func(v any, err error) {
			require.NoError(t, err, name)
			require.NotEmpty(t, v, name)
			all[name] = v
		}
	}
	read("tenants")(s.Tenants().List(ctx, ""))
	read("tokens")(s.Tokens().List(ctx, ""))
	read("pauses")(s.Pauses().List(ctx, ""))
	read("fleet audit")(s.Audit().List(ctx, ""))
	read("audit")(s.Audit().List(ctx, tenant))
	read("boards")(s.Boards().List(ctx, tenant))
	read("bots")(s.Bots().List(ctx, tenant))
	read("hooks")(s.Hooks().List(ctx, tenant))
	read("subscriptions")(s.Subscriptions().List(ctx, tenant))
	read("enabled subscriptions")(s.SubscriptionRefs(ctx, tenant))
	read("projections")(s.Projections().List(ctx, tenant))
	read("bulks")(s.Bulks().List(ctx, tenant))
	read("bulk rows")(s.BulkRows().List(ctx, tenant))
	read("receipts")(s.Receipts().List(ctx, tenant))
	read("usage")(s.Usage().List(ctx, tenant))
	read("instances")(s.Instances().List(ctx, tenant))
	read("hook states")(s.HookStates().List(ctx, tenant))
	read("head")(s.HeadGet(ctx, tenant))
	read("events")(s.EventList(ctx, tenant, 0, 1000))
	read("effects")(s.EffectList(ctx, trigger.EffectQuery{TenantID: tenant, Limit: 1000}))
	for _, row := range all["effects"].([]trigger.Effect) {
		read("effect " + row.ID)(s.EffectGet(ctx, tenant, row.ID))
		if output, err := s.RunOutputGet(ctx, tenant, row.ID); !errors.Is(err, tracker.ErrNotFound) {
			read("output of "+row.ID)(output, err)
		}
	}
	page, err := s.CardList(ctx, tracker.CardListParams{TenantID: tenant, Limit: 100})
	require.NoError(t, err)
	for _, card := range page.Cards {
		read("card " + card.ID)(tracker.CardGet(ctx, s, tenant, card.ID))
		all["comments of "+card.ID], err = s.CardComments(ctx, tenant, card.ID)
		require.NoError(t, err)
	}
	dumpRuns(t, s, page.Cards, all)
	text, err := json.MarshalIndent(all, "", " ")
	require.NoError(t, err)
	return text
}

// dumpRuns adds what statistics, budgets and the retention of runs read. The stores of 0.2.0 have no runs.
func dumpRuns(t *testing.T, s trigger.Store, cards []tracker.Card, all map[string]any) {
	t.Helper()
	ctx := t.Context()
	var err error
	all["runs"], err = s.RunsList(ctx, tenant, "", "", 1000)
	require.NoError(t, err)
	for _, bot := range all["bots"].([]trigger.Bot) {
		rows, err := s.RunsWithUsage(ctx, tenant, bot.ID, time.Time{})
		require.NoError(t, err)
		for _, row := range rows {
			all["usage of "+row.ID] = row.Run.ByDay()
		}
	}
	for _, card := range cards {
		all["links of "+card.ID], err = s.CardLinksGet(ctx, tenant, []string{card.ID})
		require.NoError(t, err)
	}
}
