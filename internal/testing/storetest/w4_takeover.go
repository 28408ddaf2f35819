package storetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *suite) TestW4_BornRowsAreReclaimedOneAtATime(t *testing.T) {
	rows := []trigger.Effect{b.born(1, "birth", -time.Second), b.born(2, "birth", -time.Second), b.born(3, "birth", -time.Second)}
	b.materialize(t, rows...)
	taken, err := b.store.EffectClaim(t.Context(), b.claimParams(lane, 10, time.Minute))
	require.NoError(t, err)
	require.Empty(t, taken, "not as a batch")
	p := b.claimParams(lane, 10, time.Minute)
	p.Worker = "w2"
	got, err := b.store.EffectReclaim(t.Context(), p)
	require.NoError(t, err)
	require.NotNil(t, got)
	require.Equal(t, []any{2, "w2", p.ClaimID}, []any{got.Attempts, got.Worker, got.ClaimID})
	for _, row := range rows {
		now := b.row(t, row.ID)
		if row.ID == got.ID {
			require.False(t, b.settle(t, b.done(row)), "the claim that it was born with is no longer")
			require.ErrorIs(t, b.store.EffectUpdate(t.Context(), row.Fence(), trigger.SetField("updated_at", b.store.Now(), trigger.StateClaimed)), trigger.ErrFenceLost)
			continue
		}
		require.Equal(t, []any{1, "birth"}, []any{now.Attempts, now.ClaimID}, "the others wait, and lose no attempt")
		require.True(t, b.settle(t, b.done(row)), "late, and still its claim's")
	}
	require.True(t, b.settle(t, b.done(*got)))
}

func (b *suite) TestW4_ReclaimAddsAnAttemptAndParks(t *testing.T) {
	ctx := t.Context()
	b.materialize(t, effect(1, lane, b.store.Now()), effect(2, lane, b.store.Now()))
	rows, err := b.store.EffectClaim(ctx, b.claimParams(lane, 2, -time.Second))
	require.NoError(t, err)
	require.Len(t, rows, 2)
	again, err := b.store.EffectClaim(ctx, b.claimParams(lane, 2, time.Minute))
	require.NoError(t, err)
	require.Empty(t, again, "expired claims are not claimed as a batch")
	one, err := b.store.EffectReclaim(ctx, b.claimParams(lane, 1, time.Hour))
	require.NoError(t, err)
	require.Equal(t, 2, one.Attempts)
	other := rows[0]
	if other.ID == one.ID {
		other = rows[1]
	}
	require.Equal(t, 1, b.row(t, other.ID).Attempts, "the neighbour gained none")

	for attempt := 2; attempt <= trigger.LostMax; attempt++ {
		got, err := b.store.EffectReclaim(ctx, b.claimParams(lane, 1, -time.Second))
		require.NoError(t, err)
		require.Equal(t, other.ID, got.ID)
		require.Equal(t, attempt, got.Attempts)
	}
	parked, err := b.store.EffectReclaim(ctx, b.claimParams(lane, 1, -time.Second))
	require.NoError(t, err)
	require.Equal(t, trigger.StateFailed, parked.State)
	require.Equal(t, trigger.ReasonLeaseExhausted, parked.Reason)
	require.Equal(t, trigger.LostMax, parked.Attempts)
	none, err := b.store.EffectReclaim(ctx, b.claimParams(lane, 1, -time.Second))
	require.NoError(t, err)
	require.Nil(t, none)
}
