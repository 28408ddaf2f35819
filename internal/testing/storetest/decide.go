package storetest

import (
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// in makes a row in a state, with what such a row has.
func (b *suite) in(t *testing.T, n int, state trigger.State, with ...func(*trigger.Effect)) trigger.Effect {
	t.Helper()
	now := b.store.Now().Add(-time.Second)
	row := effect(n, lane, now)
	row.State, row.Rendered = state, `{"n":1}`
	switch state {
	case trigger.StateClaimed:
		row.Attempts, row.ClaimID, row.Worker, row.NotBefore = 1, uuid.NewString(), "w1", now.Add(time.Hour)
	case trigger.StateDone:
		row.Attempts, row.ClaimID, row.Outcome, row.RunID, row.DoneAt = 1, uuid.NewString(), trigger.OutcomeLaunched, "run-1", now
	case trigger.StateFailed:
		row.Attempts, row.ClaimID, row.Reason = 5, uuid.NewString(), trigger.ReasonExhausted
	case trigger.StateHeld:
		row.Reason = trigger.ReasonPaused
	case trigger.StateReconcile:
		row.Attempts, row.ClaimID, row.DeliveryStartedAt = 1, uuid.NewString(), now.Add(-time.Minute)
	}
	for _, f := range with {
		f(&row)
	}
	b.materialize(t, row)
	return *b.row(t, row.ID)
}

func requireConflict(t *testing.T, err error) {
	t.Helper()
	require.ErrorIs(t, err, tracker.ErrConflict)
}

// inState makes a row that is in the state from the start.
func inState(n int, state trigger.State, at time.Time) trigger.Effect {
	row := effect(n, lane, at)
	row.State, row.ClaimID, row.Attempts = state, uuid.NewString(), 1
	switch state {
	case trigger.StateDone:
		row.Outcome, row.DoneAt = trigger.OutcomeLaunched, at
	case trigger.StateFailed:
		row.Reason = trigger.ReasonExhausted
	case trigger.StateHeld:
		row.Reason = trigger.ReasonPaused
	case trigger.StateReconcile:
		row.DeliveryStartedAt = startedAt
	}
	return row
}

func (b *suite) TestDecide_ChangesOnlyARowAsItWasSeen(t *testing.T) {
	ctx := t.Context()
	b.materialize(t, inState(1, trigger.StateFailed, b.store.Now().Add(-time.Hour)))
	seen := b.row(t, effect(1, lane, startedAt).ID)
	d := b.decision(seen, trigger.ActionReplay)
	for _, at := range []time.Duration{time.Millisecond, -time.Millisecond} {
		d.SeenAt = seen.UpdatedAt.Add(at)
		_, err := trigger.Decide(ctx, b.store, d)
		requireConflict(t, err)
	}
	require.Equal(t, seen, b.row(t, seen.ID))
	d.SeenAt = seen.UpdatedAt
	got, err := trigger.Decide(ctx, b.store, d)
	require.NoError(t, err)
	want := *seen
	want.State, want.NotBefore, want.UpdatedAt, want.Attempts, want.Reason = trigger.StatePending, d.At, d.At, 0, ""
	want.History = []trigger.HistoryEntry{{
		ID: d.ID, Action: trigger.ActionReplay, By: "mona", Note: "looked", At: d.At,
		From: trigger.StateFailed, Reason: trigger.ReasonExhausted, Attempts: 1,
	}}
	require.Equal(t, &want, got)
	require.Equal(t, &want, b.row(t, seen.ID))
	_, err = trigger.Decide(ctx, b.store, d)
	require.NoError(t, err, "sent again it decides nothing more")
	require.Equal(t, &want, b.row(t, seen.ID))
}

func (b *suite) TestDecide_OneOfSeveralAtOnce(t *testing.T) {
	ctx := t.Context()
	b.materialize(t, inState(1, trigger.StateReconcile, b.store.Now()))
	row := b.row(t, effect(1, lane, startedAt).ID)
	errs := make(chan error, 4)
	for i := range cap(errs) {
		d := b.decision(row, trigger.ActionConfirm)
		if i%2 == 1 {
			d.Action = trigger.ActionDiscard
		}
		go func() {
			_, err := trigger.Decide(ctx, b.store, d)
			errs <- err
		}()
	}
	won := 0
	for range cap(errs) {
		if err := <-errs; err == nil {
			won++
		} else {
			requireConflict(t, err)
		}
	}
	require.Equal(t, 1, won)
	require.Len(t, b.row(t, row.ID).History, 1)
}

func (b *suite) TestDecide_TenantsAndAbsentRows(t *testing.T) {
	ctx := t.Context()
	b.materialize(t, inState(1, trigger.StateFailed, b.store.Now()))
	row := b.row(t, effect(1, lane, startedAt).ID)
	foreign, absent, unknown := b.decision(row, trigger.ActionReplay), b.decision(row, trigger.ActionReplay), b.decision(row, "teleport")
	foreign.TenantID, absent.EffectID = "other", row.ID+"x"
	for _, d := range []trigger.Decision{foreign, absent} {
		_, err := trigger.Decide(ctx, b.store, d)
		require.ErrorIs(t, err, tracker.ErrNotFound)
	}
	_, err := trigger.Decide(ctx, b.store, unknown)
	require.ErrorAs(t, err, new(*tracker.FieldError))
	require.Equal(t, row, b.row(t, row.ID))
}
