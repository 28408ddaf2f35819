package web

import (
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestStart(t *testing.T) {
	t.Parallel()
	s := setup(t)
	require.NotContains(t, s.as(t, trigger.RoleViewer).get(t, "/w/acme/start").Body, "practice board")
	v := s.as(t, trigger.RoleEditor)
	require.Contains(t, v.get(t, "/w/acme/start").Body, "Create a practice board")
	require.Equal(t, "/w/acme/boards/practice", v.post(t, "/w/acme/start").Path)
	_, err := s.Mem.Boards().Get(t.Context(), "acme", "practice")
	require.NoError(t, err)
}

// emptySite has no tenant.
func emptySite(t *testing.T) *site {
	t.Helper()
	s := setup(t)
	for _, id := range []string{"acme", "other"} {
		require.NoError(t, s.Mem.Tenants().Delete(t.Context(), "", id, 1))
		for purged := 1; purged > 0; {
			var err error
			purged, err = s.Mem.TenantPurge(t.Context(), id, 100)
			require.NoError(t, err)
		}
	}
	return s
}

// An admin of a new server gets a workspace with the first board.
func TestStartAnew(t *testing.T) {
	t.Parallel()
	v := emptySite(t).as(t, trigger.RoleAdmin)
	got := v.get(t, "/")
	require.Equal(t, "/start", got.Path)
	require.Equal(t, "/w/home/boards/practice", v.post(t, "/start").Path)
	first := v.get(t, "/")
	require.Equal(t, "/w/home/boards/practice", first.Path)
	require.Regexp(t, `triggerd lets the users of your application.*href="/manual/your-application"`, first.Body)
	require.Equal(t, "/w/home/connect", v.post(t, "/start", "do", "connect").Path)
}

var shownSecret = regexp.MustCompile(`<code id="[a-z-]*(?:secret|token)">([^<]+)</code>`)
