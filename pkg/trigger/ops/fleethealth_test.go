package ops_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/maintenance"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// addTenants creates tenants whose ids begin with a prefix, each with some copies of a row.
func addTenants(t *testing.T, store trigger.Store, prefix string, tenants int, copies int64, row trigger.Effect) {
	t.Helper()
	row.Lane = trigger.LaneEvents
	for i := range tenants {
		row.TenantID = fmt.Sprint(prefix, i)
		require.NoError(t, store.Tenants().Save(t.Context(), &trigger.Tenant{ID: row.TenantID, Revision: 1}))
		for seq := range copies {
			row.ID = trigger.EffectID(trigger.EventID(row.TenantID, seq+1), "s")
			_, err := store.EffectMaterialize(t.Context(), row.TenantID, []trigger.Effect{row})
			require.NoError(t, err)
		}
		if row.State == trigger.StatePending {
			require.NoError(t, store.LaneMarkMany(t.Context(), []trigger.LaneMark{{TenantID: row.TenantID, Lane: row.Lane, Due: row.NotBefore}}))
		}
	}
}

// fleetStatus returns the report for all tenants, and its troubles as "tenant kind".
func fleetStatus(t *testing.T, store trigger.Store) (report *ops.HealthReport, troubles []string) {
	t.Helper()
	report, err := health(t.Context(), store, "")
	require.NoError(t, err)
	for _, trouble := range report.Troubles {
		troubles = append(troubles, trouble.Tenant+" "+string(trouble.Kind))
	}
	return report, troubles
}

func TestW30_TheWorstTenantsComeFirst(t *testing.T) {
	t.Parallel()
	store := boardmem.New()
	failed := trigger.Effect{State: trigger.StateFailed}
	addTenants(t, store, "approval", 1000, 1, trigger.Effect{State: trigger.StateHeld, Reason: trigger.ReasonApproval})
	addTenants(t, store, "good", 60, 3, trigger.Effect{State: trigger.StateFailed, MadeGoodBy: "later"})
	addTenants(t, store, "worst", 1, 2, failed)
	report, troubles := fleetStatus(t, store)
	require.Equal(t, []string{"worst0 failed", "approval0 held"}, troubles[:2])
	require.Equal(t, 951, report.OmittedTenants)
	require.Zero(t, report.OmittedFailing)

	addTenants(t, store, "failed", 60, 1, failed)
	addTenants(t, store, "unconfirmed", 1, 1, trigger.Effect{State: trigger.StateReconcile})
	addTenants(t, store, "stalled", 1, 1, trigger.Effect{State: trigger.StatePending, NotBefore: store.Now().Add(-time.Hour)})
	storm := &trigger.Subscription{TenantID: "storm", ID: "s", Revision: 1, Paused: true, PausedBy: trigger.StormGuard}
	require.NoError(t, store.Subscriptions().Save(t.Context(), storm))
	report, troubles = fleetStatus(t, store)
	require.Equal(t, []string{"unconfirmed0 reconcile", "stalled0 waiting", "worst0 failed"}, troubles[:3])
	require.Equal(t, "storm subscription_paused", troubles[len(troubles)-1], "failures hide no other kind, and holds displace no failure")
	require.Equal(t, 1013, report.OmittedTenants)
	require.Equal(t, 13, report.OmittedFailing)
}

func TestW30_TheChecksReachEveryBusyTenant(t *testing.T) {
	t.Parallel()
	store := boardmem.New()
	row := trigger.Effect{State: trigger.StatePending, NotBefore: store.Now().Add(30 * time.Minute)}
	addTenants(t, store, "harmless", 120, 1, row)
	row.FailingSince = store.Now().Add(-time.Hour)
	addTenants(t, store, "outage", 1, 1, row)
	var retrying []int64
	for range 6 {
		check := &ops.Health{Store: store, Served: true, Config: func(context.Context, string) ([]ops.Trouble, error) { return nil, nil }}
		replica := &maintenance.FleetWatch{Store: store, Clock: store, Every: time.Nanosecond, Health: check.Totals}
		require.NoError(t, replica.Look(t.Context()))
		numbers, _ := replica.Latest()
		retrying = append(retrying, numbers.Problems["retrying"]["warning"])
	}
	require.Equal(t, []int64{0, 1}, slices.Compact(retrying), "a later check finds it, and none loses it")
	_, troubles := fleetStatus(t, store)
	require.Equal(t, []string{"outage0 retrying"}, troubles)
}

func TestW30_TheChecksReachAnOutageBehindManyLateTenants(t *testing.T) {
	t.Parallel()
	store := boardmem.New()
	row := trigger.Effect{State: trigger.StatePending, NotBefore: store.Now().Add(-time.Hour)}
	addTenants(t, store, "late", 30, 1, row)
	addTenants(t, store, "slow", 30, 1, row)
	row.NotBefore = store.Now().Add(-time.Minute)
	row.FailingSince = store.Now().Add(-time.Hour)
	addTenants(t, store, "outage", 1, 1, row)
	var retrying []int64
	for range 10 {
		check := &ops.Health{Store: store, Served: true, Config: func(context.Context, string) ([]ops.Trouble, error) { return nil, nil }}
		replica := &maintenance.FleetWatch{Store: store, Clock: store, Every: time.Nanosecond, Health: check.Totals}
		require.NoError(t, replica.Look(t.Context()))
		numbers, _ := replica.Latest()
		require.Positive(t, numbers.Problems["waiting"]["critical"])
		retrying = append(retrying, numbers.Problems["retrying"]["warning"])
	}
	require.Equal(t, []int64{0, 1}, slices.Compact(retrying), "a later check finds it, and none loses it")
}

func TestW30_EachBusyTenantOfAMediumFleetIsReadWithinFiveChecks(t *testing.T) {
	t.Parallel()
	store := &stopped{Store: boardmem.New()}
	store.now = store.Store.Now()
	addTenants(t, store, "busy", 50, 1, trigger.Effect{State: trigger.StatePending, NotBefore: store.now})
	check := &ops.Health{Store: store, Served: true, Config: func(context.Context, string) ([]ops.Trouble, error) { return nil, nil }}
	var late []int64
	for _, rest := range []int{61, 15, 15, 15, 15, 15, 15} {
		totals, err := check.Totals(t.Context())
		require.NoError(t, err)
		late = append(late, totals.Problems["waiting"]["critical"])
		store.now = store.now.Add(time.Duration(rest) * time.Second)
	}
	require.Equal(t, []int64{0, 10, 20, 30, 40, 50, 50}, late)
}

// waitRecorder records the reasons for which waiting rows are listed.
type waitRecorder struct {
	trigger.Store
	reasons map[trigger.Reason]bool
}

func (r waitRecorder) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	if q.State == trigger.StateWaiting && q.Reason != "" {
		r.reasons[q.Reason] = true
	}
	return r.Store.EffectList(ctx, q)
}

// The reasons are those that a tenant's status asks for, so a new one needs no change of this test.
func TestW30_ALargeFleetReportsEachWaitThatATenantDoes(t *testing.T) {
	t.Parallel()
	store := boardmem.New()
	addTimer := func(tenantID string) {
		spec := trigger.SubscriptionSpec{For: "1h", WaitForBlockers: true, Do: &trigger.CardAction{Move: "done"}}
		require.NoError(t, store.Subscriptions().Save(t.Context(), &trigger.Subscription{TenantID: tenantID, ID: "s", Revision: 1, SubscriptionSpec: spec}))
	}
	addTenants(t, store, "idle", 60, 0, trigger.Effect{})
	addTimer("idle0")
	asked := waitRecorder{store, make(map[trigger.Reason]bool)}
	_, err := health(t.Context(), asked, "idle0")
	require.NoError(t, err)
	delete(asked.reasons, trigger.ReasonOrder)   // the first row of the line reveals the tenant
	delete(asked.reasons, trigger.ReasonBlocked) // docs/ops/monitoring.md states this limit
	require.NotEmpty(t, asked.reasons)

	var want []string
	for reason := range asked.reasons {
		addTenants(t, store, string(reason), 1, 1, trigger.Effect{State: trigger.StateWaiting, Reason: reason})
		addTimer(string(reason) + "0")
		want = append(want, fmt.Sprintf("%s0 %[1]s", reason))
	}
	_, troubles := fleetStatus(t, store)
	require.ElementsMatch(t, want, troubles)
}
