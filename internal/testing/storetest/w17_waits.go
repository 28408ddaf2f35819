package storetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *suite) TestW17_CardsAreFoundByTheirBlockers(t *testing.T) {
	for _, c := range []*tracker.Card{
		{TenantID: tenant, ID: "both", BlockedBy: []tracker.Blocker{{CardID: "x"}, {CardID: "y", Tracker: true}}},
		{TenantID: tenant, ID: "another", BlockedBy: []tracker.Blocker{{CardID: "z"}}},
		{TenantID: tenant, ID: "none"},
		{TenantID: "other", ID: "foreign", BlockedBy: []tracker.Blocker{{CardID: "x"}}},
	} {
		c.Rev = 1
		require.NoError(t, b.store.CardsWrite(t.Context(), tracker.CardWrite{Next: c})[0])
	}
	ids, err := b.store.CardsBlockedBy(t.Context(), tenant, []string{"x", "y"})
	require.NoError(t, err)
	require.Equal(t, []string{"both"}, ids)
}

func (b *suite) TestW17_ASettleStoresItsCause(t *testing.T) {
	now := b.store.Now()
	b.materialize(t, effect(1, lane, now))
	row := b.claimOne(t, lane, time.Minute)
	cause := &trigger.Postponement{Cause: "label", Args: map[string]string{"label": "$go"}, ClaimID: row.ClaimID}
	require.True(t, b.settle(t, trigger.Settle{Fence: row.Fence(), At: now, To: trigger.StatePending, NotBefore: now, HandBack: true, Postponed: cause}))
	listed, err := b.store.EffectList(t.Context(), trigger.EffectQuery{TenantID: row.TenantID, Limit: 1}.Select(trigger.ViewSummary))
	require.NoError(t, err)
	require.Equal(t, cause, listed[0].Postponed)
}

func (b *suite) TestW35_ASettleStoresAndClearsTheBusyStreak(t *testing.T) {
	now := b.store.Now()
	b.materialize(t, effect(1, lane, now))
	row := b.claimOne(t, lane, time.Minute)
	streak := trigger.BusyStreak{Since: now, Count: 2}
	require.True(t, b.settle(t, trigger.Settle{Fence: row.Fence(), At: now, To: trigger.StatePending, NotBefore: now, Uncount: true, Busy: &streak}))
	for _, untried := range []bool{true, false} {
		claimed, err := b.store.EffectClaim(t.Context(), trigger.ClaimParams{
			TenantID: row.TenantID, Lane: lane, Worker: "w", ClaimID: "first", Now: b.store.Now(), LeaseEnd: now.Add(time.Minute), Limit: 1, Untried: untried, NoBusy: true,
		})
		require.NoError(t, err)
		require.Empty(t, claimed, "untried: %t", untried)
	}
	claimed, err := b.store.EffectClaim(t.Context(), trigger.ClaimParams{
		TenantID: row.TenantID, Lane: lane, Worker: "w", ClaimID: "probe", Now: b.store.Now(), LeaseEnd: now.Add(time.Minute), Limit: 1, Untried: true,
	})
	require.NoError(t, err)
	require.Len(t, claimed, 1, "a rejection uses no attempt")
	row = claimed[0]
	require.Equal(t, 2, row.Busy.Count)
	require.WithinDuration(t, now, row.Busy.Since, time.Millisecond)

	require.True(t, b.settle(t, trigger.Settle{Fence: row.Fence(), At: now, To: trigger.StateDone, Outcome: trigger.OutcomeLaunched, Busy: &trigger.BusyStreak{}}))
	stored, err := b.store.EffectGet(t.Context(), row.TenantID, row.ID)
	require.NoError(t, err)
	require.Zero(t, stored.Busy)
}
