package web

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAPersonReachesEachOfTheirTenantsUntilRevoked(t *testing.T) {
	t.Parallel()
	s, _ := openIDSite(t)
	for _, id := range []string{"shop", "sales"} {
		require.NoError(t, s.Mem.Tenants().Save(t.Context(), &trigger.Tenant{ID: id, Revision: 1}))
	}
	s.pages.openID.Access = []Access{
		{"devs", trigger.RoleEditor, "gone"},
		{"devs", trigger.RoleEditor, "shop"},
		{"domain:example.com", trigger.RoleViewer, "acme"},
		{"devs", trigger.RoleEditor, "acme"},
		{"sales", trigger.RoleEditor, "sales"},
		{"everyone", trigger.RoleAdmin, ""},
	}
	browsers := []*visitor{s.visit(t), s.visit(t)}
	for _, mona := range browsers {
		require.Regexp(t, `(?s)Editor in shop.*Switch to acme`, mona.get(t, "/sign-in/openid?to=/w/shop/runs").Body)
		require.Regexp(t, `(?s)Viewer in acme.*Switch to shop`, mona.get(t, "/w/acme/runs").Body)
		require.Equal(t, http.StatusNotFound, mona.get(t, "/w/sales/runs").Status)
	}
	const revoke = "/w/acme/settings/revoke-person"
	editorPage := s.as(t, trigger.RoleEditor)
	require.Equal(t, http.StatusNotFound, editorPage.post(t, revoke, "person", "mona@example.com").Status)

	admin := s.as(t, trigger.RoleAdmin)
	require.Equal(t, 1, strings.Count(admin.get(t, "/w/acme/settings").Body, `aria-label="Revoke mona@example.com"`))
	require.Contains(t, admin.get(t, revoke+"?person=mona@example.com").Body, "revokes 2 tokens")
	require.Contains(t, admin.post(t, revoke, "person", "mona@example.com").Body, "was revoked")
	for _, mona := range browsers {
		require.Equal(t, "/sign-in", mona.get(t, "/w/acme/runs").Path)
	}

	admin.post(t, revoke, "person", "nobody")
	require.Contains(t, admin.get(t, "/w/shop/settings?log=fleet").Body, `class="narrow">(refused)`, "a phone hides the column of outcomes")

	for query, want := range map[string]string{
		"who=Mona@example.com&since=1d":     "sign in <span",
		"who=bob":                           "No entries",
		"until=1d":                          "No entries",
		"object=trigger":                    "No entries",
		"log=fleet&object=mona@example.com": "revoke person",
		"since=soon":                        "Since must be an age",
	} {
		require.Contains(t, admin.get(t, "/w/shop/settings?"+query).Body, want, query)
	}
}
