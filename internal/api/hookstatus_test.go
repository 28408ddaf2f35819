package api

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestAHookSaysHowFarItFollowsGitHub(t *testing.T) {
	t.Parallel()
	b := setup(t)
	viewer := b.role(t, trigger.RoleViewer, "acme", "v")
	status := func() *HookGitHub {
		return body[Hook](t, b.ask(t, viewer, "GET", "acme/hooks/"+servertest.HookID, "", ""), 200).GitHub
	}
	require.Nil(t, status(), "it has no token")
	hook, err := b.Mem.Hooks().Get(t.Context(), "acme", servertest.HookID)
	require.NoError(t, err)
	hook.Token, hook.Revision = "sealed", hook.Revision+1
	require.NoError(t, b.Mem.Hooks().Save(t.Context(), hook))
	require.Equal(t, &HookGitHub{}, status(), "it has just begun")

	now := b.Mem.Now().Truncate(time.Second).UTC()
	require.NoError(t, b.Mem.HookStates().Save(t.Context(), &trigger.HookState{
		TenantID: "acme", ID: trigger.HookFollowID(hook.ID), Revision: 1, At: now, Follow: &trigger.HookFollow{
			AskedAt: now, NextAt: now, Missed: 3, MissedAt: now, Problem: "why", Imported: []int64{1, 2}, Import: trigger.HookImport{BeganAt: now, Done: 12, Total: 10},
		},
	}))
	require.Equal(t, &HookGitHub{
		Repositories: 2, AskedAt: now, NextAt: now, Missed: 3, MissedAt: now, Problem: "why", Import: &HookImport{BeganAt: now, Done: 12, Total: 12},
	}, status())
}

// A hook that can't follow GitHub, or refuses what it sends, is a trouble until somebody edits it.
func TestHookTroubles(t *testing.T) {
	t.Parallel()
	b := setup(t)
	viewer := b.role(t, trigger.RoleViewer, "acme", "v")
	look := func() (kinds []ops.TroubleKind) {
		t.Helper()
		status := body[ops.HealthReport](t, b.ask(t, viewer, "GET", "acme/status", "", ""), 200).Troubles
		for i := range status {
			require.Equal(t, servertest.HookID, status[i].Hook)
			kinds = append(kinds, status[i].Kind)
		}
		require.Len(t, body[ops.CauseList](t, b.ask(t, viewer, "GET", "acme/effects/causes", "", ""), 200).Hooks, len(kinds))
		return kinds
	}
	require.Empty(t, look())
	hook, err := b.Mem.Hooks().Get(t.Context(), "acme", servertest.HookID)
	require.NoError(t, err)
	hook.Token, hook.Revision = hook.Secret, hook.Revision+1 // status checks that the token can be opened
	require.NoError(t, b.Mem.Hooks().Save(t.Context(), hook))
	now := b.Mem.Now()
	for _, state := range []trigger.HookState{
		{ID: trigger.HookFollowID(hook.ID), Follow: &trigger.HookFollow{Revision: hook.Revision, Problem: "no longer accepts the token"}},
		{ID: trigger.HookDeliveriesID(hook.ID), Deliveries: []trigger.HookDelivery{{At: now, Webhook: 1, Status: trigger.DeliveryRefused}, {At: now, Webhook: 1, Status: trigger.DeliveryAccepted}}},
	} {
		state.TenantID, state.Revision, state.At = "acme", 1, now
		require.NoError(t, b.Mem.HookStates().Save(t.Context(), &state))
	}
	require.Equal(t, []ops.TroubleKind{ops.TroubleHook, ops.TroubleWebhook}, look())
	hook.Revision, hook.UpdatedAt = hook.Revision+1, now.Add(time.Second)
	require.NoError(t, b.Mem.Hooks().Save(t.Context(), hook))
	require.Empty(t, look())
}
