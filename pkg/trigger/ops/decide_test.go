package ops_test

import (
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestDecide_EachActionFromEachState(t *testing.T) {
	b := enginetest.Embedded(t)
	b.ConfigureRows(t)
	ctx := t.Context()
	to := map[trigger.Action]map[trigger.State]trigger.State{
		trigger.ActionReplay:  {"failed": "pending"},
		trigger.ActionRerun:   {"done": "pending", "failed": "pending"},
		trigger.ActionConfirm: {"reconcile": "done"},
		trigger.ActionForce:   {"reconcile": "pending"},
		trigger.ActionRelease: {"held": "pending", "waiting": "pending"},
		trigger.ActionDiscard: {
			"pending": "discarded", "running": "discarded", "failed": "discarded", "reconcile": "discarded", "held": "discarded", "waiting": "discarded",
		},
	}
	n := 0
	for _, state := range trigger.States() {
		for _, action := range trigger.Actions() {
			n++
			row := b.RowIn(t, n, state)
			got, err := b.DeadLetters().Decide(ctx, enginetest.Decision(row, action, "cli:mona"))
			after := b.Row(t, row.ID)
			want, ok := to[action][state]
			if !ok {
				require.ErrorIs(t, err, tracker.ErrConflict, "%s from %s", action, state)
				require.ErrorContains(t, err, string(state))
				require.Equal(t, &row, after, "%s from %s", action, state)
				continue
			}
			require.NoError(t, err, "%s from %s", action, state)
			require.Equal(t, got, after, "%s from %s", action, state)
			require.Equal(t, want, after.State, "%s from %s", action, state)
			require.Len(t, after.History, 1)
			require.Equal(t, want == trigger.StateDone || want == trigger.StateDiscarded, !after.DoneAt.IsZero())
			require.True(t, after.DeliveryStartedAt.IsZero() || want == trigger.StateDiscarded, "a person's word ends the doubt")
			if want == trigger.StatePending {
				require.Zero(t, after.Attempts)
				require.Empty(t, after.Reason)
				require.Empty(t, after.Outcome)
			}
			if state == trigger.StateReconcile {
				require.NotEqual(t, row.ClaimID, after.ClaimID, "a late answer to what was decided over is refused (W2)")
				require.False(t, b.Settle(t, b.Done(row)))
			} else {
				require.Equal(t, row.ClaimID, after.ClaimID, "a settle sent again is recognized (W2)")
			}
		}
	}
	// A kind of a newer version is left alone (R2).
	row := b.RowIn(t, n+1, trigger.StateFailed, func(e *trigger.Effect) { e.Kind = "teleport" })
	_, err := b.DeadLetters().Decide(ctx, enginetest.Decision(row, trigger.ActionReplay, "cli:mona"))
	require.ErrorIs(t, err, tracker.ErrConflict)
	require.Equal(t, &row, b.Row(t, row.ID))
	// Nor is a launch that was cut to end a loop run again.
	row = b.RowIn(t, n+2, trigger.StateDone, func(e *trigger.Effect) { e.Outcome = trigger.OutcomeLoopCut })
	_, err = b.DeadLetters().Decide(ctx, enginetest.Decision(row, trigger.ActionRerun, "cli:mona"))
	require.ErrorIs(t, err, tracker.ErrConflict)
	require.Equal(t, &row, b.Row(t, row.ID))
}

func TestDecide_OfTwoAdminsAtOnceOneWins(t *testing.T) {
	b := enginetest.Embedded(t)
	for n := range 10 {
		row := b.RowIn(t, n+1, trigger.StateReconcile)
		// Nobody writes before all have begun.
		var wg, begun sync.WaitGroup
		begun.Add(4)
		var won atomic.Int32
		for i := range 4 {
			wg.Go(func() {
				begun.Done()
				begun.Wait()
				action := trigger.ActionConfirm
				if i%2 == 1 {
					action = trigger.ActionDiscard
				}
				switch _, err := b.DeadLetters().Decide(t.Context(), enginetest.Decision(row, action, fmt.Sprintf("cli:%d", i))); {
				case err == nil:
					won.Add(1)
				case !strings.Contains(err.Error(), tracker.ErrConflict.Error()):
					t.Errorf("%v", err)
				}
			})
		}
		wg.Wait()
		require.EqualValues(t, 1, won.Load())
		require.Len(t, b.Row(t, row.ID).History, 1)
	}
}

func TestDecide_SentAgainDecidesOnce(t *testing.T) {
	b := enginetest.Embedded(t)
	b.ConfigureRows(t)
	ctx := t.Context()
	row := b.RowIn(t, 1, trigger.StateFailed)
	d := enginetest.Decision(row, trigger.ActionReplay, "cli:mona")
	d.ID = "once"
	// The answer of the write is lost: the row says that it was applied.
	lost := false
	b.SetCut(func(point string) error {
		if point != "EffectUpdateMany decide:after" || lost {
			return nil
		}
		lost = true
		return enginetest.ErrCut
	})
	first, err := b.DeadLetters().Decide(ctx, d)
	require.NoError(t, err)
	require.True(t, lost)
	require.Equal(t, trigger.StatePending, first.State)
	require.Len(t, first.History, 1)
	require.Equal(t, first, b.Row(t, row.ID))
	got, err := b.DeadLetters().Decide(ctx, d)
	require.NoError(t, err)
	require.Equal(t, first, got)
	require.Equal(t, first, b.Row(t, row.ID))
	// It failed again meanwhile: still the same decision.
	claimed := b.ClaimOne(t, enginetest.Lane, time.Minute)
	require.True(t, b.Settle(t, trigger.Settle{Fence: claimed.Fence(), At: b.Real.Now(), To: trigger.StateFailed, Reason: trigger.ReasonPermanent}))
	got, err = b.DeadLetters().Decide(ctx, d)
	require.NoError(t, err)
	require.Equal(t, trigger.StateFailed, got.State)
	require.Len(t, got.History, 1)
	// Another one is another.
	d.ID = ""
	got, err = b.DeadLetters().Decide(ctx, d)
	require.NoError(t, err)
	require.Equal(t, trigger.StatePending, got.State)
	require.Len(t, got.History, 2)
}

func TestDecide_RefusedAtTheDoor(t *testing.T) {
	b := enginetest.Embedded(t)
	ctx := t.Context()
	row := b.RowIn(t, 1, trigger.StateReconcile)
	good := enginetest.Decision(row, trigger.ActionConfirm, "cli:mona")
	for field, spoil := range map[string]func(*trigger.Decision){
		"by":                  func(d *trigger.Decision) { d.By = "" },
		"note":                func(d *trigger.Decision) { d.Note = strings.Repeat("n", ops.NoteMaxBytes+1) },
		"action":              func(d *trigger.Decision) { d.Action = "bless" },
		"effect":              func(d *trigger.Decision) { d.EffectID = "" },
		"run_id":              func(d *trigger.Decision) { d.RunID = "a\x00b" },
		"delivery_started_at": func(d *trigger.Decision) { d.Action = trigger.ActionForce },
	} {
		d := good
		spoil(&d)
		_, err := b.DeadLetters().Decide(ctx, d)
		var fe *tracker.FieldError
		require.ErrorAs(t, err, &fe, field)
		require.Equal(t, field, fe.Field)
	}
	for _, note := range []string{"two\nlines", "\x1b[2J", "bad \xff"} {
		d := good
		d.Note = note
		_, err := b.DeadLetters().Decide(ctx, d)
		var fe *tracker.FieldError
		require.ErrorAs(t, err, &fe)
		require.Equal(t, "note", fe.Field)
	}
	d := good
	d.Action, d.RunID, d.StartedAt = trigger.ActionForce, "r", row.DeliveryStartedAt
	_, err := b.DeadLetters().Decide(ctx, d)
	require.ErrorContains(t, err, "run_id")
	for name, spoil := range map[string]func(*trigger.Decision){
		"no such row":        func(d *trigger.Decision) { d.EffectID += "x" },
		"another tenant's":   func(d *trigger.Decision) { d.TenantID = "other" },
		"an event's, not it": func(d *trigger.Decision) { d.EffectID = trigger.EventID(enginetest.Tenant, 1) },
	} {
		d := good
		spoil(&d)
		_, err := b.DeadLetters().Decide(ctx, d)
		require.ErrorIs(t, err, tracker.ErrNotFound, name)
	}
	require.Equal(t, &row, b.Row(t, row.ID))
}

func TestDecide_ARowThatWasWrittenSinceIsLeft(t *testing.T) {
	b := enginetest.Embedded(t)
	b.ConfigureRows(t)
	row := b.RowIn(t, 1, trigger.StateFailed)
	seen := row.UpdatedAt
	b.Decide(t, row, trigger.ActionReplay)
	claimed := b.ClaimOne(t, enginetest.Lane, time.Minute)
	require.True(t, b.Settle(t, trigger.Settle{Fence: claimed.Fence(), At: b.Real.Now(), To: trigger.StateFailed, Reason: trigger.ReasonPermanent}))
	before := b.Row(t, row.ID)
	d := enginetest.Decision(row, trigger.ActionDiscard, "cli:mona")
	d.SeenAt = seen
	_, err := b.DeadLetters().Decide(t.Context(), d)
	require.ErrorIs(t, err, tracker.ErrConflict)
	require.Equal(t, before, b.Row(t, row.ID))
	d.SeenAt = before.UpdatedAt
	_, err = b.DeadLetters().Decide(t.Context(), d)
	require.NoError(t, err)
}

func TestDecide_HistoryTellsWhoDidWhat(t *testing.T) {
	b := enginetest.Embedded(t)
	b.ConfigureRows(t)
	ctx := t.Context()
	row := b.RowIn(t, 1, trigger.StateReconcile)
	d := enginetest.Decision(row, trigger.ActionConfirm, "token:ops")
	d.RunID, d.Note = "run-7", "the bot's log has it"
	got, err := b.DeadLetters().Decide(ctx, d)
	require.NoError(t, err)
	require.Equal(t, trigger.OutcomeLaunched, got.Outcome)
	require.Equal(t, "run-7", got.RunID)
	got, err = b.DeadLetters().Decide(ctx, enginetest.Decision(row, trigger.ActionRerun, "cli:mona"))
	require.NoError(t, err)
	require.Len(t, got.History, 2)
	first, second := got.History[0], got.History[1]
	require.NotEmpty(t, first.ID)
	require.NotEqual(t, first.ID, second.ID)
	require.WithinDuration(t, b.Real.Now(), first.At, time.Minute)
	first.ID, first.At, second.ID, second.At = "", time.Time{}, "", time.Time{}
	require.Equal(t, trigger.HistoryEntry{
		Action: trigger.ActionConfirm, By: "token:ops", Note: "the bot's log has it", From: trigger.StateReconcile, Attempts: 1, StartedAt: row.DeliveryStartedAt,
	}, first)
	require.Equal(t, trigger.HistoryEntry{
		Action: trigger.ActionRerun, By: "cli:mona", From: trigger.StateDone, Outcome: trigger.OutcomeLaunched, RunID: "run-7", Attempts: 1,
	}, second)
	// The latest ones are kept.
	for range trigger.HistoryKept {
		claimed := b.ClaimOne(t, enginetest.Lane, time.Minute)
		require.True(t, b.Settle(t, b.Done(claimed)))
		_, err = b.DeadLetters().Decide(ctx, enginetest.Decision(row, trigger.ActionRerun, "cli:hubot"))
		require.NoError(t, err)
	}
	after := b.Row(t, row.ID)
	require.Len(t, after.History, trigger.HistoryKept)
	require.Equal(t, "cli:hubot", after.History[0].By)
	require.Equal(t, trigger.HistoryKept+1, after.Generation)
}

func TestDecide_MarksTheLane(t *testing.T) {
	b := enginetest.Embedded(t)
	b.ConfigureRows(t)
	for i, c := range []struct {
		state  trigger.State
		action trigger.Action
		marks  bool
	}{
		{trigger.StateFailed, trigger.ActionReplay, true},
		{trigger.StateDone, trigger.ActionRerun, true},
		{trigger.StateReconcile, trigger.ActionForce, true},
		{trigger.StateHeld, trigger.ActionRelease, true},
		{trigger.StateReconcile, trigger.ActionConfirm, false},
		{trigger.StateFailed, trigger.ActionDiscard, false},
	} {
		own := trigger.LaneBot(fmt.Sprintf("bot-%d", i))
		row := b.RowIn(t, i+1, c.state, func(e *trigger.Effect) { e.Lane = own })
		woken := 0
		dead := b.DeadLetters()
		dead.Wake = func() { woken++ }
		_, err := dead.Decide(t.Context(), enginetest.Decision(row, c.action, "cli:mona"))
		require.NoError(t, err)
		if c.marks {
			require.Contains(t, b.DueLanes(t), enginetest.Tenant+" "+own, c.action)
			require.Equal(t, 1, woken)
		} else {
			require.NotContains(t, b.DueLanes(t), enginetest.Tenant+" "+own, c.action)
			require.Zero(t, woken)
		}
	}
	require.Empty(t, b.LateLanes(t))
	// A poison event waits in a lane of its own.
	row := b.RowIn(t, 50, trigger.StateFailed, func(e *trigger.Effect) {
		e.Kind, e.Lane, e.Reason, e.ID = trigger.KindEvent, "", trigger.ReasonPoison, trigger.PoisonID(trigger.EventID(enginetest.Tenant, 50))
	})
	b.Decide(t, row, trigger.ActionReplay)
	require.Contains(t, b.DueLanes(t), enginetest.Tenant+" "+trigger.LaneEvents)
}
