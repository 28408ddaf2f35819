package storetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func rowIDs(rows []trigger.Effect) (ids []string) {
	for i := range rows {
		ids = append(ids, rows[i].ID)
	}
	return ids
}

func (b *suite) TestT6_DueIndex(t *testing.T) {
	ctx := t.Context()
	at := func(minute int) time.Time { return time.Date(2026, 11, 30, 9, minute, 0, 0, time.UTC) }
	add := func(tenantID string, state trigger.State, due, updated int) string {
		row := trigger.Effect{
			ID: trigger.EffectID(trigger.EventID(tenantID, int64(100-due)), "s"), TenantID: tenantID, Kind: trigger.KindLaunch, Lane: lane,
			State: state, AnnounceAt: at(due), UpdatedAt: at(updated),
		}
		_, err := b.store.EffectMaterialize(ctx, tenantID, []trigger.Effect{row})
		require.NoError(t, err)
		return row.ID
	}
	add(tenant, "unknown", 0, 0)
	backdated := add(tenant, trigger.StateWaiting, 1, 20)
	ofOther := add("other", trigger.StateFailed, 2, 4)
	timer := add(tenant, trigger.StateWaiting, 10, 0)
	add(tenant, trigger.StateWaiting, 11, 0)
	for id, due := range map[string]int{"due": 5, "later": 11} {
		sub := &trigger.Subscription{TenantID: tenant, ID: id, Revision: 1, Schedule: trigger.ScheduleStatus{DueAt: at(due)}}
		require.NoError(t, b.store.Subscriptions().Save(ctx, sub))
	}

	rows, err := b.store.EffectsDue(ctx, at(10), nil, 10)
	require.NoError(t, err)
	require.Equal(t, []string{backdated, ofOther, timer}, rowIDs(rows))
	rows, err = b.store.EffectsDue(ctx, at(10), []string{tenant}, 1)
	require.NoError(t, err)
	require.Equal(t, []string{ofOther}, rowIDs(rows))
	require.Equal(t, "other", rows[0].TenantID)

	want := []trigger.Overdue{{TenantID: tenant, Count: 2, Since: at(5)}, {TenantID: "other", Count: 1, Since: at(4)}}
	overdue, err := b.store.TenantsOverdue(ctx, "", at(10), 10)
	require.NoError(t, err)
	require.ElementsMatch(t, want, overdue)
	overdue, err = b.store.TenantsOverdue(ctx, tenant, at(11), 1)
	require.NoError(t, err)
	require.Equal(t, want[:1], overdue, "one row and one schedule")
}
