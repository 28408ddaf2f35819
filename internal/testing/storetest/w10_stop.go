package storetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *suite) TestW10_BornRowsAreHandedBackWithNoAttempt(t *testing.T) {
	there, never := b.born(1, "birth", time.Minute), b.born(2, "birth", time.Minute)
	b.materialize(t, there)
	back := func(row trigger.Effect) trigger.Settle {
		now := b.store.Now()
		return trigger.Settle{Fence: row.Fence(), At: now, To: trigger.StatePending, NotBefore: now, HandBack: true}
	}
	// As after an insert that failed: of some rows nobody knows whether they
	// are there.
	stands, err := b.store.EffectSettleMany(t.Context(), []trigger.Settle{back(never), back(there)})
	require.NoError(t, err)
	require.Equal(t, []bool{false, true}, stands)
	require.Zero(t, b.row(t, there.ID).Attempts)
	require.Len(t, b.rows(t), 1)
	row := b.claimOne(t, lane, time.Minute)
	require.Equal(t, 1, row.Attempts)
	require.False(t, b.settle(t, b.done(there)))
	require.True(t, b.settle(t, b.done(row)))
}

func (b *suite) TestW10_StartedRowIsNotHandedBack(t *testing.T) {
	back := func(row trigger.Effect) trigger.Settle {
		s := b.settleTo(row, trigger.StatePending)
		s.HandBack = true
		return s
	}
	started, idle := b.started(t, 1, time.Hour), b.unsafeRow(t, 2, time.Hour)
	before := b.row(t, started.ID)
	stands, err := b.store.EffectSettleMany(t.Context(), []trigger.Settle{back(started), back(idle)})
	require.NoError(t, err)
	require.Equal(t, []bool{false, true}, stands)
	require.Equal(t, before, b.row(t, started.ID), "a request may be on its way")
	got := b.row(t, idle.ID)
	require.Equal(t, trigger.StatePending, got.State)
	require.Zero(t, got.Attempts, "no attempt added")

	// Where it is known that nothing was sent, the mark and the attempt go.
	uncounted := b.settleTo(started, trigger.StatePending)
	uncounted.Uncount = true
	require.True(t, b.settle(t, uncounted))
	got = b.row(t, started.ID)
	require.Equal(t, trigger.StatePending, got.State)
	require.Zero(t, got.Attempts)
	require.Zero(t, got.DeliveryStartedAt)

	row := b.reconcile(t, 3)
	before = b.row(t, row.ID)
	require.False(t, b.settle(t, back(row)))
	require.Equal(t, before, b.row(t, row.ID))
}
