package enginetest

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// TestR2_UnknownKindIsNeverDropped: a done row of a later version's kind, long after its event.
func TestR2_UnknownKindIsNeverDropped(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	b.LogWithHoles(t, "x")
	b.Drain(t)
	old := b.Real.Now().Add(-30 * 24 * time.Hour)
	future, known := Effect(900, Lane, old), Effect(901, Lane, old)
	future.Kind = "teleport"
	for _, row := range []*trigger.Effect{&future, &known} {
		row.State, row.Outcome, row.DoneAt = trigger.StateDone, trigger.OutcomeLaunched, old
	}
	b.Materialize(t, future, known)
	settled, err := b.Real.EffectsOver(ctx, Tenant, "", SeqMax, 10)
	require.NoError(t, err)
	require.Len(t, settled, 1)
	require.Equal(t, known.ID, settled[0].ID)
	require.NoError(t, b.Real.EffectRemoveMany(ctx, Tenant, []string{future.ID, known.ID}, old.Add(time.Second)))
	require.Eventually(t, func() bool {
		_, err := b.Real.EffectGet(ctx, Tenant, known.ID)
		return err != nil
	}, wait.Deadline, 50*time.Millisecond)
	require.Equal(t, trigger.StateDone, b.Row(t, future.ID).State)
}

func TestR1_KeysAddressOneRow(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	b.Subscribe(t, "s1", "bug")
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	b.Drain(t)
	row := b.Row(t, "acme/000000000001|s1")
	require.Regexp(t, `^acme/[-0-9a-f]{36}\|s1$`, row.IdempotencyKey())
	resolved, err := trigger.ResolveEffectID(ctx, b.Real, Tenant, row.IdempotencyKey())
	require.NoError(t, err)
	require.Equal(t, row.ID, resolved)
	byEvent, err := b.Real.EffectList(ctx, trigger.EffectQuery{TenantID: Tenant, EventID: "acme/000000000001"})
	require.NoError(t, err)
	require.Len(t, byEvent, 1)
	// No id of another event or tenant reaches it.
	for _, id := range []string{"acme/000000000001", "acme/00000000000", "acme/000000000001|s"} {
		_, err := b.Real.EffectGet(ctx, Tenant, id)
		require.ErrorIs(t, err, tracker.ErrNotFound)
	}
	byEvent, err = b.Real.EffectList(ctx, trigger.EffectQuery{TenantID: Tenant, EventID: "acme/00000000000"})
	require.NoError(t, err)
	require.Empty(t, byEvent)
}
