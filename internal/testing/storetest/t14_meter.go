package storetest

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *suite) TestT14_UsageIsAddedWithTheCursor(t *testing.T) {
	type months = map[string]trigger.MonthUsage
	ctx := t.Context()
	_, err := b.allocate(ctx, tenant, 9)
	require.NoError(t, err)
	add := func(from, to int64, used months) bool {
		next := &trigger.Head{TenantID: tenant, Cursor: to, Metered: &trigger.MemberUsage{Months: used}}
		added, err := b.store.HeadUpdate(ctx, &trigger.Head{TenantID: tenant, Cursor: from}, next, 0)
		require.NoError(t, err)
		return added
	}
	stored := func() months {
		head, err := b.store.HeadGet(ctx, tenant)
		require.NoError(t, err)
		require.Nil(t, head.Metered)
		require.NotNil(t, head.MemberUsage)
		return head.MemberUsage.Months
	}

	require.True(t, add(0, 2, months{"2026-01": {Runs: 1}, "2026-02": {Runs: 2}}))
	require.False(t, add(0, 2, months{"2026-02": {Runs: 2}}), "another replica has matched the same batch")
	require.True(t, add(2, 2, months{"2026-02": {Runs: 4}}), "the cursor may stay")
	require.True(t, add(2, 4, months{"2026-02": {SkippedFrom: 3, SkippedTo: 4}}))
	require.True(t, add(4, 6, months{"2026-02": {SkippedFrom: 6, SkippedTo: 6}}))
	require.True(t, add(6, 7, months{"2026-02": {Runs: 1}}))
	february := trigger.MonthUsage{Runs: 7, SkippedFrom: 3, SkippedTo: 6}
	require.Equal(t, months{"2026-01": {Runs: 1}, "2026-02": february}, stored())

	t.Log("other writes of the head keep the usage")
	require.True(t, b.advance(t, tenant, 7, 8))
	b.materialize(t, effect(12, lane, b.store.Now()))
	_, err = b.store.HeadLift(ctx, tenant)
	require.NoError(t, err)
	require.Equal(t, february, stored()["2026-02"])

	head, err := b.store.HeadGet(ctx, tenant)
	require.NoError(t, err)
	require.True(t, add(head.Cursor, head.Cursor, months{"2027-02": {Runs: 5}}))
	require.Equal(t, months{"2026-02": february, "2027-02": {Runs: 5}}, stored(), "13 months are kept")
}
