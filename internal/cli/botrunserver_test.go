//go:build unix

package cli

import (
	"encoding/json"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func (s *scriptSite) client() *client.Client {
	token, err := os.ReadFile(s.flags[3])
	require.NoError(s.t, err)
	c, err := client.New(client.Params{URL: s.flags[1], Token: string(token)})
	require.NoError(s.t, err)
	s.t.Cleanup(c.Close)
	return c
}

// call gets a path below the tenant, or posts a body to it.
func (s *scriptSite) call(path string, body, out any) {
	request := client.Request{Method: http.MethodGet, Path: call.TenantPath("acme") + "/" + path}
	if body != nil {
		request.Method = http.MethodPost
		request.Body = body
	}
	_, err := s.client().Do(s.t.Context(), request, out)
	require.NoError(s.t, err)
}

func (s *scriptSite) troubles() []ops.Trouble {
	var report ops.HealthReport
	s.call("status", nil, &report)
	return report.Troubles
}

func TestALaunchNamesItsRepository(t *testing.T) {
	t.Parallel()
	s := newScriptSite(t)
	s.ok(t, "triggers", "edit", "ship", "--arg", "repository=https://github.com/Octo/Docs.git")
	s.ok(t, "boards", "edit", "work", "--column", "later", "--column", "ready")
	fetch := output.Item{"fetch": "first-fetch", "instance": "laptop", "repositories": []string{"git@github.com:Octo/App.git", "octo/app"}}
	s.call("bots/me/fetch", fetch, nil)
	require.Regexp(t, `"repositories": \[\s+"octo/app"\s+\]`, s.ok(t, "bots", "who", "me", "-o", "json"))

	const why = "no runner is running for the repository octo/docs"
	s.card("Fix")
	s.await(why, "triggers", "explain", "--card", "work-1", "-o", "json")
	require.Contains(t, s.ok(t, "launches", "show", "1/ship"), why)
	require.Contains(t, s.troubles()[0].Cause, why)
	s.ok(t, "cards", "create", "Next", "--board", "work", "--column", "later")
	var preview struct{ Items []ops.Preview }
	s.call("cards/work-2/preview", output.Item{"column": "ready"}, &preview)
	require.Equal(t, why, preview.Items[0].Waits[0].Short)

	fetch["repositories"] = []string{"octo/app", "/srv/app"}
	require.ErrorContains(t, s.client().Post(t.Context(), call.TenantPath("acme", "bots", "me", "fetch"), fetch, nil), "repositories[1]: must be a repository")
}

func TestStrandedWorkNeedsAttention(t *testing.T) {
	t.Parallel()
	s := newScriptSite(t)
	s.ok(t, "boards", "edit", "work", "--column", "later", "--column", "ready", "--column", "done:terminal")
	var card struct{ ID string }
	require.NoError(t, json.Unmarshal([]byte(s.ok(t, "cards", "create", "Fix", "--board", "work", "--column", "done", "-o", "json")), &card))
	fetch := output.Item{"fetch": "first-fetch", "instance": "laptop", "stranded": []trigger.Stranded{{CardID: card.ID, Dir: "/src/it's", Reason: "it has 2 uncommitted files"}}}
	s.call("bots/me/fetch", fetch, nil)
	var causes ops.CauseList
	s.call("effects/causes", nil, &causes)
	require.Equal(t, []ops.Trouble{{
		Kind: ops.TroubleStranded, Severity: ops.SeverityInfo, Tenant: "acme", Bot: "me", Count: 1, Card: "work-1", Instance: "laptop", Dir: "/src/it's",
		Cause: "it has 2 uncommitted files",
		Next:  "On that machine, commit and push what you need. Then run `git worktree remove --force '/src/it'\\''s'` in the clone.",
	}}, causes.Stranded)
	require.Equal(t, causes.Stranded, s.troubles())

	s.ok(t, "cards", "move", "work-1", "--to", "later")
	require.Empty(t, s.troubles(), "the card is no longer finished")
	s.ok(t, "cards", "move", "work-1", "--to", "done")
	require.Len(t, s.troubles(), 1)
	delete(fetch, "stranded")
	s.call("bots/me/fetch", fetch, nil)
	require.Empty(t, s.troubles())
}

func TestARunSaysThatNoConnectionFollows(t *testing.T) {
	t.Parallel()
	s := newScriptSite(t)
	s.card("Fix")
	s.report(s.fetchRun(), `{"state": "succeeded", "url": "https://github.com/octo/hello/pull/7", "work": {"branch": "fix"}}`)
	shown := func() string {
		var text []byte
		for _, path := range []string{"cards/work-1/effects", "cards/work-1"} {
			var raw json.RawMessage
			s.call(path, nil, &raw)
			text = append(text, raw...)
		}
		return string(text) + s.ok(t, "runs", "show", "1/ship", "-o", "json")
	}
	require.Equal(t, 3, strings.Count(shown(), "Connect octo/hello with `triggerd connect`"))
	s.ok(t, "connections", "create", "other", "--board", "work", "--open", "ready", "--closed", "ready", "--repository", "octo/docs", "--link-pull-requests")
	require.Contains(t, shown(), "Connect octo/hello")
	s.ok(t, "connections", "create", "hub", "--board", "work", "--open", "ready", "--closed", "ready", "--repository", "Octo/Hello")
	require.Contains(t, shown(), "`triggerd connections edit hub --link-pull-requests`")
	s.ok(t, "connections", "edit", "hub", "--link-pull-requests")
	require.NotContains(t, shown(), "No connection follows")
}
