package storetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A store that returned more than the listed fields would hide a missing one from the tests of its callers.
func (b *suite) TestEffectList_ReturnsOnlyTheListedFields(t *testing.T) {
	now := b.store.Now()
	row := effect(1, lane, now)
	row.Key, row.CardID, row.ClaimID, row.Attempts = "acme/key|s1", "c1", "claim", 2
	row.Slot = trigger.SlotID(tenant, row.BotID, 1)
	row.Plan = &trigger.LaunchPlan{BotID: "bot1", Body: "body", Promote: &trigger.Promotion{Args: map[string]string{"a": "1", "b": "2"}}}
	row.Run = &trigger.Run{State: trigger.RunSucceeded, Text: "done", StartedAt: now}
	row.Errors = []trigger.AttemptError{{At: now, Attempt: 1, Message: "first"}, {At: now, Attempt: 2, Message: "second"}}
	row.Event = trigger.Event{TenantID: tenant, Seq: 1, LoggedAt: now, BoardEvent: tracker.BoardEvent{
		Kind: tracker.KindMoved, Actor: human, Before: &tracker.Snapshot{Title: "old"}, After: &tracker.Snapshot{Title: "new", Labels: []string{"bug"}},
	}}
	b.materialize(t, row)
	row = *b.row(t, row.ID)

	for _, c := range []struct {
		fields []string
		want   trigger.Effect
	}{
		{[]string{"id"}, trigger.Effect{}},
		{[]string{"tenant_id", "key"}, trigger.Effect{}},
		{[]string{"no_such_field", "run_id", "left.to", "state.inner"}, trigger.Effect{}},
		{[]string{"state", "attempts", "state"}, trigger.Effect{State: row.State, Attempts: 2}},
		{[]string{"claim_id", "updated_at"}, trigger.Effect{ClaimID: "claim", UpdatedAt: now}},
		{[]string{"run"}, trigger.Effect{Run: row.Run}},
		{[]string{"run.text", "run.started_at"}, trigger.Effect{Run: &trigger.Run{Text: "done", StartedAt: now}}},
		{[]string{"run.url"}, trigger.Effect{Run: &trigger.Run{}}},
		{[]string{"run.text", "run"}, trigger.Effect{Run: row.Run}},
		{[]string{"run", "run.text"}, trigger.Effect{Run: row.Run}},
		{[]string{"errors.message"}, trigger.Effect{Errors: []trigger.AttemptError{{Message: "first"}, {Message: "second"}}}},
		{[]string{"plan.promote.args.b"}, trigger.Effect{Plan: &trigger.LaunchPlan{Promote: &trigger.Promotion{Args: map[string]string{"b": "2"}}}}},
		{[]string{"event"}, trigger.Effect{Event: row.Event}},
		{[]string{"event.logged_at", "event.actor.id", "event.after.labels"}, trigger.Effect{Event: trigger.Event{LoggedAt: now, BoardEvent: tracker.BoardEvent{
			Actor: tracker.Actor{ID: human.ID}, After: &tracker.Snapshot{Labels: []string{"bug"}},
		}}}},
	} {
		c.want.ID, c.want.TenantID, c.want.Key = row.ID, tenant, row.Key
		// The fields that select a row are not returned either.
		for _, q := range []trigger.EffectQuery{
			{Limit: 1},
			{IDs: []string{row.ID}},
			{CardIDs: []string{"c1"}, Limit: 1},
			{SlotsOf: row.BotID},
			{EffectFilter: trigger.EffectFilter{State: row.State, BotID: row.BotID, UpdatedFrom: now}, Limit: 1},
		} {
			q.TenantID, q.Fields = tenant, c.fields
			rows, err := b.store.EffectList(t.Context(), q)
			require.NoError(t, err, c.fields)
			require.Equal(t, []trigger.Effect{c.want}, rows, c.fields)
		}
	}
	rows, err := b.store.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenant, Limit: 1, Fields: []string{}})
	require.NoError(t, err)
	require.Equal(t, b.rows(t), rows, "an empty list is no list")
}

// A row without its tenant or id would never match, and look like one that has changed.
func (b *suite) TestEffectUpdateMany_RejectsARowThatItCannotFind(t *testing.T) {
	now := b.store.Now()
	b.materialize(t, effect(1, lane, now), effect(2, lane, now))
	stored := b.rows(t)
	step := trigger.SetField("not_before", now.Add(time.Hour), trigger.StatePending)
	for want, spoil := range map[string]func(*trigger.Effect){
		"no tenant_id": func(e *trigger.Effect) { e.TenantID = "" },
		"no id":        func(e *trigger.Effect) { e.ID = "" },
	} {
		rows := b.rows(t)
		spoil(&rows[1])
		n, err := b.store.EffectUpdateMany(t.Context(), rows, step)
		require.ErrorContains(t, err, want)
		require.Zero(t, n)
		require.Equal(t, stored, b.rows(t), "no row is written")
	}

	rows, err := b.store.EffectList(t.Context(), trigger.EffectQuery{TenantID: tenant, Limit: 2, Fields: []string{"state", "claim_id", "updated_at", "announce_at"}})
	require.NoError(t, err)
	n, err := b.store.EffectUpdateMany(t.Context(), rows, step)
	require.NoError(t, err)
	require.Equal(t, 2, n, "the compared fields are enough")
}

// The start of a request changes none of the compared fields.
func (b *suite) TestEffectUpdateMany_ChecksUnsentOnTheStoredRow(t *testing.T) {
	b.materialize(t, effect(1, lane, b.store.Now()))
	row := b.claimOne(t, lane, time.Minute)
	require.NoError(t, b.store.EffectUpdate(t.Context(), row.Fence(), trigger.StartStep(b.store.Now(), "sent")))
	step := trigger.SetField("rank", 7, trigger.StateClaimed)
	step.Unsent = true
	n, err := b.store.EffectUpdateMany(t.Context(), []trigger.Effect{row}, step)
	require.NoError(t, err)
	require.Zero(t, n)
}
