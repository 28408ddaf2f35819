package enginetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// TestW8_RowStaysUnsafeThoughItsBotBecomesSafe: the class is the row's once a delivery was started.
func TestW8_RowStaysUnsafeThoughItsBotBecomesSafe(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "bug")
	id := b.Fired(t, "c1").ID
	row := b.ClaimOne(t, Lane, time.Minute)
	require.NoError(t, b.Real.EffectUpdate(ctx, row.Fence(), trigger.StartStep(b.Real.Now(), "{}")))
	require.True(t, b.Settle(t, trigger.Settle{Fence: row.Fence(), At: b.Real.Now(), To: trigger.StatePending, NotBefore: b.Real.Now()}))
	row = b.ClaimOne(t, Lane, time.Minute)
	require.True(t, row.DeliveryStartedAt.IsZero(), "a definite answer cleared it")
	require.Equal(t, trigger.OutcomeLaunched, b.evaluator().Evaluate(ctx, &row).Outcome)
	require.False(t, b.Row(t, id).DeliveryStartedAt.IsZero(), "said before the request was sent")
}

func TestW8_AForceNamesTheDeliveryThatWasSeen(t *testing.T) {
	b := Embedded(t)
	b.ConfigureRows(t)
	ctx := t.Context()
	row := b.RowIn(t, 1, trigger.StateReconcile)
	stale := Decision(row, trigger.ActionForce, "cli:mona")
	got := b.Decide(t, row, trigger.ActionForce)
	require.Equal(t, trigger.StatePending, got.State)
	require.True(t, got.DeliveryStartedAt.IsZero())
	// The second delivery ends in doubt too; the first one's force is sent again.
	claimed := b.ClaimOne(t, Lane, time.Millisecond)
	require.NoError(t, b.Real.EffectUpdate(ctx, claimed.Fence(), trigger.StartStep(b.Real.Now(), "{}")))
	require.True(t, b.Settle(t, trigger.Settle{Fence: claimed.Fence(), At: b.Real.Now(), To: trigger.StateReconcile}))
	before := b.Row(t, row.ID)
	_, err := b.DeadLetters().Decide(ctx, stale)
	require.ErrorIs(t, err, tracker.ErrConflict)
	require.Equal(t, before, b.Row(t, row.ID), "a force sent twice decides once")
	b.Decide(t, *before, trigger.ActionForce)
}
