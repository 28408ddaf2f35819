package storetest

import (
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// TestW2_LateAndDoubleSettlesTogether: among settles of one claim that end alike some may be late, of
// rows that went to reconcile meanwhile, and some may come twice: the first one
// counts, and leaves nothing of the doubt.
func (b *suite) TestW2_LateAndDoubleSettlesTogether(t *testing.T) {
	ctx := t.Context()
	for i := range 4 {
		b.materialize(t, effect(i+1, lane, b.store.Now()))
	}
	rows, err := b.store.EffectClaim(ctx, b.claimParams(lane, 3, time.Minute))
	require.NoError(t, err)
	require.Len(t, rows, 3)
	other := b.claimOne(t, lane, time.Minute)
	require.NoError(t, b.store.EffectUpdate(ctx, rows[0].Fence(), trigger.SetField("updated_at", b.store.Now(), trigger.StateClaimed)))
	doubt := b.done(rows[0])
	doubt.To, doubt.Outcome, doubt.RunID = trigger.StateReconcile, "", ""
	require.True(t, b.settle(t, doubt))
	var settles []trigger.Settle
	for run, row := range []trigger.Effect{rows[0], rows[1], rows[1], rows[2], other} {
		s := b.done(row)
		s.RunID = string(rune('a' + run))
		settles = append(settles, s)
	}
	wrong := b.done(other) // a row by another one's claim
	wrong.ClaimID = rows[0].ClaimID
	settles = append(settles[:4:4], wrong, settles[4])
	stands, err := b.store.EffectSettleMany(ctx, settles)
	require.NoError(t, err)
	require.Equal(t, []bool{true, true, true, true, false, true}, stands)
	for id, run := range map[string]string{rows[0].ID: "a", rows[1].ID: "b", rows[2].ID: "d", other.ID: "e"} {
		row := b.row(t, id)
		require.Equal(t, []any{trigger.StateDone, trigger.OutcomeLaunched, run}, []any{row.State, row.Outcome, row.RunID})
		require.Zero(t, row.AnnounceAt)
		require.Zero(t, row.DeliveryStartedAt)
	}
}

func (b *suite) TestW2_ResentSettleAddsNothing(t *testing.T) {
	now := b.store.Now()
	failed := &trigger.AttemptError{At: now, Attempt: 1, Message: "status 503"}
	for n, s := range []trigger.Settle{
		{To: trigger.StatePending, NotBefore: now.Add(time.Hour), Error: failed},
		{To: trigger.StateFailed, Reason: trigger.ReasonExhausted, Error: failed},
		{To: trigger.StatePending, NotBefore: now.Add(time.Hour), HandBack: true},
	} {
		b.materialize(t, effect(n+1, lane, now))
		row := b.claimOne(t, lane, time.Minute)
		s.Fence, s.At = row.Fence(), now
		require.True(t, b.settle(t, s))
		after := b.row(t, row.ID)
		require.True(t, b.settle(t, s), "the answer was lost")
		require.Equal(t, after, b.row(t, row.ID), "and nothing is added")
		if s.HandBack {
			require.Zero(t, after.Attempts)
		} else {
			require.Len(t, after.Errors, 1)
		}
	}
}

func (b *suite) TestW2_AnothersSettleNeverStands(t *testing.T) {
	b.materialize(t, effect(1, lane, b.store.Now()))
	row := b.claimOne(t, lane, time.Minute)
	foreign := b.done(row)
	foreign.TenantID = "other"
	require.False(t, b.settle(t, foreign))
	require.Equal(t, trigger.StateClaimed, b.row(t, row.ID).State)
	require.True(t, b.settle(t, b.done(row)))
	require.False(t, b.settle(t, foreign), "nor once the row is settled under this claim id")
}

func (b *suite) TestW2_StaleClaimIsRefused(t *testing.T) {
	ctx := t.Context()
	b.materialize(t, effect(1, lane, b.store.Now()))
	stale := b.claimOne(t, lane, -time.Second)
	fresh, err := b.store.EffectReclaim(ctx, b.claimParams(lane, 1, time.Hour)) // the same worker name
	require.NoError(t, err)
	require.NotNil(t, fresh)
	require.NotEqual(t, stale.ClaimID, fresh.ClaimID)

	before := b.row(t, stale.ID)
	for _, to := range []trigger.State{trigger.StateDone, trigger.StateFailed, trigger.StatePending} {
		s := b.done(stale)
		s.To, s.NotBefore = to, b.store.Now()
		require.False(t, b.settle(t, s))
	}
	require.ErrorIs(t, b.store.EffectUpdate(ctx, stale.Fence(), trigger.SetField("plan", &trigger.LaunchPlan{Body: "x"}, trigger.StateClaimed)), trigger.ErrFenceLost)
	require.ErrorIs(t, b.store.EffectUpdate(ctx, stale.Fence(), trigger.SetField("consume_marked", true, trigger.StateClaimed)), trigger.ErrFenceLost)
	foreign := fresh.Fence()
	foreign.TenantID = "other"
	require.ErrorIs(t, b.store.EffectUpdate(ctx, foreign, trigger.SetField("consume_marked", true, trigger.StateClaimed)), trigger.ErrFenceLost)
	require.Equal(t, before, b.row(t, stale.ID), "a stale worker changes nothing")

	require.NoError(t, b.store.EffectUpdate(ctx, fresh.Fence(), trigger.SetField("plan", &trigger.LaunchPlan{BotID: "bot1", Body: "x"}, trigger.StateClaimed)))
	require.True(t, b.settle(t, b.done(*fresh)))
	require.ErrorIs(t, b.store.EffectUpdate(ctx, fresh.Fence(), trigger.SetField("plan", &trigger.LaunchPlan{Body: "y"}, trigger.StateClaimed)), trigger.ErrFenceLost, "settled")
	require.Equal(t, "x", b.row(t, stale.ID).Plan.Body)

	// While the claim id still is the row's, a late settle is accepted.
	b.materialize(t, effect(2, lane, b.store.Now()))
	late := b.claimOne(t, lane, -time.Second)
	require.True(t, b.settle(t, b.done(late)))
}

func (b *suite) TestW2_SameSettleAgainIsAccepted(t *testing.T) {
	b.materialize(t, effect(1, lane, b.store.Now()))
	row := b.claimOne(t, lane, time.Minute)
	s := b.done(row)
	require.True(t, b.settle(t, s))
	after := b.row(t, row.ID)
	require.True(t, b.settle(t, s), "the answer was lost, the same settle comes again")
	require.Equal(t, after, b.row(t, row.ID), "and changes nothing")

	// Parking takes a fresh id: a settle that never took effect is not
	// reported accepted.
	b.materialize(t, effect(2, lane, b.store.Now()))
	last := b.claimOne(t, lane, -time.Second)
	for {
		parked, err := b.store.EffectReclaim(t.Context(), b.claimParams(lane, 1, -time.Second))
		require.NoError(t, err)
		require.NotNil(t, parked)
		if parked.State == trigger.StateFailed {
			break
		}
		last = *parked
	}
	require.False(t, b.settle(t, b.done(last)))
	require.Equal(t, trigger.StateFailed, b.row(t, last.ID).State)
}

func (b *suite) TestW2_SettleWithoutCredential(t *testing.T) {
	b.materialize(t, effect(1, lane, b.store.Now()))
	row := b.claimOne(t, lane, time.Minute)
	for _, f := range []trigger.Fence{
		{TenantID: tenant, EffectID: row.ID},
		{TenantID: tenant, ClaimID: row.ClaimID},
		{EffectID: row.ID, ClaimID: row.ClaimID},
	} {
		bad := b.done(row)
		bad.Fence = f
		_, err := b.store.EffectSettleMany(t.Context(), []trigger.Settle{b.done(row), bad})
		require.Error(t, err)
		require.Equal(t, trigger.StateClaimed, b.row(t, row.ID).State, "refused before anything is written")
	}
	bad := b.done(row)
	bad.To = trigger.StateClaimed
	_, err := b.store.EffectSettleMany(t.Context(), []trigger.Settle{bad})
	require.Error(t, err)
}

func (b *suite) TestW2_OneRefusedSettleLetsTheOthersThrough(t *testing.T) {
	for i := range 3 {
		b.materialize(t, effect(i+1, lane, b.store.Now()))
	}
	rows, err := b.store.EffectClaim(t.Context(), b.claimParams(lane, 3, time.Minute))
	require.NoError(t, err)
	require.Len(t, rows, 3)
	settles := []trigger.Settle{b.done(rows[0]), b.done(rows[1]), b.done(rows[2])}
	settles[1].ClaimID = uuid.NewString()
	stands, err := b.store.EffectSettleMany(t.Context(), settles)
	require.NoError(t, err)
	require.Equal(t, []bool{true, false, true}, stands)
	require.Equal(t, trigger.StateDone, b.row(t, rows[0].ID).State)
	require.Equal(t, trigger.StateClaimed, b.row(t, rows[1].ID).State)
	require.Equal(t, trigger.StateDone, b.row(t, rows[2].ID).State)
}

// What ends alike may be written at once: each row keeps its own run, and a row
// that another claim holds is not touched.
func (b *suite) TestW2_SettlesThatEndAlike(t *testing.T) {
	ctx := t.Context()
	for i := range 8 {
		b.materialize(t, effect(i+1, lane, b.store.Now()))
	}
	lost, err := b.store.EffectClaim(ctx, b.claimParams(lane, 4, -time.Second))
	require.NoError(t, err)
	require.Len(t, lost, 4)
	again, err := b.store.EffectReclaim(ctx, b.claimParams(lane, 1, time.Minute))
	require.NoError(t, err)
	fresh, err := b.store.EffectClaim(ctx, b.claimParams(lane, 4, time.Minute))
	require.NoError(t, err)
	require.Len(t, fresh, 4)
	var settles []trigger.Settle
	runs := []string{"$lane", "", "{\"$literal\":1}", "run-3", "", "", "$$ROOT", "run-7"}
	for i, row := range append(lost, fresh...) {
		s := b.done(row)
		s.RunID = runs[i]
		settles = append(settles, s)
	}
	// The one that was claimed anew, by its new claim among the fresh ones.
	settles = append(settles, b.done(*again))
	stands, err := b.store.EffectSettleMany(ctx, settles[:8])
	require.NoError(t, err)
	for i, s := range settles[:8] {
		row := b.row(t, s.EffectID)
		if s.EffectID == again.ID {
			require.False(t, stands[i])
			require.Equal(t, trigger.StateClaimed, row.State)
			require.Equal(t, *again, *row, "nothing was written")
			continue
		}
		require.True(t, stands[i])
		require.Equal(t, trigger.StateDone, row.State)
		require.Equal(t, trigger.OutcomeLaunched, row.Outcome)
		require.Equal(t, runs[i], row.RunID)
		require.Equal(t, row.UpdatedAt, row.DoneAt)
	}
	stands, err = b.store.EffectSettleMany(ctx, settles[4:])
	require.NoError(t, err)
	require.Equal(t, []bool{true, true, true, true, true}, stands, "again, and the one that is held")
}

func (b *suite) TestW2_OwnNewerClaimRefusesTheOlderOne(t *testing.T) {
	b.materialize(t, effect(1, lane, b.store.Now()))
	old := b.claimOne(t, lane, -time.Second)
	p := b.claimParams(lane, 1, time.Minute)
	require.Equal(t, old.Worker, p.Worker)
	row, err := b.store.EffectReclaim(t.Context(), p)
	require.NoError(t, err)
	require.False(t, b.settle(t, b.done(old)), "the same worker's, under a claim that is no longer")
	require.Equal(t, trigger.StateClaimed, b.row(t, row.ID).State)
	require.True(t, b.settle(t, b.done(*row)))
}

func (b *suite) TestW2_TouchIsFenced(t *testing.T) {
	ctx := t.Context()
	stale := b.unsafeRow(t, 1, -time.Second)
	fresh := b.reclaim(t, time.Hour)
	require.NotNil(t, fresh)
	before := b.row(t, stale.ID)
	at := b.store.Now().Add(time.Minute)
	foreign := fresh.Fence()
	foreign.TenantID = "other"
	for _, f := range []trigger.Fence{stale.Fence(), foreign, {TenantID: tenant, EffectID: stale.ID}} {
		require.ErrorIs(t, b.store.EffectUpdate(ctx, f, trigger.SetField("updated_at", at, trigger.StateClaimed)), trigger.ErrFenceLost)
	}
	require.Equal(t, before, b.row(t, stale.ID))
	require.NoError(t, b.store.EffectUpdate(ctx, fresh.Fence(), trigger.SetField("updated_at", at, trigger.StateClaimed)))
	want := *before
	want.UpdatedAt = at
	require.Equal(t, &want, b.row(t, stale.ID))
	require.True(t, b.settle(t, b.done(*fresh)))
	require.ErrorIs(t, b.store.EffectUpdate(ctx, fresh.Fence(), trigger.SetField("updated_at", at, trigger.StateClaimed)), trigger.ErrFenceLost, "settled")
}

// A plan takes the place of the one before, and keeps nothing of it.
func (b *suite) TestEffectUpdate_ReplacesThePlan(t *testing.T) {
	b.materialize(t, effect(1, lane, b.store.Now()))
	row := b.claimOne(t, lane, time.Hour)
	for _, plan := range []trigger.LaunchPlan{
		{BotID: "bot1", Body: "x"},
		{BotID: "bot1", Promote: &trigger.Promotion{Args: map[string]string{"a": "1"}, ToColumn: "doing"}},
		{BotID: "bot2", Promote: &trigger.Promotion{Args: map[string]string{"b": "2"}}},
	} {
		require.NoError(t, b.store.EffectUpdate(t.Context(), row.Fence(), trigger.SetField("plan", &plan, trigger.StateClaimed)))
		require.Equal(t, &plan, b.row(t, row.ID).Plan)
	}
}

func (b *suite) TestW2_SettleToHeld(t *testing.T) {
	row := b.unsafeRow(t, 1, time.Hour)
	before := b.row(t, row.ID)
	s := b.settleTo(row, trigger.StateHeld)
	require.True(t, b.settle(t, s))
	want := *before
	want.State, want.UpdatedAt = trigger.StateHeld, s.At
	require.Equal(t, &want, b.row(t, row.ID))
	require.True(t, b.settle(t, s), "sent again it is recognized")
	require.Equal(t, &want, b.row(t, row.ID))
	_, live, err := b.store.EffectNextDue(t.Context(), tenant, lane)
	require.NoError(t, err)
	require.False(t, live, "nobody claims it until it is released")

	stale := b.unsafeRow(t, 2, -time.Second)
	require.NotNil(t, b.reclaim(t, time.Hour))
	require.False(t, b.settle(t, b.settleTo(stale, trigger.StateHeld)))
	require.Equal(t, trigger.StateClaimed, b.row(t, stale.ID).State)
}

func (b *suite) TestW2_SettlesThatNoStoreCarriesOut(t *testing.T) {
	row := b.started(t, 1, time.Hour)
	other := b.unsafeRow(t, 2, time.Hour)
	before := b.row(t, row.ID)
	refused := func(bad trigger.Settle) {
		t.Helper()
		_, err := b.store.EffectSettleMany(t.Context(), []trigger.Settle{b.done(other), bad})
		require.Error(t, err)
		require.Equal(t, trigger.StateClaimed, b.row(t, other.ID).State, "before anything is written")
		require.Equal(t, before, b.row(t, row.ID))
	}
	for _, to := range []trigger.State{trigger.StateHeld, trigger.StateReconcile} {
		for _, f := range []trigger.Fence{
			{TenantID: tenant, EffectID: row.ID}, {TenantID: tenant, ClaimID: row.ClaimID}, {EffectID: row.ID, ClaimID: row.ClaimID},
		} {
			bad := b.settleTo(row, to)
			bad.Fence = f
			refused(bad)
		}
	}
	for _, to := range []trigger.State{"", trigger.StateClaimed, "unheard-of"} {
		refused(b.settleTo(row, to))
	}
}

// A claim ends in one state. One that went to reconcile under its id has no
// settle to another state behind it.
func (b *suite) TestW2_SettleThatNeverTookEffectIsNotAccepted(t *testing.T) {
	row := b.reconcile(t, 1)
	before := b.row(t, row.ID)
	require.False(t, b.settle(t, b.settleTo(row, trigger.StateHeld)))
	require.Equal(t, before, b.row(t, row.ID))
}
