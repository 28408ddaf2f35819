package storetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// A schedule moves only from where it was read, and without another revision.
func (b *suite) TestT10_SchedulesMoveByCAS(t *testing.T) {
	ctx := t.Context()
	nine := time.Date(2026, 11, 30, 9, 0, 0, 0, time.UTC)
	save := func(tenantID, id string, due time.Time) *trigger.Subscription {
		s := &trigger.Subscription{TenantID: tenantID, ID: id, Revision: 1, Schedule: trigger.ScheduleStatus{NextAt: nine, DueAt: due}}
		require.NoError(t, b.store.Subscriptions().Save(ctx, s))
		return s
	}
	first := save(tenant, "first~aaaaaa", nine)
	save("other", "second~aaaaaa", nine.Add(time.Second))
	save(tenant, "later~aaaaaa", nine.Add(time.Hour))
	save(tenant, "paused~aaaaaa", time.Time{})
	require.NoError(t, b.store.Subscriptions().Save(ctx, &trigger.Subscription{TenantID: tenant, ID: "none~aaaaaa", Revision: 1}))
	due := func(now time.Time, limit int) []trigger.SubscriptionKey {
		t.Helper()
		keys, err := b.store.SchedulesDue(ctx, now, limit)
		require.NoError(t, err)
		return keys
	}
	both := []trigger.SubscriptionKey{{TenantID: tenant, SubscriptionID: "first~aaaaaa"}, {TenantID: "other", SubscriptionID: "second~aaaaaa"}}
	require.Empty(t, due(nine.Add(-time.Millisecond), 10))
	require.Equal(t, both[:1], due(nine, 10))
	require.Equal(t, both, due(nine.Add(time.Minute), 10), "the first one due comes first")
	require.Equal(t, both[:1], due(nine.Add(time.Minute), 1))

	move := func(s trigger.Subscription, to trigger.ScheduleStatus) bool {
		t.Helper()
		moved, err := b.store.ScheduleMove(ctx, &s, to)
		require.NoError(t, err)
		return moved
	}
	to := trigger.ScheduleStatus{
		NextAt: nine.Add(24 * time.Hour), DueAt: nine.Add(24 * time.Hour), LastSeq: 7,
		Skipped: trigger.Skipped{From: nine, To: nine, Why: trigger.SkipOverlap},
	}
	edited, again, elsewhere, unplanned := *first, *first, *first, *first
	edited.Revision = 2
	again.ID = "first~bbbbbb"
	elsewhere.TenantID = "other"
	unplanned.Schedule.NextAt = time.Time{}
	for _, s := range []trigger.Subscription{edited, again, elsewhere, unplanned} {
		require.False(t, move(s, to))
	}
	require.True(t, move(*first, to))
	require.False(t, move(*first, to), "it has moved")
	got, err := b.store.Subscriptions().Get(ctx, tenant, "first")
	require.NoError(t, err)
	want := *first
	want.Schedule = to
	require.Equal(t, &want, got)
	require.Equal(t, both[1:], due(nine.Add(time.Minute), 10))

	require.True(t, move(want, trigger.ScheduleStatus{}))
	got, err = b.store.Subscriptions().Get(ctx, tenant, "first")
	require.NoError(t, err)
	require.Zero(t, got.Schedule)
	require.True(t, move(*got, to), "from where none was planned")
}
