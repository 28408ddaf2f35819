package web

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAnAdminPausesAndResumesAllTenants(t *testing.T) {
	t.Parallel()
	s := setup(t)
	require.Equal(t, http.StatusOK, s.Send(t, s.token(t, trigger.RoleAdmin), http.MethodPut, "/v1/tenants/acme", "*", `{"name":"Acme Corp"}`).Status)
	admin, editor := s.as(t, trigger.RoleAdmin), s.as(t, trigger.RoleEditor)
	pauses := func() []trigger.Pause {
		list, err := s.Mem.Pauses().List(t.Context(), "")
		require.NoError(t, err)
		return list
	}
	editor.post(t, "/workspaces", "fleet", "pause")
	require.Empty(t, pauses())

	admin.get(t, "/workspaces").shows(t, "Pause all tenants…")
	got := admin.post(t, "/workspaces", "fleet", "pause", "note", "moving the database")
	got.shows(t, "The launches of all tenants are paused.", "moving the database", "paused with all tenants", "Resume all tenants")
	require.NotContains(t, got.Body, "<td>active</td>")
	require.Empty(t, pauses()[0].TenantID)

	editor.get(t, "/w/acme/overview").shows(t, "Pause the launches of Acme Corp…", "All tenants have been paused since")
	editor.post(t, "/w/acme/pause").shows(t, "The launches of Acme Corp are paused.")
	const stillWait = "Launches still wait, because all tenants are paused."
	editor.post(t, "/w/acme/resume").shows(t, "The pause of Acme Corp has ended. "+stillWait)
	editor.post(t, "/w/acme/bots/implementer/resume").shows(t, stillWait)
	editor.post(t, "/workspaces", "fleet", "resume")
	require.Len(t, pauses(), 1)

	admin.post(t, "/workspaces", "fleet", "resume")
	require.Empty(t, pauses())
	require.NotContains(t, editor.post(t, "/w/acme/resume").Body, "still wait")
}

func TestAPauseIsDescribedInASentence(t *testing.T) {
	t.Parallel()
	v := setup(t).as(t, trigger.RoleEditor)
	v.post(t, "/w/acme/bots/implementer/pause")
	v.post(t, "/w/acme/pause", "note", "maintenance")
	v.get(t, "/w/acme/overview").shows(t, "The launches of acme have been paused since", "implementer has been paused since")
	require.Regexp(t, `Since <time[^>]*>[^<]*</time>, by [^<]+: maintenance`, v.get(t, "/w/acme/attention").Body)
}

func TestARunSaysThatItWaitsForAPause(t *testing.T) {
	t.Parallel()
	for pause, why := range map[string]string{
		"/w/acme/triggers/sweep/pause":   "the trigger is paused",
		"/w/acme/bots/implementer/pause": "implementer is paused",
		"/w/acme/pause":                  "the tenant is paused",
	} {
		s := setup(t)
		token := s.token(t, trigger.RoleEditor)
		s.do(t, token, http.MethodPost, "/subscriptions", `{"name":"sweep","on":{"board":"issues","schedule":"0 0 * * *"},"if":{"columns":["todo"]},"bot":"implementer"}`, nil)
		s.cardIn(t, token, "Invoice", "todo")
		v := s.as(t, trigger.RoleEditor)
		v.post(t, pause)
		page := v.get(t, "/w/acme/triggers/sweep/run-all")
		page.shows(t, "The run will wait, because "+why+".")
		v.submit(t, page, "shown").shows(t, "The run of sweep for 1 card waits, because "+why+".")
	}
}
