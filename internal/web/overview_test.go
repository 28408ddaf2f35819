package web

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestOverview(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.Subscribe(t)
	s.run(t)
	viewer := s.as(t, trigger.RoleViewer).get(t, "/w/acme/overview")
	require.Contains(t, viewer.Body, "Launches by hour")
	require.NotContains(t, viewer.Body, "Replicas")
	require.NotContains(t, viewer.Body, "Pause all")

	v := s.as(t, trigger.RoleEditor)
	got := v.post(t, "/w/acme/pause", "note", "lunch")
	require.Equal(t, "/w/acme/overview", got.Path)
	require.Contains(t, got.Body, "<bdi>lunch")
	require.NotContains(t, got.Body, "Pause all")
	require.NotContains(t, v.post(t, "/w/acme/resume").Body, "<bdi>lunch")
	v.post(t, "/w/acme/bots/"+servertest.BotID+"/pause", "note", "it moves")
	require.Contains(t, v.get(t, "/w/acme/overview").Body, "<bdi>it moves")
	require.NotContains(t, v.post(t, "/w/acme/resume", "bot", servertest.BotID).Body, "<bdi>it moves")

	require.Contains(t, s.as(t, trigger.RoleAdmin).get(t, "/w/acme/overview").Body, "Replicas")
}

func TestAnAdminOnlyPause(t *testing.T) {
	t.Parallel()
	s := setup(t)
	admin := s.as(t, trigger.RoleAdmin)
	editor := s.as(t, trigger.RoleEditor)
	require.Contains(t, admin.get(t, "/w/acme/overview").Body, `name="admin_only"`)
	require.NotContains(t, editor.get(t, "/w/acme/overview").Body, "admin_only")
	require.NotContains(t, editor.post(t, "/w/acme/pause").Body, "admin_only")
	require.Contains(t, admin.get(t, "/w/acme/overview").Body, "Make admin-only")
	require.Contains(t, admin.post(t, "/w/acme/pause", "note", "unpaid", "admin_only", "on").Body, ">Resume<")

	require.Contains(t, editor.post(t, "/w/acme/resume").Body, "only an admin can resume")
	shown := editor.get(t, "/w/acme/overview").Body
	require.Contains(t, shown, "Only an admin can resume them.")
	require.NotContains(t, shown, ">Resume<")
	editor.post(t, "/w/acme/bots/new", "kind", "echo", "name", "greeter")
	shown = editor.get(t, "/w/acme/bots/greeter").Body
	require.Contains(t, shown, "Pause…")
	require.NotContains(t, shown, ">Resume<", "that button can't end a tenant's pause")
	require.Contains(t, admin.get(t, "/workspaces").Body, "<td>paused</td>")
	require.NotContains(t, admin.post(t, "/w/acme/resume").Body, "unpaid")
}

func TestSettings(t *testing.T) {
	t.Parallel()
	s := setup(t)
	require.Equal(t, http.StatusNotFound, s.as(t, trigger.RoleEditor).get(t, "/w/acme/settings").Status)
	v := s.as(t, trigger.RoleAdmin)
	got := v.post(t, "/w/acme/settings", "name", "for mona", "role", "editor")
	token := shownSecret.FindStringSubmatch(got.Body)
	require.NotNil(t, token, got.Body)
	got = v.get(t, "/w/acme/settings")
	require.Contains(t, got.Body, "for mona")
	require.NotContains(t, got.Body, token[1])
	all, err := s.Mem.Tokens().List(t.Context(), "")
	require.NoError(t, err)
	for _, made := range all {
		if made.Name == "for mona" {
			require.Equal(t, []any{"acme", trigger.RoleEditor}, []any{made.TenantID, made.Role})
			require.Contains(t, v.post(t, "/w/acme/settings/revoke", "token", made.ID).Body, "revoked")
		}
	}
	require.NotContains(t, v.get(t, "/w/acme/settings").Body, "<b>for mona</b>")
}
