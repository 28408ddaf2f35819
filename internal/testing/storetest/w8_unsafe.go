package storetest

import (
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// startedAt is when the deliveries of these tests start: no other time of a
// row.
var startedAt = time.Date(2026, 3, 1, 12, 0, 0, 42e6, time.UTC)

// unsafeRow claims a row of a bot that can't be sent the same twice.
func (b *suite) unsafeRow(t *testing.T, n int, lease time.Duration) trigger.Effect {
	t.Helper()
	row := effect(n, lane, b.store.Now())
	row.Replay = trigger.ReplayUnsafe
	b.materialize(t, row)
	claimed := b.claimOne(t, lane, lease)
	require.Equal(t, row.ID, claimed.ID)
	return claimed
}

// started does so, and starts its delivery.
func (b *suite) started(t *testing.T, n int, lease time.Duration) trigger.Effect {
	t.Helper()
	row := b.unsafeRow(t, n, lease)
	require.NoError(t, b.store.EffectUpdate(t.Context(), row.Fence(), trigger.StartStep(startedAt, "sent")))
	return row
}

func (b *suite) reclaim(t *testing.T, lease time.Duration) *trigger.Effect {
	t.Helper()
	row, err := b.store.EffectReclaim(t.Context(), b.claimParams(lane, 1, lease))
	require.NoError(t, err)
	return row
}

// reconcile starts a delivery whose claim then runs out.
func (b *suite) reconcile(t *testing.T, n int) trigger.Effect {
	t.Helper()
	row := b.started(t, n, -time.Second)
	got := b.reclaim(t, time.Hour)
	require.NotNil(t, got)
	require.Equal(t, trigger.StateReconcile, got.State)
	return row
}

// settleTo settles the claim that the row was read under.
func (b *suite) settleTo(row trigger.Effect, to trigger.State) trigger.Settle {
	s := trigger.Settle{Fence: row.Fence(), At: b.store.Now(), To: to}
	switch to {
	case trigger.StateDone:
		s.Outcome, s.RunID = trigger.OutcomeLaunched, "late"
	case trigger.StateFailed:
		s.Reason = trigger.ReasonPermanent
	case trigger.StatePending:
		s.NotBefore = b.store.Now().Add(time.Hour)
	}
	return s
}

var definite = []trigger.State{trigger.StateDone, trigger.StateFailed, trigger.StatePending}

func (b *suite) TestW8_StartIsFenced(t *testing.T) {
	ctx := t.Context()
	stale := b.unsafeRow(t, 1, -time.Second)
	fresh := b.reclaim(t, time.Hour)
	require.NotNil(t, fresh)
	before := b.row(t, stale.ID)
	foreign, nobody := fresh.Fence(), fresh.Fence()
	foreign.TenantID, nobody.ClaimID = "other", ""
	for _, f := range []trigger.Fence{stale.Fence(), foreign, nobody} {
		require.ErrorIs(t, b.store.EffectUpdate(ctx, f, trigger.StartStep(startedAt, "stale")), trigger.ErrFenceLost)
	}
	require.Equal(t, before, b.row(t, stale.ID), "nothing is written")

	require.NoError(t, b.store.EffectUpdate(ctx, fresh.Fence(), trigger.StartStep(startedAt, "sent")))
	want := *before
	want.DeliveryStartedAt, want.Rendered = startedAt, "sent"
	require.Equal(t, &want, b.row(t, stale.ID), "the mark and what is sent, and nothing else")

	// Settled, or reclaimed to reconcile, the claim starts no more.
	require.True(t, b.settle(t, b.settleTo(*fresh, trigger.StateFailed)))
	second := b.reconcile(t, 2)
	for _, row := range []trigger.Effect{*fresh, second} {
		before := b.row(t, row.ID)
		require.ErrorIs(t, b.store.EffectUpdate(ctx, row.Fence(), trigger.StartStep(b.store.Now(), "again")), trigger.ErrFenceLost)
		require.Equal(t, before, b.row(t, row.ID))
	}
}

func (b *suite) TestW8_OnlyADefiniteSettleClearsTheMark(t *testing.T) {
	for i, to := range append(definite, trigger.StateReconcile) {
		row := b.started(t, i+1, time.Hour)
		require.True(t, b.settle(t, b.settleTo(row, to)))
		got := b.row(t, row.ID)
		require.Equal(t, to, got.State)
		require.Equal(t, "sent", got.Rendered, "every attempt sends the same bytes")
		require.Equal(t, row.ClaimID, got.ClaimID)
		if to == trigger.StateReconcile {
			require.Equal(t, startedAt, got.DeliveryStartedAt)
		} else {
			require.Zero(t, got.DeliveryStartedAt, to)
		}
	}
}

func (b *suite) TestW8_StartedRowIsReclaimedToReconcile(t *testing.T) {
	row := b.started(t, 1, -time.Second)
	before := b.row(t, row.ID)
	p := b.claimParams(lane, 1, time.Hour)
	got, err := b.store.EffectReclaim(t.Context(), p)
	require.NoError(t, err)
	want := *before
	want.State, want.UpdatedAt, want.AnnounceAt = trigger.StateReconcile, p.Now, p.Now
	want.Errors = []trigger.AttemptError{*p.Reclaim(before).Error} // so that who looks at it sees why
	require.Equal(t, &want, b.row(t, row.ID), "under the claim id that it has, with no attempt added")
	require.Equal(t, trigger.StateReconcile, got.State)
	require.Equal(t, row.ID, got.ID)

	require.Nil(t, b.reclaim(t, time.Hour), "it is nobody's to claim")
	rows, err := b.store.EffectClaim(t.Context(), b.claimParams(lane, 10, time.Hour))
	require.NoError(t, err)
	require.Empty(t, rows)
	_, live, err := b.store.EffectNextDue(t.Context(), tenant, lane)
	require.NoError(t, err)
	require.False(t, live)
}

func (b *suite) TestW8_MarkIsLookedAtBeforeLostLeases(t *testing.T) {
	for i, started := range []bool{true, false} {
		row := effect(i+1, lane, b.store.Now())
		row.Replay, row.Lost = trigger.ReplayUnsafe, trigger.LostMax-1
		b.materialize(t, row)
		claimed := b.claimOne(t, lane, -time.Second)
		want, reason := trigger.StateFailed, trigger.ReasonLeaseExhausted
		if started {
			require.NoError(t, b.store.EffectUpdate(t.Context(), claimed.Fence(), trigger.StartStep(startedAt, "sent")))
			want, reason = trigger.StateReconcile, ""
		}
		got := b.reclaim(t, time.Hour)
		require.NotNil(t, got)
		require.Equal(t, want, got.State)
		kept := b.row(t, row.ID)
		require.Equal(t, want, kept.State)
		require.Equal(t, reason, kept.Reason)
		require.Equal(t, 1, kept.Attempts)
		require.Equal(t, started, kept.ClaimID == claimed.ClaimID, "parking takes a fresh id, reconcile keeps its own")
	}
}

func (b *suite) TestW8_LateAnswerOfItsClaimSettlesReconcile(t *testing.T) {
	for i, to := range definite {
		row := b.reconcile(t, i+1)
		before := b.row(t, row.ID)
		// What tells nothing changes nothing.
		again := b.settleTo(row, trigger.StateReconcile)
		again.Error = &trigger.AttemptError{At: b.store.Now(), Attempt: 1, Message: "no answer"}
		require.True(t, b.settle(t, again), "the state is what it says")
		// Neither does another claim's, or another tenant's.
		another, foreign := b.settleTo(row, to), b.settleTo(row, to)
		another.ClaimID, foreign.TenantID = uuid.NewString(), "other"
		require.False(t, b.settle(t, another))
		require.False(t, b.settle(t, foreign))
		require.Equal(t, before, b.row(t, row.ID))

		s := b.settleTo(row, to)
		require.True(t, b.settle(t, s))
		got := b.row(t, row.ID)
		require.Equal(t, to, got.State)
		require.Equal(t, s.Outcome, got.Outcome)
		require.Equal(t, s.Reason, got.Reason)
		require.Equal(t, s.RunID, got.RunID)
		require.Zero(t, got.DeliveryStartedAt)
		require.Equal(t, row.ClaimID, got.ClaimID)
		require.True(t, b.settle(t, s), "sent again it is recognized")
		require.Equal(t, got, b.row(t, row.ID))
		if to == trigger.StatePending {
			require.Equal(t, s.NotBefore, got.NotBefore)
		}
	}
}

// decide makes a decision with an id of its own about a row as it is.
func (b *suite) decision(row *trigger.Effect, action trigger.Action) trigger.Decision {
	return trigger.Decision{
		TenantID: tenant, EffectID: row.ID, ID: uuid.NewString(), Action: action, By: "mona", Note: "looked",
		At: b.store.Now(), StartedAt: row.DeliveryStartedAt, ClaimID: uuid.NewString(),
	}
}

func (b *suite) TestW8_LateAnswerAfterADecisionIsRefused(t *testing.T) {
	ctx := t.Context()
	for i, action := range []trigger.Action{trigger.ActionForce, trigger.ActionConfirm, trigger.ActionDiscard} {
		row := b.reconcile(t, i+1)
		d := b.decision(b.row(t, row.ID), action)
		_, err := trigger.Decide(ctx, b.store, d)
		require.NoError(t, err)
		decided := b.row(t, row.ID)
		require.NotEqual(t, trigger.StateReconcile, decided.State)
		require.Equal(t, d.ClaimID, decided.ClaimID)
		late := func() {
			t.Helper()
			before := b.row(t, row.ID)
			for _, to := range append(definite, trigger.StateReconcile) {
				s := b.settleTo(row, to)
				require.False(t, b.settle(t, s), "%s, then %s", action, to)
				require.False(t, b.settle(t, s), "nor when it is sent again")
			}
			require.Equal(t, before, b.row(t, row.ID))
		}
		late()
		if action != trigger.ActionForce {
			continue
		}
		// Nor does it once the row that was forced is under way, or done.
		forced := b.claimOne(t, lane, time.Hour)
		require.Equal(t, row.ID, forced.ID)
		require.NoError(t, b.store.EffectUpdate(ctx, forced.Fence(), trigger.StartStep(b.store.Now(), "sent")))
		late()
		require.True(t, b.settle(t, b.done(forced)))
		late()
	}
}

func (b *suite) TestW8_ForceNamesTheDeliveryThatWasSeen(t *testing.T) {
	ctx := t.Context()
	row := b.reconcile(t, 1)
	seen := b.row(t, row.ID)
	wrong := b.decision(seen, trigger.ActionForce)
	for _, at := range []time.Time{{}, startedAt.Add(time.Millisecond), startedAt.Add(-time.Millisecond)} {
		wrong.StartedAt = at
		_, err := trigger.Decide(ctx, b.store, wrong)
		requireConflict(t, err)
	}
	require.Equal(t, seen, b.row(t, row.ID))

	first, second := b.decision(seen, trigger.ActionForce), b.decision(seen, trigger.ActionForce)
	got, err := trigger.Decide(ctx, b.store, first)
	require.NoError(t, err)
	require.Equal(t, trigger.StatePending, got.State)
	require.Zero(t, got.DeliveryStartedAt)
	require.Zero(t, got.Attempts)
	require.Equal(t, "sent", got.Rendered)
	require.Equal(t, got, b.row(t, row.ID))
	_, err = trigger.Decide(ctx, b.store, second)
	requireConflict(t, err)

	// It is sent, and in doubt, once more: what was decided about the first
	// delivery decides nothing about this one.
	again := b.claimOne(t, lane, -time.Second)
	require.NoError(t, b.store.EffectUpdate(ctx, again.Fence(), trigger.StartStep(startedAt.Add(time.Minute), "sent")))
	require.Equal(t, trigger.StateReconcile, b.reclaim(t, time.Hour).State)
	before := b.row(t, row.ID)
	_, err = trigger.Decide(ctx, b.store, second)
	requireConflict(t, err)
	got, err = trigger.Decide(ctx, b.store, first)
	require.NoError(t, err, "the decision that was applied is recognized")
	require.Equal(t, before, got)
	require.Equal(t, before, b.row(t, row.ID))
}
