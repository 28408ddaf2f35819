package web

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestSignIn(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.visit(t)
	got := v.get(t, "/workspaces")
	require.Equal(t, "/sign-in", got.Path)
	require.Contains(t, got.Body, `name="to" value="/workspaces"`, "it leads back")
	require.Equal(t, policy, got.Header.Get("Content-Security-Policy"))

	got = v.post(t, "/sign-in", "token", "trg_s3cret", "to", "/workspaces")
	require.Equal(t, http.StatusUnprocessableEntity, got.Status)
	require.Contains(t, got.Body, "Token is unknown, expired or revoked")

	got = v.post(t, "/sign-in", "token", s.token(t, trigger.RoleBot))
	require.Contains(t, got.Body, "belongs to a bot")

	got = v.post(t, "/sign-in", "token", s.token(t, trigger.RoleAdmin), "to", "/workspaces")
	require.Equal(t, "/workspaces", got.Path)
	require.Contains(t, got.Body, "acme")

	require.Equal(t, "/sign-in", v.post(t, "/sign-out").Path)
	require.Equal(t, "/sign-in", v.get(t, "/workspaces").Path)
}

func TestSignInLeadsToThisServerOnly(t *testing.T) {
	t.Parallel()
	for _, to := range []string{"https://example.com/", "//example.com", `/\example.com`, "javascript:alert(1)", "w/acme", ""} {
		require.False(t, isPage(to), to)
	}
	require.True(t, isPage("/w/acme/runs?state=failed"))
}

func TestARevokedTokenEndsItsSession(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleAdmin)
	require.Equal(t, "/workspaces", v.get(t, "/workspaces").Path)
	tokens, err := s.Mem.Tokens().List(t.Context(), "")
	require.NoError(t, err)
	for _, token := range tokens {
		token.RevokedAt, token.Revision = s.Mem.Now(), token.Revision+1
		require.NoError(t, s.Mem.Tokens().Save(t.Context(), &token))
	}
	require.Equal(t, "/sign-in", v.get(t, "/workspaces").Path)
}

func TestOtherSitesCanNotPost(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleAdmin)
	req := v.form(t, "/workspaces", "id", "evil")
	req.Header.Set("Origin", "https://example.com")
	require.Equal(t, http.StatusForbidden, v.do(t, req).Status)
	_, err := s.Mem.Tenants().Get(t.Context(), "", "evil")
	require.Error(t, err)
}

func TestWorkspaces(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleAdmin)
	got := v.post(t, "/workspaces", "id", "ACME")
	require.Equal(t, http.StatusUnprocessableEntity, got.Status)
	require.Contains(t, got.Body, `value="ACME"`, "what was typed stays")
	require.Contains(t, v.post(t, "/workspaces", "id", "  ").Body, `aria-invalid="true"`)
	require.Contains(t, v.post(t, "/workspaces", "id", "my-team").Path, "/w/my-team")
	got = v.get(t, "/w/my-team/nothing-here")
	require.Equal(t, http.StatusNotFound, got.Status)
	require.Contains(t, got.Body, "Page not found")

	viewer := s.as(t, trigger.RoleViewer)
	require.Contains(t, viewer.get(t, "/workspaces").Path, "/w/acme")
	require.Equal(t, http.StatusNotFound, viewer.get(t, "/w/other").Status)
}

// A page says that the database is away, and does not wait for it.
func TestNoStore(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleAdmin)
	s.Store.Fail("TokenByHash")
	got := v.get(t, "/workspaces")
	require.Equal(t, http.StatusServiceUnavailable, got.Status)
	require.Contains(t, got.Body, "The database is unreachable")
	s.Store.Heal()
	require.Equal(t, http.StatusOK, v.get(t, "/workspaces").Status, "the session goes on")
}

// The audit log has who signed in, and the visitor's address for what he changes.
func TestTheAuditLogKnowsVisitors(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.visit(t)
	require.Equal(t, http.StatusOK, v.get(t, s.pages.SignInLink()).Status)
	v.post(t, "/workspaces", "id", "my-team")
	entries, err := s.Mem.Audit().List(t.Context(), "")
	require.NoError(t, err)
	var operations []string
	for _, e := range entries {
		require.Equal(t, "127.0.0.1", e.Address)
		require.Equal(t, "admin", e.TokenName)
		require.Equal(t, trigger.AuditDone, e.Outcome)
		operations = append(operations, e.Operation)
	}
	require.ElementsMatch(t, []string{"sign-in", "create-tenant"}, operations)
}
