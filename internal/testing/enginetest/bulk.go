package enginetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// PrepareBulk prepares a bulk action on the rows in a state.
func (b *Bundle) PrepareBulk(t *testing.T, action trigger.Action, state trigger.State) *trigger.Bulk {
	t.Helper()
	bulk, err := b.DeadLetters().BulkPrepare(t.Context(), ops.BulkParams{
		TenantID: Tenant, Action: action, Filter: trigger.EffectFilter{State: state}, By: "cli:mona", Note: "after the outage",
	})
	require.NoError(t, err)
	return bulk
}

// The process dies at each of its writes in turn; another goes on. Each row is
// decided about once, and counted once.
func (b *Bundle) TestBulk_GoesOnAfterACrashAnywhere(t *testing.T) {
	const n = 12 // two pages
	for cut := 0; ; cut++ {
		var rows []trigger.Effect
		for i := range n {
			row := Effect(1000*(cut+1)+i, Lane, b.Real.Now().Add(-time.Second))
			row.State, row.Reason = trigger.StateFailed, trigger.ReasonExhausted
			rows = append(rows, row)
		}
		b.SetCut(nil)
		b.Materialize(t, rows...)
		bulk := b.PrepareBulk(t, trigger.ActionDiscard, trigger.StateFailed)
		require.Equal(t, n, bulk.Count)
		seen := 0
		b.SetCut(DieAt(t, cut, &seen))
		_, err := b.DeadLetters().BulkRun(t.Context(), Tenant, bulk.ID, bulk.Digest, 0)
		b.SetCut(nil)
		if seen <= cut {
			require.NoError(t, err)
			require.Greater(t, cut, 2*n, "all its writes were cut")
			return
		}
		require.ErrorIs(t, err, ErrCut)
		got, err := b.DeadLetters().BulkRun(t.Context(), Tenant, bulk.ID, bulk.Digest, 0)
		require.NoError(t, err)
		require.True(t, got.Finished())
		require.Equal(t, n, got.Applied, "cut %d", cut)
		require.Zero(t, got.Refused, "cut %d", cut)
		for _, row := range rows {
			after := b.Row(t, row.ID)
			require.Equal(t, trigger.StateDiscarded, after.State)
			require.Len(t, after.History, 1, "cut %d", cut)
		}
	}
}
