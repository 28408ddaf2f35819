package storetest

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *suite) TestW28_RunIndex(t *testing.T) {
	ctx := t.Context()
	now := b.store.Now()
	rows := make([]trigger.Effect, 7)
	for i := range rows {
		rows[i] = effect(i+1, lane, now)
		rows[i].BotID = "coder"
		rows[i].UpdatedAt = now
	}
	used := &trigger.Run{Usage: &trigger.RunUsage{Cost: new(1.5)}}
	rows[0].Run = used
	rows[1].Run = used
	rows[1].UpdatedAt = now.Add(-time.Millisecond)
	rows[2].Run = used
	rows[2].BotID = "other"
	rows[3].Run = &trigger.Run{State: trigger.RunGoing}
	rows[4].MaybeSent = true
	rows[5].FailingSince = now
	b.materialize(t, rows...)
	places := func(found []trigger.Effect, err error) (out []int) {
		require.NoError(t, err)
		for i := range found {
			out = append(out, slices.IndexFunc(rows, func(row trigger.Effect) bool { return row.ID == found[i].ID }))
		}
		return out
	}
	require.Equal(t, []int{3, 2, 1, 0}, places(b.store.RunsList(ctx, tenant, "", "", 10)))
	require.Equal(t, []int{1}, places(b.store.RunsList(ctx, tenant, "coder", rows[3].ID, 1)))
	require.Equal(t, []int{0}, places(b.store.RunsWithUsage(ctx, tenant, "coder", now)))
	require.Empty(t, places(b.store.RunsList(ctx, "other", "", "", 10)))
	require.Empty(t, places(b.store.RunsWithUsage(ctx, "other", "coder", now)))
	b.create(t, "c1", "open")
	cards, err := b.store.CardLinksGet(ctx, tenant, []string{"c1", "missing"})
	require.NoError(t, err)
	require.Len(t, cards, 1)
	require.Equal(t, "c1", cards[0].ID)
	cards, err = b.store.CardLinksGet(ctx, tenant, nil)
	require.NoError(t, err)
	require.Empty(t, cards)
	claim := trigger.ClaimParams{TenantID: tenant, Lane: lane, ClaimID: "c", Now: now, LeaseEnd: now.Add(time.Minute), Limit: 10, Tried: true}
	require.ElementsMatch(t, []int{0, 1, 2, 3, 4, 5}, places(b.store.EffectClaim(ctx, claim)))
}

func (b *suite) TestW28_DeferredRowsThatAreTried(t *testing.T) {
	now := b.store.Now()
	uncounted := &trigger.Deferral{Since: now, Until: now}
	var want []string
	for i, c := range []struct {
		run   trigger.Run
		tried bool
	}{
		{trigger.Run{Deferral: uncounted}, false},
		{trigger.Run{Deferral: uncounted, Usage: &trigger.RunUsage{Cost: new(0.0), InputTokens: new(int64(0))}}, false},
		{trigger.Run{Deferral: &trigger.Deferral{Since: now, Until: now, Count: 1}}, true},
		{trigger.Run{Deferral: uncounted, StartedAt: now}, true},
		{trigger.Run{Deferral: uncounted, Usage: &trigger.RunUsage{Cost: new(0.01)}}, true},
		{trigger.Run{Deferral: uncounted, Usage: &trigger.RunUsage{InputTokens: new(int64(1))}}, true},
		{trigger.Run{Deferral: uncounted, Usage: &trigger.RunUsage{OutputTokens: new(int64(1))}}, true},
	} {
		row := effect(i+1, lane, now)
		row.Run = &c.run
		b.materialize(t, row)
		if c.tried {
			want = append(want, row.ID)
		}
	}
	claim := trigger.ClaimParams{TenantID: tenant, Lane: lane, ClaimID: "c", Now: now, LeaseEnd: now.Add(time.Minute), Limit: 10, Tried: true}
	claimed, err := b.store.EffectClaim(t.Context(), claim)
	require.NoError(t, err)
	var got []string
	for i := range claimed {
		got = append(got, claimed[i].ID)
	}
	require.ElementsMatch(t, want, got)
}

func (b *suite) TestW28_TheStoreSumsADay(t *testing.T) {
	now := b.store.Now()
	midnight := now.Truncate(24 * time.Hour)
	yesterday := midnight.Add(-time.Millisecond)
	n := 0
	add := func(botID string, run trigger.Run) {
		n++
		row := effect(n, lane, now)
		row.BotID = botID
		row.UpdatedAt = now
		row.Run = &run
		b.materialize(t, row)
	}
	on := func(at time.Time, total *trigger.RunUsage, earlier ...trigger.RunDay) trigger.Run {
		return trigger.Run{Usage: total, Days: append(earlier, trigger.RunDay{At: at, Usage: total})}
	}
	usd := func(cost float64) *trigger.RunUsage { return &trigger.RunUsage{Cost: &cost, Currency: "USD"} }
	sum := func(tenantID string) *trigger.RunUsage {
		used, err := b.store.BotUsageSince(t.Context(), tenantID, "coder", midnight)
		require.NoError(t, err)
		return used
	}
	add("other", on(now, usd(100)))
	add("coder", on(yesterday, usd(100)))
	require.Nil(t, sum(tenant))

	add("coder", on(midnight, usd(0.1)))
	add("coder", on(now, usd(0.2)))
	require.Equal(t, usd(0.3), sum(tenant), "the tokens are unknown")

	add("coder", on(now, usd(101), trigger.RunDay{At: yesterday, Usage: usd(100)}))
	add("coder", trigger.Run{Usage: usd(2), HeardAt: now}) // as version 0.4.0 stored it
	add("coder", on(now, usd(4).Add(&trigger.RunUsage{Cost: new(8.0), Currency: "EUR"})))
	add("coder", on(now, &trigger.RunUsage{Cost: new(16.0), InputTokens: new(int64(5))}))
	add("coder", on(now, &trigger.RunUsage{InputTokens: new(int64(1e12)), OutputTokens: new(int64(0))}))
	used := sum(tenant)
	require.Equal(t, []trigger.Cost{{Cost: 16}, {Cost: 8, Currency: "EUR"}, {Cost: 7.3, Currency: "USD"}}, used.Costs())
	require.Equal(t, new(int64(1e12+5)), used.InputTokens)
	require.Equal(t, new(int64(0)), used.OutputTokens)
	require.Nil(t, sum("other"))
}
