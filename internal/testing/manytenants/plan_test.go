package manytenants

import (
	"context"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestW2_APlanInACohortKeepsItsFence(t *testing.T) {
	t.Parallel()
	store := testdb.Store(t)
	row := trigger.Effect{
		TenantID: "acme", ID: trigger.EffectID(trigger.EventID("acme", 1), "rule"), Lane: "lane", State: trigger.StateClaimed, ClaimID: "current",
	}
	_, err := store.EffectMaterialize(t.Context(), row.TenantID, []trigger.Effect{row})
	require.NoError(t, err)
	plan := func(f trigger.Fence, body string) (err error) {
		batch.Fork(t.Context(), 1, func(ctx context.Context) {
			err = store.EffectUpdate(ctx, f, trigger.CardWriteStep(&trigger.LaunchPlan{Body: body}, nil))
		})
		return err
	}
	stored := func() *trigger.LaunchPlan {
		found, err := store.EffectGet(t.Context(), row.TenantID, row.ID)
		require.NoError(t, err)
		return found.Plan
	}

	lost := row.Fence()
	lost.ClaimID = "earlier"
	foreign := row.Fence()
	foreign.TenantID = "other"
	require.ErrorIs(t, plan(lost, "lost"), trigger.ErrFenceLost)
	require.ErrorIs(t, plan(foreign, "foreign"), trigger.ErrFenceLost)
	assert.Nil(t, stored())
	for _, body := range []string{"first", "after a conflict"} {
		require.NoError(t, plan(row.Fence(), body))
		assert.Equal(t, &trigger.LaunchPlan{Body: body}, stored())
	}
}
