package gitea_test

import (
	"fmt"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/gitea"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func testTeams(t *testing.T, f *fixture) {
	const robot = giteatest.Robot
	f.Do(t, mona, http.MethodDelete, f.Path("collaborators/"+writer), nil, nil)
	readers := f.Team(t, "read", outsider)
	triagers := f.Team(t, "write", writer)
	i := f.Open(t, outsider, "One")
	check := func(why string, warned bool, trusted ...string) {
		t.Helper()
		for _, login := range []string{mona, robot, writer, outsider} {
			trust, err := f.client().Trust(t.Context(), tracker.Account{Login: login, Repo: f.Name})
			require.NoError(t, err)
			require.Equal(t, slices.Contains(trusted, login), trust == tracker.Trusted, "%s: %s", why, login)
		}
		require.Equal(t, tracker.Outsider, f.read(t, i).Issue.Author.Presumed, why)
		steps := f.client().Connect(t.Context(), provider.Setup{})
		if !warned {
			require.Equal(t, "repositories ok, permissions ok", states(steps), why)
			return
		}
		require.Equal(t, "repositories ok, permissions ok, permissions waits", states(steps), why)
		require.Contains(t, steps[2].Text, readers.Name, why)
	}
	check("an owner's token", false, mona, robot, writer)

	f.token = f.Token(t, robot, giteatest.Scopes...)
	check("no team shows its members", true, robot)
	f.Do(t, mona, http.MethodPut, f.Path("collaborators/"+robot), object{"permission": "admin"}, nil)
	check("an admin sees no team's access to single units", true, mona, robot)
	require.Contains(t, f.client().Connect(t.Context(), provider.Setup{})[2].Do, triagers.Name)
	f.Join(t, triagers, robot)
	check("all who may write are known", false, mona, robot, writer)
	f.Team(t, "write")
	check("another team is not", true, mona, robot, writer)
}

func TestAWebhookPresumesNoAccess(t *testing.T) {
	t.Parallel()
	const body = `{"action":"edited","changes":{"body":{"from":""}},"issue":{"id":1,"number":1,"updated_at":"2026-01-02T03:04:05Z"%s},` +
		`"repository":{"full_name":"octo/hello","html_url":"https://git.example.com/octo/hello","private":%t}}`
	for name, c := range map[string]struct {
		user    string
		private bool
		token   trigger.Sealed
	}{
		"without an author":          {},
		"with a token, when private": {`,"user":{"id":7,"login":"guest"}`, true, "sealed"},
	} {
		hook := &trigger.Hook{Credential: c.token, HookSpec: trigger.HookSpec{Provider: "gitea", Server: "https://git.example.com"}}
		d, err := gitea.Gitea.Parse(hook, http.Header{"X-Gitea-Event": {"issues"}}, fmt.Appendf(nil, body, c.user, c.private), time.Now())
		require.NoError(t, err)
		author := d.Reports[0].Issue.Author.Account("gitea", "octo/hello")
		assert.False(t, author.IsZero(), name)
		assert.Equal(t, tracker.Outsider, author.Presumed, name)
	}
}
