//go:build soak

package realagents_test

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/giteatest"
)

// watchHosts gives the runner a proxy that leads nowhere, and returns whether that was asked for a host.
func (m *machine) watchHosts(t *testing.T) (asked func(host string) bool) {
	t.Helper()
	var hosts sync.Map
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		hosts.Store(r.URL.Hostname(), true)
		w.WriteHeader(http.StatusBadGateway)
	}))
	t.Cleanup(proxy.Close)
	m.env = append(m.env, "HTTPS_PROXY="+proxy.URL)
	return func(host string) bool {
		_, found := hosts.Load(host)
		return found
	}
}

// watchModels returns the models that requests to Anthropic's API have named since the last call, including those
// without tools, such as for a title.
func (m *machine) watchModels(t *testing.T) (take func() []string) {
	t.Helper()
	var mu sync.Mutex
	var names []string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		raw, _ := io.ReadAll(r.Body)
		var body struct{ Model string }
		_ = json.Unmarshal(raw, &body)
		mu.Lock()
		names = append(names, body.Model)
		mu.Unlock()
		r.Body = io.NopCloser(bytes.NewReader(raw))
		m.model.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	m.env = append(m.env, "ANTHROPIC_BASE_URL="+server.URL+"/v1")
	return func() []string {
		mu.Lock()
		defer mu.Unlock()
		taken := slices.Compact(names)
		names = nil
		return taken
	}
}

// TestSoakModels checks that the runner names the model, and that requests go where the user has sent them.
func TestSoakModels(t *testing.T) {
	t.Parallel()
	gitea := giteatest.StartGitea(t)
	for _, p := range programs {
		t.Run(p.name, func(t *testing.T) {
			t.Parallel()
			m := newMachine(t, gitea, p, true)
			m.applyTutorial(t)
			chosenModel(t, m)
		})
	}
}

func chosenModel(t *testing.T, m *machine) {
	t.Helper()
	m.connect(t)
	asked := m.watchHosts(t)
	command := "triggerd bots run --bot agent --pull-request --agent " + m.program.name
	if m.program.name == "opencode" {
		opencodeWithoutSettings(t, m, command)
		require.False(t, asked("opencode.ai"), "opencode's own service")
		return
	}
	m.env = append(m.env, "OPENAI_API_KEY=made-up-key", "OPENAI_BASE_URL="+m.model.url+"/v1")
	printed := m.shell(t, command+" --dry-run")
	t.Log(printed)
	require.Regexp(t, `The agent's model is \w.*, its default`, printed)

	for host, variables := range map[string]map[string]string{
		"claude": {
			"bedrock-runtime.eu-west-3.amazonaws.com": "CLAUDE_CODE_USE_BEDROCK=1 AWS_REGION=eu-west-3 AWS_BEARER_TOKEN_BEDROCK=made-up-key",
			"europe-west4-aiplatform.googleapis.com":  "CLAUDE_CODE_USE_VERTEX=1 CLOUD_ML_REGION=europe-west4 ANTHROPIC_VERTEX_PROJECT_ID=own CLAUDE_CODE_SKIP_VERTEX_AUTH=1",
		},
		"gemini": {"aiplatform.googleapis.com": "-u GEMINI_API_KEY -u GOOGLE_GEMINI_BASE_URL GOOGLE_GENAI_USE_VERTEXAI=true GOOGLE_API_KEY=made-up-key"},
	}[m.program.name] {
		m.start(t, "env "+variables+" "+command)
		m.queue(t, "Fix the login", "The button does nothing.")
		m.Await(t, "a connection to "+host, func() bool { return asked(host) })
		m.endRunner(t)
	}
}

func (m *machine) endRunner(t *testing.T) {
	t.Helper()
	require.NoError(t, m.runner.Process.Signal(syscall.SIGTERM))
	_ = m.runner.Wait()
}

func opencodeWithoutSettings(t *testing.T, m *machine, command string) {
	t.Helper()
	const first, second = "claude-sonnet-4-5", "claude-opus-4-5"
	require.NoError(t, os.RemoveAll(m.Home+"/.config/opencode"))
	m.env = slices.DeleteFunc(m.env, func(variable string) bool { return strings.HasPrefix(variable, "OPENCODE_") })
	named := m.watchModels(t)
	m.model.script("ship", writeLogin, step{say: result})
	m.model.script("more", step{write: "cache.txt", content: "cached\n"}, step{say: result})
	require.Contains(t, m.shell(t, "! "+command+" --dry-run"), "is required for opencode")

	m.start(t, command+" --model anthropic/"+first)
	require.Contains(t, m.shell(t, "cat ~/runner*"), "The agent's model is anthropic/"+first)
	i := m.queue(t, "Fix the login", "play:ship")
	m.awaitSuccess(t, i.card, 1)
	m.endRunner(t)
	require.Equal(t, []string{first}, named())

	const settings = botHome + "/.config/opencode/opencode.json"
	m.write(t, settings, `{"model": "anthropic/retired"}`)
	require.Contains(t, m.shell(t, "! "+command+" --dry-run"), `no model "anthropic/retired"`)
	m.write(t, settings, `{"model": "anthropic/`+second+`"}`)
	m.start(t, command)
	i.Comment(t, giteatest.Owner, "/fix play:more")
	m.awaitSuccess(t, i.card, 2)
	require.True(t, m.model.saw(func(r request) bool { return r.has(roleUser, "play:more") && r.has("assistant", "submits") }), "resumed")
	require.Equal(t, []string{second}, named())
}
