package cli

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/base/httpcall"
	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/manage/githubconnect"
)

// A token is sent only for the server that it belongs to, as GitHub's own tool does it.
func TestTokensForGitHub(t *testing.T) {
	const hub, enterprise, there = "of-github.com", "of-an-enterprise", "https://ghe.example"
	var sent *api.ConnectBody
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		sent = &api.ConnectBody{}
		_ = json.NewDecoder(r.Body).Decode(sent)
		api.WriteProblem(w, http.StatusForbidden, "enough is known")
	}))
	t.Cleanup(srv.Close)
	t.Setenv("TRIGGERD_SERVER", srv.URL)
	t.Setenv("TRIGGERD_TENANT", "acme")
	t.Setenv("TRIGGERD_TOKEN", api.TokenPrefix+strings.Repeat("x", 43))
	names := []string{"GH_TOKEN", "GITHUB_TOKEN", "GH_ENTERPRISE_TOKEN", "GITHUB_ENTERPRISE_TOKEN", "GH_HOST"}
	for _, c := range []struct {
		env   string
		args  []string
		token string
		first string // what is to be followed, if that is not as it was written
	}{
		{"GITHUB_TOKEN=" + hub, []string{"octo/hello"}, hub, ""},
		{"GITHUB_TOKEN=x GH_TOKEN=" + hub, []string{"https://github.com/octo/hello", "octo"}, hub, ""},
		{"GITHUB_TOKEN=x GH_TOKEN=x", []string{there + "/octo/hello"}, "", ""},
		{"GITHUB_TOKEN=x GH_ENTERPRISE_TOKEN=" + enterprise, []string{there + "/octo/hello"}, enterprise, ""},
		{"GITHUB_TOKEN=x GITHUB_ENTERPRISE_TOKEN=" + enterprise, []string{"octo/hello", there + "/orgs/octo/projects/5"}, enterprise, ""},
		{"GH_ENTERPRISE_TOKEN=x", []string{"octo/hello"}, "", ""},
		{"GITHUB_TOKEN=x GH_ENTERPRISE_TOKEN=" + enterprise + " GH_HOST=ghe.example", []string{"octo/hello"}, enterprise, there + "/octo/hello"},
		{"GITHUB_TOKEN=" + hub + " GH_HOST=ghe.example", []string{"https://github.com/octo/hello"}, hub, ""},
		{"GITHUB_TOKEN=" + hub + " GH_HOST=github.com", []string{"octo/hello"}, hub, ""},
		{"GITHUB_TOKEN=x", []string{"--board", "work"}, "", ""}, // such a board only gets webhooks
	} {
		for _, name := range names {
			t.Setenv(name, "")
		}
		for _, kv := range strings.Fields(c.env) {
			name, value, _ := strings.Cut(kv, "=")
			t.Setenv(name, value)
		}
		sent = nil
		r := command(t, append([]string{"github", "connect"}, c.args...)...)
		require.Equal(t, c.token == "" && strings.HasPrefix(c.args[0], there), strings.Contains(r.err, "is in GH_ENTERPRISE_TOKEN"), c)
		require.NotNil(t, sent, c)
		require.Equal(t, c.token, sent.Token, c)
		if c.first != "" {
			require.Equal(t, c.first, sent.Follow[0], c)
		}
	}
	sent = nil
	r := command(t, "github", "connect", "https://github.com/octo/hello", there+"/octo/hello")
	require.Equal(t, exit.Failed, r.code)
	require.Contains(t, r.err, "follow[1]: is on a different server")
	require.Nil(t, sent)
}

// The commonest mistake is an address that GitHub can't reach.
func TestConnectSaysWhyNoWebhookComes(t *testing.T) {
	made := api.Connected{Steps: []githubconnect.Step{{Name: "webhook", State: githubconnect.OK, Text: "octo/hello sends Issues"}, {Name: "deliveries", State: githubconnect.Waits, Text: "No webhook has arrived yet"}}}
	made.Hook.Name = "github"
	looked := api.Checked{Steps: []githubconnect.Step{{Name: "webhook", State: githubconnect.Failed, Text: "GitHub could not deliver the latest webhook", Do: "Open the port"}, made.Steps[1]}}
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.Method == http.MethodPost:
			httpcall.WriteJSON(w, http.StatusOK, made)
		case r.URL.Query().Has("lately"):
			httpcall.WriteJSON(w, http.StatusOK, api.Checked{Steps: made.Steps[1:]})
		default:
			httpcall.WriteJSON(w, http.StatusOK, looked)
		}
	}))
	t.Cleanup(srv.Close)
	t.Setenv("TRIGGERD_SERVER", srv.URL)
	t.Setenv("TRIGGERD_TENANT", "acme")
	t.Setenv("TRIGGERD_TOKEN", api.TokenPrefix+strings.Repeat("x", 43))
	t.Setenv("GITHUB_TOKEN", "x")
	r := command(t, "github", "connect", "octo/hello", "--wait", "50ms")
	require.Equal(t, exit.Troubles, r.code, r)
	require.Contains(t, r.out, "✗ GitHub could not deliver the latest webhook.\n  Open the port\n")
	require.NotContains(t, r.out, "{")
	looked.Steps = made.Steps
	r = command(t, "github", "connect", "octo/hello", "--wait", "50ms")
	require.Equal(t, exit.Done, r.code, "a person may still have to add the webhook")
}
