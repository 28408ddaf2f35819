package web

import (
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// invite returns the path and query of a new invitation's link.
func (v *visitor) invite(t *testing.T, name, role string) string {
	t.Helper()
	got := v.submit(t, v.get(t, "/w/acme/settings"), "person", "person", name, "access", role)
	link := regexp.MustCompile(`<code id="new-link">([^<]+)`).FindStringSubmatch(got.Body)
	require.NotNil(t, link, got.Body)
	require.Contains(t, got.Body, "works only on the server’s own machine")
	return strings.TrimPrefix(link[1], v.s.URL)
}

func TestInvitationSignsAColleagueIn(t *testing.T) {
	t.Parallel()
	s := setup(t)
	admin := s.as(t, trigger.RoleAdmin)
	link := admin.invite(t, " Maria ", "editor")
	require.Contains(t, admin.get(t, "/w/acme/settings").Body, "has not accepted yet")
	require.Contains(t, admin.get(t, link).Body, "already signed in")
	require.Equal(t, http.StatusOK, s.visit(t).get(t, link).Status, "a chat program's preview")
	code := strings.TrimPrefix(link, api.InvitationPath)
	require.Equal(t, "/sign-in", s.visit(t).post(t, "/sign-in", "token", code).Path, "the code is no token")

	maria := s.visit(t)
	page := maria.get(t, link)
	require.Equal(t, "strict-origin", page.Header.Get("Referrer-Policy"))
	require.Contains(t, page.Body, "You are invited as Maria.")
	s.Hidden = append(s.Hidden, code)
	s.Store.Fail("TokenSave")
	require.Equal(t, http.StatusServiceUnavailable, maria.submit(t, page, "code").Status)
	s.Store.Heal()
	token := shownSecret.FindStringSubmatch(maria.submit(t, page, "code").Body)
	require.NotNil(t, token)
	s.Hidden = append(s.Hidden, token[1])
	require.Contains(t, maria.get(t, "/").Body, "<b>Maria</b><br>Editor in acme")

	require.Equal(t, http.StatusGone, s.visit(t).submit(t, page, "code").Status)
	require.Equal(t, http.StatusGone, maria.get(t, link).Status)
	require.Contains(t, maria.get(t, "/").Path, "/w/acme", "opening the link again ends no session")
	maria.post(t, "/sign-out")
	require.Contains(t, maria.post(t, "/sign-in", "token", token[1]).Path, "/w/acme")
	require.Equal(t, http.StatusNotFound, maria.post(t, "/w/acme/settings/invite", "person", "Eve", "access", "admin").Status)
}

func TestRevokingAsksFirst(t *testing.T) {
	t.Parallel()
	s := setup(t)
	admin := s.as(t, trigger.RoleAdmin)
	link := admin.invite(t, "Maria", "admin")
	for _, p := range []api.TokenParams{{ID: "local", Name: "local"}, {Name: "first"}, {Name: "admin", Session: true}} {
		p.Role = trigger.RoleAdmin
		_, _, err := api.TokenCreate(t.Context(), s.Mem, p)
		require.NoError(t, err)
	}
	list := admin.get(t, "/w/acme/settings").Body
	require.Equal(t, 3, strings.Count(list, "Created by triggerd"))
	ask := func(name string) seen {
		return admin.get(t, regexp.MustCompile(`href="([^"]+)" aria-label="Revoke ` + name + `"`).FindStringSubmatch(list)[1])
	}
	require.Contains(t, ask("local").Body, "Commands and runners on the server’s machine")
	require.NotContains(t, ask("local").Body, "you will be signed out")
	require.Contains(t, ask("mona").Body, "you will be signed out")
	page := ask("Maria")
	require.Equal(t, http.StatusOK, s.visit(t).get(t, link).Status, "asking revokes nothing")
	require.Equal(t, http.StatusNotFound, s.as(t, trigger.RoleEditor).submit(t, page, "token").Status)
	require.Contains(t, admin.submit(t, page, "token").Body, "was revoked")
	require.Equal(t, http.StatusGone, s.visit(t).get(t, link).Status)
}
