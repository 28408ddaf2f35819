package web

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestConnectingOffersAMinimalConnection(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ form, follow string }{
		"github": {"/w/acme/connect", "octo/hello"},
		"gitea":  {"/w/acme/trackers/gitea", "https://git.example.com/octo/hello"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := setup(t)
			editor := s.as(t, trigger.RoleEditor)
			require.Contains(t, editor.get(t, c.form).Body, `name="minimal"`)
			editor.post(t, c.form, "follow", c.follow, "board", "tidy", "minimal", "on")
			editor.post(t, "/w/acme/connect/"+name) // which also follows the installation of an App
			hook, err := s.Mem.Hooks().Get(t.Context(), "acme", name)
			require.NoError(t, err)
			require.True(t, hook.SyncsComments())
			require.False(t, hook.SyncsBlockers())
			require.False(t, hook.TakesCommands())
			require.False(t, hook.LinkPullRequests)
			require.Empty(t, hook.StatusLabels)
		})
	}
}
