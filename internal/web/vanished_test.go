package web

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAVanishedLabelIsShown(t *testing.T) {
	t.Parallel()
	s := setup(t)
	hook, err := s.Mem.Hooks().Get(t.Context(), "acme", servertest.HookID)
	require.NoError(t, err)
	hook.Token = hook.Secret
	hook.Revision++
	require.NoError(t, s.Mem.Hooks().Save(t.Context(), hook))
	require.NoError(t, s.Mem.HookStates().Save(t.Context(), &trigger.HookState{
		TenantID: "acme", ID: trigger.HookComparisonID(hook.ID), Revision: 1, At: s.Mem.Now(), Comparison: &trigger.HookComparison{Vanished: []string{"keep"}},
	}))
	sub := &trigger.Subscription{TenantID: "acme", ID: "kept", SubscriptionSpec: trigger.SubscriptionSpec{BotID: servertest.BotID, When: `"Keep" in card.labels`}}
	sub.Edited(s.Mem.Now())
	require.NoError(t, s.Mem.Subscriptions().Save(t.Context(), sub))

	v := s.as(t, trigger.RoleViewer)
	v.get(t, "/w/acme/triggers/kept").shows(t, "was renamed or deleted on GitHub")
	v.get(t, "/w/acme/attention").shows(t, "kept names a label that has vanished")
}
