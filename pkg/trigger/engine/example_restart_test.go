package engine_test

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/seal"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestExampleStartsTwiceOnMongoDB(t *testing.T) {
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), wait.Deadline)
	defer cancel()
	store := testdb.Store(t)
	key := seal.NewKey()
	for range 2 {
		result, err := launchOnce(ctx, store, key)
		require.NoError(t, err)
		require.Equal(t, trigger.OutcomeLaunched, result.Outcome)
	}
	_, err := store.Tenants().Get(ctx, "", "home")
	require.NoError(t, err, "commands need the tenant")
	rows, err := store.EffectList(ctx, trigger.EffectQuery{TenantID: "home", Limit: 10})
	require.NoError(t, err)
	require.Len(t, rows, 2)
}
