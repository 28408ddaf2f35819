package web

import (
	"net/http"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestTheFirstUserGetsANameAndReturns(t *testing.T) {
	t.Parallel()
	s := setup(t)
	link := s.pages.SignInLink()
	v := s.visit(t)
	v.get(t, link)
	const board, ask = "/w/acme/boards/issues", `aria-label="Your name"`
	page := v.get(t, board).Body
	require.Contains(t, page, ask)
	require.Contains(t, page, "Use your login on GitHub")
	require.NotContains(t, page, `action="/sign-out"`, "signing out asks for a name first")
	require.Contains(t, v.get(t, "/w/acme/name?leaving").Body, "Sign out anyway")

	for name, want := range map[string]string{" ": "is required", "trg_pasted": "must be a name", "@trg_pasted": "must be a name", "a\x00b": "control character"} {
		got := v.post(t, "/w/acme/name", "name", name)
		require.Equal(t, http.StatusUnprocessableEntity, got.Status)
		require.Contains(t, got.Body, want)
		require.NotContains(t, got.Body, "trg_pasted")
	}
	welcome := v.post(t, "/w/acme/name", "name", " @ana ").Body
	require.Contains(t, welcome, "You are signed in as ana.")
	token := regexp.MustCompile(`trg_[\w-]+`).FindString(welcome)
	require.NotContains(t, v.post(t, "/w/acme/name", "name", "ana").Body, "trg_", "reloading creates no second token")
	require.NotContains(t, v.get(t, board).Body, ask)

	tokens, err := s.Mem.Tokens().List(t.Context(), "")
	require.NoError(t, err)
	active := make(map[string]bool)
	for _, token := range tokens {
		active[token.Name] = token.Active(s.Mem.Now())
	}
	require.Len(t, tokens, 2)
	require.Equal(t, map[string]bool{"admin": false, "ana": true}, active)

	v.post(t, "/sign-out")
	require.Contains(t, v.get(t, link).Body, "triggerd tokens invite NAME --role admin")
	require.Contains(t, v.post(t, "/sign-in", "token", token, "to", board).Body, "<b>ana</b>")
}

func TestOnlyANamelessAdminGetsAToken(t *testing.T) {
	t.Parallel()
	s := setup(t)
	for _, role := range []trigger.Role{trigger.RoleViewer, trigger.RoleEditor, trigger.RoleAdmin} {
		v := s.as(t, role)
		require.NotContains(t, v.get(t, "/w/acme/boards/issues").Body, "our name")
		require.NotContains(t, v.post(t, "/sign-in/name", "name", "eve").Body, "trg_")
	}
}

func TestAnAssigneeFieldSuggestsColleagues(t *testing.T) {
	t.Parallel()
	s := setup(t)
	s.put(t, "c1", "todo")
	invited := s.as(t, trigger.RoleAdmin).post(t, "/w/acme/settings/invite", "person", `Ana "A" Silva`, "access", "viewer").Body
	require.Contains(t, invited, "Use their login on GitHub")
	require.Contains(t, s.as(t, trigger.RoleEditor).get(t, "/w/acme/cards/c1").Body,
		`<datalist id="card-people-known"><option value="Ana &#34;A&#34; Silva"></datalist>`)
}
