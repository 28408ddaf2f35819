package storetest

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *suite) TestRuns_OutputLivesAsLongAsItsRow(t *testing.T) {
	ctx := t.Context()
	old := b.store.Now().Add(-time.Hour)
	done, failed := inState(1, trigger.StateDone, old), inState(2, trigger.StateFailed, old)
	b.materialize(t, done, failed)
	get := func(tenantID, effectID string) error {
		_, err := b.store.RunOutputGet(ctx, tenantID, effectID)
		return err
	}
	require.ErrorIs(t, get(tenant, done.ID), tracker.ErrNotFound)

	want := &trigger.RunOutput{TenantID: tenant, EffectID: done.ID, Generation: 1, Earlier: "first\n", Text: strings.Repeat("é\n", 20_000)}
	foreign := &trigger.RunOutput{TenantID: "other", EffectID: "other/000000000001|s1", Text: "theirs"}
	for _, output := range []*trigger.RunOutput{{TenantID: tenant, EffectID: done.ID, Text: "first"}, want, {TenantID: tenant, EffectID: failed.ID, Text: "why"}, foreign} {
		require.NoError(t, b.store.RunOutputPut(ctx, output))
	}
	got, err := b.store.RunOutputGet(ctx, tenant, done.ID)
	require.NoError(t, err)
	require.Equal(t, want, got)
	require.ErrorIs(t, get("other", done.ID), tracker.ErrNotFound)
	require.Equal(t, done.UpdatedAt, b.row(t, done.ID).UpdatedAt, "the row is not written")

	require.NoError(t, b.store.EffectRemoveMany(ctx, tenant, []string{done.ID, failed.ID}, old.Add(time.Second)))
	require.ErrorIs(t, get(tenant, done.ID), tracker.ErrNotFound)
	require.NoError(t, get(tenant, failed.ID), "its row stays")

	_, err = b.store.TenantPurge(ctx, tenant, 100)
	require.NoError(t, err)
	require.ErrorIs(t, get(tenant, failed.ID), tracker.ErrNotFound)
	require.NoError(t, get("other", foreign.EffectID))
}
