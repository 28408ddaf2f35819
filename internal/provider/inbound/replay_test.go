package inbound

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestARowThatKeepsFailingIsLeftToAPerson(t *testing.T) {
	t.Parallel()
	ctx, store := t.Context(), boardmem.New()
	hook := &trigger.Hook{TenantID: "acme", ID: "issues"}
	id := trigger.HookEffectID(trigger.EventID(hook.TenantID, 1), hook.ID, "write")
	_, err := store.EffectMaterialize(ctx, hook.TenantID, []trigger.Effect{{
		ID: id, TenantID: hook.TenantID, Kind: trigger.KindProjection, HookID: hook.ID, Lane: trigger.LaneHook(hook.ID),
		State: trigger.StateFailed, Replay: trigger.ReplaySafe, CreatedAt: store.Now(), UpdatedAt: store.Now(),
		Errors: []trigger.AttemptError{{Status: http.StatusUnauthorized}},
	}})
	require.NoError(t, err)
	replays := 0
	for range 10 {
		require.NoError(t, ReplayFailed(ctx, store, hook))
		row, err := store.EffectGet(ctx, hook.TenantID, id)
		require.NoError(t, err)
		failed, err := store.EffectUpdateMany(ctx, []trigger.Effect{*row}, trigger.SetField("state", trigger.StateFailed, trigger.StatePending))
		require.NoError(t, err)
		replays += failed
	}
	require.Equal(t, replaysMax, replays)
}
