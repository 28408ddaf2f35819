package storetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// seedFleet gives each tenant two copies of its row, and returns the store's index.
func (b *suite) seedFleet(t *testing.T, rows map[string]trigger.Effect) trigger.FleetIndex {
	t.Helper()
	for id, row := range rows {
		row.TenantID = id
		row.Kind = trigger.KindLaunch
		for seq := range int64(2) {
			row.ID = trigger.EffectID(trigger.EventID(id, seq+1), "s")
			_, err := b.store.EffectMaterialize(t.Context(), id, []trigger.Effect{row})
			require.NoError(t, err)
		}
	}
	return b.store
}

func (b *suite) TestW30_TenantsSurvey(t *testing.T) {
	index := b.seedFleet(t, map[string]trigger.Effect{
		"running":     {State: trigger.StateRunning},
		"unconfirmed": {State: trigger.StateReconcile},
		"failed":      {State: trigger.StateFailed},
		"made-good":   {State: trigger.StateFailed, MadeGoodBy: "later"},
		"blocked":     {State: trigger.StateWaiting, Reason: trigger.ReasonBlocked},
		"unwarned":    {State: trigger.StateWaiting, Reason: trigger.ReasonUnwarned},
		"answered":    {State: trigger.StateWaiting, Reason: trigger.ReasonAnswered},
		"unconnected": {State: trigger.StateWaiting, Reason: trigger.ReasonUnconnected},
		"held":        {State: trigger.StateHeld},
		"discarded":   {State: trigger.StateDiscarded},
	})
	now := b.store.Now()
	for _, s := range []trigger.Subscription{
		{TenantID: "failing", Failing: "no such key"},
		{TenantID: "storm", Paused: true, PausedBy: trigger.StormGuard},
		{TenantID: "paused", Paused: true, PausedBy: "mona"},
	} {
		s.ID = "s"
		s.Revision = 1
		require.NoError(t, b.store.Subscriptions().Save(t.Context(), &s))
	}
	for _, state := range []trigger.HookState{
		{TenantID: "failed-poll", Follow: &trigger.HookFollow{NextAt: now, Problem: "status 401"}},
		{TenantID: "overdue", Follow: &trigger.HookFollow{NextAt: now.Add(-time.Hour)}},
		{TenantID: "polled", Follow: &trigger.HookFollow{NextAt: now}},
		{TenantID: "refused", Deliveries: []trigger.HookDelivery{{Status: trigger.DeliveryRefused}}},
	} {
		state.ID = "h/state"
		state.Revision = 1
		state.At = now
		require.NoError(t, b.store.HookStates().Save(t.Context(), &state))
	}
	got, err := index.TenantsSurvey(t.Context(), trigger.SuspectQuery{Since: now.Add(-time.Minute), OverdueBefore: now.Add(-time.Minute)})
	require.NoError(t, err)
	require.Equal(t, trigger.Survey{
		Failed: map[string]int{"failed": 2}, Unconfirmed: []string{"unconfirmed"}, Triggers: []string{"failing", "storm"},
		Connections: []string{"failed-poll"}, Unclear: []string{"overdue", "refused", "running", "unwarned"},
		Held: []string{"answered", "held", "unconnected"},
	}, got)
}

func (b *suite) TestEffectsOfFleet(t *testing.T) {
	index := b.seedFleet(t, map[string]trigger.Effect{
		"a":   {State: trigger.StateFailed, Rendered: "a body"},
		"a-b": {State: trigger.StateFailed, Reason: trigger.ReasonExhausted}, // its ids sort before those of a
		"b":   {State: trigger.StateHeld},
		"c":   {State: trigger.StateFailed},
	})
	list := func(filter trigger.EffectFilter, after string) (found []string) {
		rows, err := index.EffectsOfFleet(t.Context(), filter, after, 3)
		require.NoError(t, err)
		for i := range rows {
			require.Empty(t, rows[i].Rendered)
			found = append(found, rows[i].TenantID+" "+trigger.ShortID(rows[i].ID))
		}
		return found
	}
	failed := trigger.EffectFilter{State: trigger.StateFailed}
	require.Equal(t, []string{"a 1/s", "a 2/s", "a-b 1/s"}, list(failed, ""))
	require.Equal(t, []string{"a-b 1/s", "a-b 2/s", "c 1/s"}, list(failed, "a"))
	require.Empty(t, list(failed, "c"))
	require.Equal(t, []string{"b 1/s", "b 2/s"}, list(trigger.EffectFilter{State: trigger.StateHeld}, ""))
	failed.Reason = trigger.ReasonExhausted
	require.Equal(t, []string{"a-b 1/s", "a-b 2/s"}, list(failed, ""))
}
