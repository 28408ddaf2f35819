package storetest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *suite) TestEffectsHeld(t *testing.T) {
	ctx := t.Context()
	now := b.store.Now()
	for i, state := range trigger.States() {
		row := inState(i+1, state, now)
		row.SubscriptionID = "s-" + string(state)
		b.materialize(t, row)
	}
	held := func(n int, sub string) {
		for _, tn := range []string{tenant, "other"} {
			row := inState(n, trigger.StateHeld, now)
			row.TenantID, row.SubscriptionID, row.ID = tn, sub, fmt.Sprintf("%s/%012d|%s", tn, n, sub)
			_, err := b.store.EffectMaterialize(ctx, tn, []trigger.Effect{row})
			require.NoError(t, err)
		}
	}
	held(20, "s1")
	held(21, "s1")
	held(22, "s2")
	future := inState(23, trigger.StateHeld, now) // of a later version's kind (R2)
	future.SubscriptionID, future.Kind = "s-future", "teleport"
	b.materialize(t, future)
	all := []trigger.SubscriptionKey{
		{TenantID: tenant, SubscriptionID: "s-held"},
		{TenantID: tenant, SubscriptionID: "s1"},
		{TenantID: tenant, SubscriptionID: "s2"},
		{TenantID: "other", SubscriptionID: "s1"},
		{TenantID: "other", SubscriptionID: "s2"},
	}
	found, err := b.store.EffectsHeld(ctx)
	require.NoError(t, err)
	require.ElementsMatch(t, all, found)
}

// A row that was written since it was read is another, and stays as it is.
func (b *suite) TestEffectUpdateMany_OnlyRowsAsTheyWereRead(t *testing.T) {
	ctx, now := t.Context(), b.store.Now()
	announced := func(e *trigger.Effect) { e.AnnounceAt = now }
	rows := []trigger.Effect{
		b.in(t, 1, trigger.StateFailed, announced), b.in(t, 2, trigger.StateFailed, announced), b.in(t, 3, trigger.StateFailed),
		b.in(t, 4, trigger.StateHeld), b.in(t, 5, trigger.StateHeld), // which were never claimed
	}
	step := trigger.SetField("announce_at", now.Add(time.Hour), trigger.StateFailed, trigger.StateHeld)
	for name, spoil := range map[string]func(*trigger.Effect){
		"claim id": func(e *trigger.Effect) { e.ClaimID += "x" },
		"state": func(e *trigger.Effect) { // to the other that the step allows
			e.State = map[trigger.State]trigger.State{trigger.StateFailed: trigger.StateHeld, trigger.StateHeld: trigger.StateFailed}[e.State]
		},
		"updated_at":  func(e *trigger.Effect) { e.UpdatedAt = e.UpdatedAt.Add(time.Millisecond) },
		"announce_at": func(e *trigger.Effect) { e.AnnounceAt = now.Add(time.Millisecond) },
		"tenant":      func(e *trigger.Effect) { e.TenantID = "other" },
		"id":          func(e *trigger.Effect) { e.ID += "x" },
	} {
		stale := slices.Clone(rows)
		for i := range stale {
			spoil(&stale[i])
		}
		n, err := b.store.EffectUpdateMany(ctx, stale, step)
		require.NoError(t, err)
		require.Zero(t, n, name)
	}
	n, err := b.store.EffectUpdateMany(ctx, rows, trigger.SetField("rank", 7, trigger.StatePending))
	require.NoError(t, err)
	require.Zero(t, n, "a step from another state")
	for i := range rows {
		require.Equal(t, &rows[i], b.row(t, rows[i].ID))
	}
	n, err = b.store.EffectUpdateMany(ctx, rows, step)
	require.NoError(t, err)
	require.Equal(t, len(rows), n)
	n, err = b.store.EffectUpdateMany(ctx, rows, step)
	require.NoError(t, err)
	require.Zero(t, n, "they have changed since")
	for i := range rows {
		rows[i].AnnounceAt = now.Add(time.Hour)
		require.Equal(t, &rows[i], b.row(t, rows[i].ID), "and nothing else of them")
	}
}

// Only rows that wait for the end of a pause are released, all others stay as they
// are, in whatever state.
func (b *suite) TestHeld_OnlyAPausesRowsAreReleased(t *testing.T) {
	ctx := t.Context()
	var ids []string
	want := make(map[string]trigger.State)
	add := func(row trigger.Effect, to trigger.State) {
		ids, want[row.ID] = append(ids, row.ID), to
	}
	for i, state := range trigger.States() {
		if state != trigger.StateHeld {
			add(b.in(t, i+1, state), state)
		}
	}
	add(b.in(t, 10, trigger.StateHeld, func(e *trigger.Effect) { e.Kind = "teleport" }), trigger.StateHeld) // of a later version (R2)
	for i, reason := range []trigger.Reason{trigger.ReasonPaused, trigger.ReasonStorm, trigger.ReasonDisabled, trigger.ReasonDeleted, trigger.ReasonChanged} {
		to := map[bool]trigger.State{true: trigger.StatePending, false: trigger.StateHeld}[slices.Contains(trigger.PauseReasons(), reason)]
		add(b.in(t, 20+i, trigger.StateHeld, func(e *trigger.Effect) { e.Reason, e.Attempts = reason, 3 }), to)
	}
	list := func(limit int) []trigger.Effect {
		rows, err := b.store.EffectList(ctx, trigger.EffectQuery{
			TenantID: tenant, EffectFilter: trigger.EffectFilter{SubscriptionID: "s1"}, HeldForPause: true, Limit: limit,
		})
		require.NoError(t, err)
		return rows
	}
	require.Len(t, list(1), 1)
	held := list(10)
	require.Len(t, held, 2)
	at := b.store.Now()
	n, err := b.store.EffectUpdateMany(ctx, held, trigger.ReleaseStep(trigger.StatePending, true, at))
	require.NoError(t, err)
	require.Equal(t, 2, n)
	for id, state := range want {
		require.Equal(t, state, b.row(t, id).State, id)
	}
	row := b.row(t, ids[len(ids)-4])
	require.Empty(t, row.Reason)
	require.Equal(t, 1, row.Attempts, "whether it was ever tried is not forgotten (W8)")
	require.Equal(t, []time.Time{at, at}, []time.Time{row.NotBefore, row.UpdatedAt})

	late := b.in(t, 30, trigger.StateHeld)
	n, err = b.store.EffectUpdateMany(ctx, []trigger.Effect{late}, trigger.ReleaseStep(trigger.StateDiscarded, false, at))
	require.NoError(t, err)
	require.Equal(t, 1, n)
	require.Equal(t, []any{trigger.StateDiscarded, at, trigger.ReasonPaused}, []any{b.row(t, late.ID).State, b.row(t, late.ID).DoneAt, b.row(t, late.ID).Reason})
}
