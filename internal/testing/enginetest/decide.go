package enginetest

import (
	"bytes"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest/intercept"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func (f *Faults) Bulks() trigger.Table[trigger.Bulk] {
	return intercept.Table(f.Store.Bulks(), f.table("Bulk"))
}

// DeadLetters returns the operator's actions on the bundle's store.
func (b *Bundle) DeadLetters() *ops.DeadLetters {
	return &ops.DeadLetters{
		Outbox: b.Faults, Lanes: b.Faults, Store: b.Faults, Clock: b.Faults, Logger: zerolog.Nop(),
		Board: b.Board, BulkRate: 1_000_000,
	}
}

// ConfigureRows stores the trigger and the bot of RowIn's rows. Without them, a retry holds its row.
func (b *Bundle) ConfigureRows(t *testing.T) {
	t.Helper()
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug")
}

// RowIn creates a row in a state, with the fields that such a row has.
func (b *Bundle) RowIn(t *testing.T, n int, state trigger.State, with ...func(*trigger.Effect)) trigger.Effect {
	t.Helper()
	now := b.Real.Now().Add(-time.Second)
	row := Effect(n, Lane, now)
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
	b.Materialize(t, row)
	return *b.Row(t, row.ID)
}

// Decision returns a complete decision about the row.
func Decision(row trigger.Effect, action trigger.Action, by string) trigger.Decision {
	d := trigger.Decision{TenantID: row.TenantID, EffectID: row.ID, Action: action, By: by}
	if action == trigger.ActionForce {
		d.StartedAt = row.DeliveryStartedAt
		if d.StartedAt.IsZero() {
			d.StartedAt = row.UpdatedAt
		}
	}
	return d
}

// Decide applies an operator's action to a row, and returns the stored result.
func (b *Bundle) Decide(t *testing.T, row trigger.Effect, action trigger.Action) trigger.Effect {
	t.Helper()
	got, err := b.DeadLetters().Decide(t.Context(), Decision(row, action, "cli:mona"))
	require.NoError(t, err)
	require.Equal(t, got, b.Row(t, row.ID), "what is returned is what is there")
	return *got
}

func (b *Bundle) TestDecide_CrashBetweenRowAndLane(t *testing.T) {
	b.ConfigureRows(t)
	row := b.RowIn(t, 1, trigger.StateFailed)
	b.SetCut(failMark(t))
	var log bytes.Buffer
	dead := b.DeadLetters()
	dead.Logger = zerolog.New(&log)
	got, err := dead.Decide(t.Context(), Decision(row, trigger.ActionReplay, "cli:mona"))
	require.NoError(t, err, "the row is replayed")
	require.Equal(t, trigger.StatePending, got.State)
	require.Contains(t, log.String(), `"level":"warn"`)
	require.Empty(t, b.DueLanes(t))
	require.Equal(t, []string{Tenant + " " + Lane}, b.LateLanes(t), "the sweep finds it")

	// A resume likewise.
	b.Edit(t, "s1", func(s *trigger.Subscription) { s.Paused = true })
	b.RowIn(t, 2, trigger.StateHeld, func(e *trigger.Effect) { e.Lane = "bot:held" })
	b.SetCut(failMark(t))
	_, n, err := b.DeadLetters().SubscriptionResume(t.Context(), Tenant, "s1", "cli:mona")
	require.NoError(t, err)
	require.Equal(t, 1, n)
	require.Empty(t, b.DueLanes(t))
	require.ElementsMatch(t, []string{Tenant + " " + Lane, Tenant + " bot:held"}, b.LateLanes(t))
}

// DueLanes returns the lanes that are due now.
func (b *Bundle) DueLanes(t *testing.T) (names []string) {
	t.Helper()
	lanes, err := b.Real.LanesDue(t.Context(), b.Real.Now(), 100)
	require.NoError(t, err)
	for _, l := range lanes {
		names = append(names, l.TenantID+" "+l.Lane)
	}
	return names
}

// LateLanes returns the lanes that the rows say are due, and that are not.
func (b *Bundle) LateLanes(t *testing.T) (names []string) {
	t.Helper()
	marks, err := b.Real.LanesLate(t.Context())
	require.NoError(t, err)
	for _, m := range marks {
		names = append(names, m.TenantID+" "+m.Lane)
	}
	return names
}
