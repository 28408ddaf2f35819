package web

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAnAdminSeesTheTenantsNameOnEachPage(t *testing.T) {
	t.Parallel()
	s := setup(t)
	admin := s.as(t, trigger.RoleAdmin)
	created := admin.post(t, "/workspaces", "id", "Müller & Söhne")
	assert.Contains(t, created.Path, "/w/muller-sohne")
	for _, page := range []string{"start", "triggers", "triggers/new", "bots", "runs", "attention", "overview", "settings", "upcoming", "bots/absent"} {
		admin.get(t, "/w/muller-sohne/"+page).hasMarkup(t, "Tenant: </span><bdi>Müller &amp; Söhne</bdi>", "· Müller &amp; Söhne · triggerd</title>")
	}
	assert.NotContains(t, admin.get(t, "/workspaces").Body, `class="tenant"`)
	assert.NotContains(t, s.as(t, trigger.RoleEditor).get(t, "/w/acme/triggers").Body, `class="tenant"`, "an editor has one tenant")
}

func TestATenantTakesANameInAnyScript(t *testing.T) {
	t.Parallel()
	admin := setup(t).as(t, trigger.RoleAdmin)
	admin.post(t, "/workspaces", "id", "販売").hasMarkup(t, "<bdi>販売</bdi>")
	admin.post(t, "/workspaces", "id", "Склад").hasMarkup(t, "<bdi>Склад</bdi>", "/w/tenant-2/")

	blank := admin.post(t, "/workspaces", "id", "   ")
	assert.Equal(t, http.StatusUnprocessableEntity, blank.Status)
	blank.shows(t, "New tenant needs a name")
	assert.NotContains(t, blank.Body, `role="alert"`)
}

func TestTheFormForInvitationsKeepsItsRole(t *testing.T) {
	t.Parallel()
	admin := setup(t).as(t, trigger.RoleAdmin)
	admin.post(t, "/w/acme/settings/invite", "person", "maria", "access", "viewer").hasMarkup(t, `<option value="viewer" selected>`)
}

// hasMarkup is shows for pieces of HTML.
func (s seen) hasMarkup(t *testing.T, pieces ...string) {
	t.Helper()
	for _, piece := range pieces {
		require.Contains(t, s.Body, piece)
	}
}
