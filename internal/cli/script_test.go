//go:build unix

package cli

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// scriptSite is a server whose trigger launches the pull bot "me" for each new card.
type scriptSite struct {
	*operator
	t *testing.T
}

func newScriptSite(t *testing.T, botFlags ...string) *scriptSite {
	t.Helper()
	serve := begin(t, "serve", "--in-memory", "--listen", "127.0.0.1:0")
	t.Cleanup(func() { serve.end(t) })
	return scriptSiteOf(t, serve, botFlags...)
}

func scriptSiteOf(t *testing.T, serve *process, botFlags ...string) *scriptSite {
	t.Helper()
	serve.out.await(t, "admin token")
	serve.err.await(t, `"ready"`)
	token := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(token, []byte(find(t, serve.out.String(), `(trg_\S+)`)), 0o600))
	s := &scriptSite{&operator{flags: []string{"--server", "http://" + find(t, serve.err.String(), `"listen":"([^"]+)"`), "--token-file", token}}, t}
	s.ok(t, "tenants", "create", "acme")
	s.flags = append(s.flags, "--tenant", "acme")
	s.ok(t, "boards", "create", "work", "--column", "ready")
	s.ok(t, append([]string{"bots", "create", "me", "--kind", "pull"}, botFlags...)...)
	s.ok(t, "triggers", "create", "ship", "--bot", "me", "--board", "work", "--to", "ready")
	return s
}

func (s *scriptSite) card(title string) {
	s.ok(s.t, "cards", "create", title, "--board", "work", "--column", "ready")
}

func (s *scriptSite) runner(script string) []string {
	return append([]string{"bots", "run", "--bot", "me", "--exec", script}, s.flags...)
}

// failure waits until the first run has failed, and returns what `runs show` prints.
func (s *scriptSite) failure() (shown string) {
	require.Eventually(s.t, func() bool {
		shown = s.ok(s.t, "runs", "show", "1/ship")
		return strings.Contains(shown, "Retry:")
	}, wait, 100*time.Millisecond)
	return shown
}

func TestBotRun_OutputAndFailure(t *testing.T) {
	t.Parallel()
	s := newScriptSite(t, "--silent-after", "2m")
	s.card("Fix")
	bot := begin(t, s.runner(`echo "to $LAUNCH_REPORT_URL"; echo '  indented' >&2; echo '{"state":"failed","text":"2 tests fail"}'; echo bye`)...)
	bot.err.await(t, "work-1: failed: 2 tests fail")
	require.Regexp(t, `(?s)run failed [^\n]*: 2 tests fail\n.*\nOutput:\nto \S+/0/\*\*\*\?claim=\S+\n  indented\n.*\nbye\n`, s.failure())
	require.Contains(t, s.ok(t, "bots", "show", "me", "-o", "json"), `"silent_after": "15m"`, "an earlier version's default is raised")
	bot.interrupt()
	bot.end(t)

	s.ok(t, "bots", "edit", "me", "--silent-after", "2m")
	s.card("Typo")
	s.card("Waits")
	bot = begin(t, s.runner("./agnet.sh")...)
	bot.err.await(t, "Check --exec")
	require.Contains(t, s.ok(t, "bots", "show", "me", "-o", "json"), `"silent_after": "2m"`, "a person's choice stays")
	require.Regexp(t, `(?s)work-3 +pending.*work-2 +failed`, s.ok(t, "launches", "ls"))
	bot.interrupt()
	bot.end(t)
}

// The script has time to clean up, also if it does not hold the runner's pipe.
func TestBotRun_Interrupted(t *testing.T) {
	t.Parallel()
	s := newScriptSite(t)
	s.card("Fix")
	cleaned := filepath.Join(t.TempDir(), "cleaned")
	bot := begin(t, s.runner(`sh -c 'trap "sleep 0.3; echo x > `+cleaned+`; exit 0" TERM; sleep 600 & echo started >&4; exec 4>&-; wait' 4>&1 >/dev/null 2>&1; true`)...)
	bot.err.await(t, "  started")
	bot.interrupt()
	bot.end(t)
	require.FileExists(t, cleaned)
	require.Contains(t, s.failure(), "the bot's process was shut down")
}

func TestBotRun_AKilledRunnerFailsItsRun(t *testing.T) {
	t.Parallel()
	s := newScriptSite(t)
	s.card("Fix")
	runner, out := spawn(t, "", s.runner("echo started; sleep 600")...)
	out.await(t, "  started")
	require.NoError(t, runner.Process.Signal(syscall.SIGKILL))
	require.Contains(t, s.failure(), "was killed or crashed")
}

func TestBotRun_SaysThatTheServerIsUnreachable(t *testing.T) {
	t.Parallel()
	s := newScriptSite(t)
	s.card("Fix")
	server, err := url.Parse(s.flags[1])
	require.NoError(t, err)
	forward := httputil.NewSingleHostReverseProxy(server)
	var reports atomic.Int64
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost && strings.HasPrefix(r.URL.Path, trigger.ReportPath) {
			if n := reports.Add(1); n == 2 || n == 3 { // the first one begins the run
				w.WriteHeader(http.StatusBadGateway)
				return
			}
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close)

	bot := begin(t, append(s.runner("true"), "--server", proxy.URL)...)
	bot.err.await(t, "work-1: reports reach the server again")
	bot.interrupt()
	bot.end(t)
	require.Equal(t, 1, strings.Count(bot.err.String(), "work-1: reports don't reach the server"))
	require.Contains(t, bot.err.String(), "502 Bad Gateway")
}
