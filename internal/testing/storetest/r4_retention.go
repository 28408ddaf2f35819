package storetest

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *suite) TestR4_OnlyDoneAndDiscardedRowsExpire(t *testing.T) {
	ctx := t.Context()
	now := b.store.Now()
	old := now.Add(-time.Hour)
	var ids, over []string
	rows := make(map[string]trigger.State)
	for i, state := range trigger.States() {
		// One more of each whose event is kept, one of another tenant.
		row, later, foreign := inState(i+1, state, old), inState(100+i, state, now), inState(200+i, state, old)
		row.CardID, row.Event.LoggedAt = "c1", old
		if state == trigger.StateDone {
			row.Consume = []string{"ship-it"}
		}
		foreign.TenantID, foreign.ID = "other", "other/"+foreign.ID
		b.materialize(t, row, later)
		_, err := b.store.EffectMaterialize(ctx, "other", []trigger.Effect{foreign})
		require.NoError(t, err)
		ids, rows[row.ID] = append(ids, row.ID, foreign.ID), state
		if state == trigger.StateDone || state == trigger.StateDiscarded {
			over = append(over, row.ID)
		}
	}
	// A row of a later version's kind is left alone (R2).
	future := inState(300, trigger.StateDone, old)
	future.Kind = "teleport"
	b.materialize(t, future)
	ids, rows[future.ID] = append(ids, future.ID), trigger.StateDone
	settled := func(after string, limit int) (out []string) {
		found, err := b.store.EffectsOver(ctx, tenant, after, 100, limit)
		require.NoError(t, err)
		for _, row := range found {
			require.Equal(t, row.ID, trigger.EffectID(trigger.EventID(tenant, row.EventSeq), "s1"))
			require.Equal(t, old, row.UpdatedAt)
			require.Equal(t, old, row.LoggedAt)
			out = append(out, row.ID)
		}
		return out
	}
	require.Equal(t, over, settled("", 10))
	require.Equal(t, over[:1], settled("", 1))
	require.Equal(t, over[1:], settled(over[0], 10))

	require.NoError(t, b.store.EffectRemoveMany(ctx, tenant, ids, old.Add(time.Second)), "of all, in whatever state")
	require.Empty(t, settled("", 10))
	for id, state := range rows {
		if slices.Contains(over, id) {
			_, err := b.store.EffectGet(ctx, tenant, id)
			require.ErrorIs(t, err, tracker.ErrNotFound)
		} else {
			require.Equal(t, state, b.row(t, id).State, "never goes")
		}
	}
	others, err := b.store.EffectList(ctx, trigger.EffectQuery{TenantID: "other", Limit: 100})
	require.NoError(t, err)
	require.Len(t, others, len(trigger.States()))
}
