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
)

func TestConnectPrintsTheURLAndTheSecretOnTheirOwnLines(t *testing.T) {
	made := api.Connected{Address: "https://triggerd.example/v1/tenants/acme/hooks/jira"}
	made.Hook.Name = "jira"
	made.Hook.Provider = "jira"
	made.Hook.Secret = "of-a-test"
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { httpcall.WriteJSON(w, http.StatusOK, made) }))
	t.Cleanup(srv.Close)
	t.Setenv("TRIGGERD_SERVER", srv.URL)
	t.Setenv("TRIGGERD_TENANT", "acme")
	t.Setenv("TRIGGERD_TOKEN", api.TokenPrefix+strings.Repeat("x", 43))
	r := command(t, "connect", "jira", "https://jira.example/browse/ENG")
	require.Equal(t, exit.Done, r.code, r)
	require.Contains(t, r.out, "\n  URL     "+made.Address+"\n  Secret  of-a-test\n")
}

func TestGitHubConnectAsksForPayloads(t *testing.T) {
	var sent api.ConnectBody
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_ = json.NewDecoder(r.Body).Decode(&sent) // other requests have no body
		w.WriteHeader(http.StatusUnprocessableEntity)
	}))
	t.Setenv("TRIGGERD_SERVER", srv.URL)
	t.Setenv("TRIGGERD_TENANT", "acme")
	t.Setenv("TRIGGERD_TOKEN", api.TokenPrefix+strings.Repeat("x", 43))
	t.Setenv("GITHUB_TOKEN", "of-a-test")
	r := command(t, "github", "connect", "octo/hello", "--payload")
	srv.Close()
	require.True(t, sent.Payload, r)
}

func TestConnectExplainsADeniedAddress(t *testing.T) {
	t.Setenv("GITEA_TOKEN", "of-a-test")
	gitea := httptest.NewServer(http.NotFoundHandler())
	defer gitea.Close()
	newPullServer(t).expect(t, "connect gitea "+gitea.URL+"/octo/hello", exit.Failed,
		"^triggerd: The server may not connect to "+gitea.URL+".*--bot-networks.* for a tracker on the same machine\n$")
}
