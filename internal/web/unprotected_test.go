package web

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func TestResumingWarnsOfAVanishedLabel(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	s.do(t, s.token(t, trigger.RoleEditor), http.MethodPost, "/subscriptions", `{"name":"greet","on":{"kinds":["card.created"]},"do":{"comment":"Hello"}}`, nil)
	for _, path := range []string{"/w/acme/resume", "/w/acme/triggers/greet/resume"} {
		sub, err := s.Store.Subscriptions().Get(t.Context(), "acme", "greet")
		require.NoError(t, err)
		sub.Paused = true
		sub.PausedBy = trigger.PausedByTriggerd
		sub.PausedWhy = "pinned is gone"
		sub.Edited(s.Store.Now())
		require.NoError(t, s.Store.Subscriptions().Save(t.Context(), sub))
		v.get(t, "/w/acme/triggers").shows(t, "a protecting label is gone")
		v.post(t, path, "trigger", "greet").shows(t, "It was paused because pinned is gone.")
	}
	require.Contains(t, troubleSection(ops.Trouble{Kind: ops.TroubleSubscriptionPaused, Unprotected: true}), "#renamed-labels")
}
