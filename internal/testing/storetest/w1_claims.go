package storetest

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// born makes a row as a tail inserts it for the worker beside it.
func (b *suite) born(n int, claimID string, lease time.Duration) trigger.Effect {
	row := effect(n, lane, b.store.Now())
	row.State, row.ClaimID, row.Worker, row.ClaimedAt, row.Attempts = trigger.StateClaimed, claimID, "w1", row.CreatedAt, 1
	row.NotBefore = row.CreatedAt.Add(lease)
	return row
}

func (b *suite) TestW1_RowsAreBornAsTheirClaimSays(t *testing.T) {
	row := b.born(1, "birth", time.Minute)
	refs, err := b.store.EffectMaterialize(t.Context(), tenant, []trigger.Effect{row})
	require.NoError(t, err)
	require.Len(t, refs, 1)
	require.Equal(t, []any{row.ID, lane, trigger.StateClaimed, "birth"}, []any{refs[0].ID, refs[0].Lane, refs[0].State, refs[0].ClaimID})
	// Nobody else gets it while its lease runs.
	rows, err := b.store.EffectClaim(t.Context(), b.claimParams(lane, 10, time.Minute))
	require.NoError(t, err)
	require.Empty(t, rows)
	got, err := b.store.EffectReclaim(t.Context(), b.claimParams(lane, 1, time.Minute))
	require.NoError(t, err)
	require.Nil(t, got)
	// Its claim is one like any other.
	require.NoError(t, b.store.EffectUpdate(t.Context(), row.Fence(), trigger.SetField("updated_at", b.store.Now(), trigger.StateClaimed)))
	require.True(t, b.settle(t, b.done(row)))
	require.True(t, b.settle(t, b.done(row)), "the same again")
}

func (b *suite) TestW1_TwoWorkersNeverHoldOneRow(t *testing.T) {
	ctx := t.Context()
	var rows []trigger.Effect
	for i := range 60 {
		rows = append(rows, effect(i+1, lane, b.store.Now()))
	}
	b.materialize(t, rows...)
	var mu sync.Mutex
	held := make(map[string]string)
	var wg sync.WaitGroup
	for w := range 8 {
		wg.Go(func() {
			for range 100 {
				p := b.claimParams(lane, 5, time.Hour)
				p.Worker = fmt.Sprint("w", w)
				got, err := b.store.EffectClaim(ctx, p)
				if err != nil {
					t.Error(err)
					return
				}
				mu.Lock()
				for _, row := range got {
					if other, taken := held[row.ID]; taken {
						t.Errorf("row %s held by %s and %s", row.ID, other, p.ClaimID)
					}
					held[row.ID] = p.ClaimID
				}
				all := len(held) == len(rows)
				mu.Unlock()
				if all {
					return
				}
			}
		})
	}
	wg.Wait()
	require.Len(t, held, len(rows))
	for id, claim := range held {
		row := b.row(t, id)
		require.Equal(t, claim, row.ClaimID)
		require.Equal(t, 1, row.Attempts)
	}
}

func (b *suite) TestW1_ClaimTakesOnlyDueRowsOfItsLane(t *testing.T) {
	ctx := t.Context()
	now := b.store.Now()
	due, later, other, foreign := effect(1, lane, now), effect(2, lane, now.Add(time.Hour)), effect(3, "bot:bot2", now), effect(4, lane, now)
	foreign.TenantID, foreign.ID = "other", "other/000000000004|s1"
	b.materialize(t, due, later, other)
	_, err := b.store.EffectMaterialize(ctx, "other", []trigger.Effect{foreign})
	require.NoError(t, err)
	_, err = b.store.EffectMaterialize(ctx, tenant, []trigger.Effect{foreign})
	require.Error(t, err, "a row of another tenant")

	p := b.claimParams(lane, 10, time.Minute)
	rows, err := b.store.EffectClaim(ctx, p)
	require.NoError(t, err)
	require.Len(t, rows, 1)
	got := rows[0]
	require.Equal(t, due.ID, got.ID)
	require.Equal(t, trigger.StateClaimed, got.State)
	require.Equal(t, p.ClaimID, got.ClaimID)
	require.Equal(t, p.LeaseEnd, got.NotBefore)
	require.Equal(t, 1, got.Attempts)
	next, ok, err := b.store.EffectNextDue(ctx, tenant, lane)
	require.NoError(t, err)
	require.True(t, ok)
	require.Equal(t, p.LeaseEnd, next)
	_, ok, err = b.store.EffectNextDue(ctx, tenant, "bot:nobody")
	require.NoError(t, err)
	require.False(t, ok)
}
