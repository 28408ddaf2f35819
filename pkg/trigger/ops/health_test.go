package ops_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// health looks as a replica does.
func health(ctx context.Context, store trigger.Store, tenantID string) (*ops.HealthReport, error) {
	return (&ops.Health{Store: store, Served: true, Config: func(context.Context, string) ([]ops.Trouble, error) { return nil, nil }}).Check(ctx, tenantID)
}

func TestHealth(t *testing.T) {
	t.Parallel()
	store := boardmem.New()
	ctx, now := t.Context(), store.Now()
	look := func(tenantID string) []ops.Trouble {
		t.Helper()
		report, err := health(ctx, store, tenantID)
		require.NoError(t, err)
		require.False(t, report.MoreTenants)
		for i := range report.Troubles {
			require.NotNil(t, report.Troubles[i].Since)
			report.Troubles[i].Since = nil
			if k := report.Troubles[i].Kind; k == ops.TroubleFailed || k == ops.TroubleHeld {
				require.NotEmpty(t, report.Troubles[i].CauseID)
			}
			report.Troubles[i].CauseID = ""
			require.Equal(t, report.Troubles[i].Kind == ops.TroubleFailed, report.Troubles[i].SharedCauseID != "")
			report.Troubles[i].SharedCauseID = ""
			require.NotEmpty(t, report.Troubles[i].Severity)
			report.Troubles[i].Severity = ""
		}
		return report.Troubles
	}
	require.Empty(t, look(""))
	seq := int64(0)
	row := func(tenantID string, state trigger.State, age time.Duration, change func(*trigger.Effect)) string {
		t.Helper()
		seq++
		e := trigger.Effect{
			ID: trigger.EffectID(trigger.EventID(tenantID, seq), "ship~aaaaaa"), TenantID: tenantID, State: state, Lane: trigger.LaneBot("fixer~aaaaaa"), BotID: "fixer~aaaaaa",
			SubscriptionID: "ship~aaaaaa", EventSeq: seq, NotBefore: now.Add(-age), UpdatedAt: now.Add(-age),
		}
		e.Event.Card = "work-1"
		if change != nil {
			change(&e)
		}
		_, err := store.EffectMaterialize(ctx, tenantID, []trigger.Effect{e})
		require.NoError(t, err)
		_, err = store.HeadLift(ctx, tenantID)
		require.NoError(t, err)
		return e.ID
	}
	says := func(text string) func(*trigger.Effect) {
		return func(e *trigger.Effect) {
			e.Errors = []trigger.AttemptError{{At: e.UpdatedAt, Message: "old"}, {At: e.UpdatedAt, Message: text}}
		}
	}
	for _, state := range []trigger.State{trigger.StateDone, trigger.StateDiscarded, trigger.StateClaimed, trigger.StatePending} {
		row("acme", state, time.Second, nil)
	}
	require.Empty(t, look("acme"), "all of this is in progress, or over")

	row("acme", trigger.StateFailed, time.Hour, says("status 503"))
	last := row("acme", trigger.StateFailed, time.Minute, says("status 503"))
	other := row("acme", trigger.StateFailed, time.Minute, says("connection refused"))
	want := []ops.Trouble{
		{Kind: ops.TroubleFailed, Tenant: "acme", Bot: "fixer", Cause: "status 503", Count: 2, Effect: last, Card: "work-1"},
		{Kind: ops.TroubleFailed, Tenant: "acme", Bot: "fixer", Cause: "connection refused", Count: 1, Effect: other, Card: "work-1"},
	}
	require.Equal(t, want, look("acme"))
	require.Equal(t, want, look(""))
	require.Empty(t, look("other"))

	waits := row("late", trigger.StatePending, time.Hour, nil)
	require.NoError(t, store.LaneMarkMany(ctx, []trigger.LaneMark{{TenantID: "late", Lane: trigger.LaneBot("fixer~aaaaaa"), Due: now.Add(-time.Hour)}}))
	late := ops.Trouble{Kind: ops.TroubleWaiting, Tenant: "late", Bot: "fixer", Count: 1, Effect: waits, Card: "work-1"}
	require.Equal(t, append([]ops.Trouble{late}, want...), look(""), "a critical problem comes first")
	require.NoError(t, store.Pauses().Save(ctx, &trigger.Pause{TenantID: "late", By: "ops", Note: "maintenance", At: now, Revision: 1}))
	paused := ops.Trouble{Kind: ops.TroublePaused, Tenant: "late", Cause: "by ops: maintenance"}
	require.Equal(t, append(want, paused), look(""), "the pause says why it waits")
	require.Equal(t, want, look("acme"))

	held := row("storm", trigger.StateHeld, time.Hour, func(e *trigger.Effect) { e.Reason = trigger.ReasonStorm })
	spent := row("storm", trigger.StateHeld, time.Hour, func(e *trigger.Effect) { e.Reason = trigger.ReasonChanged })
	require.NoError(t, store.Subscriptions().Save(ctx, &trigger.Subscription{
		TenantID: "storm", ID: "ship~aaaaaa", Revision: 1, Paused: true, PausedBy: trigger.StormGuard, PausedWhy: "101 matches", UpdatedAt: now,
		Failing: "when: no such key", FailingSince: now,
	}))
	require.Equal(t, []ops.Trouble{
		{Kind: ops.TroubleSubscriptionFails, Tenant: "storm", Subscription: "ship", Cause: "when: no such key"},
		{Kind: ops.TroubleSubscriptionPaused, Tenant: "storm", Subscription: "ship", Cause: "by the storm guard: 101 matches", Count: 1, Effect: held, Card: "work-1"},
		{Kind: ops.TroubleHeld, Tenant: "storm", Subscription: "ship", Reason: trigger.ReasonChanged, Count: 1, Effect: spent, Card: "work-1"},
	}, look("storm"))

	_, err := store.SeqAllocate(ctx, "acme", 5, false)
	require.NoError(t, err)
	require.Equal(t, want, look("acme"), "the log is read within seconds")
}

type damagedHead struct{ trigger.Store }

func (s damagedHead) HeadGet(ctx context.Context, tenantID string) (*trigger.Head, error) {
	if tenantID == "a" {
		return nil, errors.New("can't be decoded")
	}
	return s.Store.HeadGet(ctx, tenantID)
}

func TestHealth_BesideADamagedTenant(t *testing.T) {
	t.Parallel()
	store := boardmem.New()
	for _, id := range []string{"a", "b"} {
		_, err := store.EffectMaterialize(t.Context(), id, []trigger.Effect{{
			ID: trigger.EffectID(trigger.EventID(id, 1), "s"), TenantID: id, State: trigger.StateFailed, EventSeq: 1, UpdatedAt: store.Now(),
		}})
		require.NoError(t, err)
	}
	report, err := health(t.Context(), damagedHead{store}, "")
	require.NoError(t, err)
	require.Len(t, report.Troubles, 2)
	require.Equal(t, "a", report.Troubles[0].Tenant)
	require.Contains(t, report.Troubles[0].Cause, "can't be decoded")
	require.Equal(t, "b", report.Troubles[1].Tenant)
	_, err = health(t.Context(), damagedHead{store}, "a")
	require.Error(t, err)
}
