//go:build soak

package pages_test

import (
	"bufio"
	"bytes"
	"crypto/rand"
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/e2e/pages/manual"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/sample/workspace"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The browser tests of this package pass behind real proxies.
func TestSoakBrowserBehindProxy(t *testing.T) {
	for _, name := range []string{"nginx", "nginx-sub-path", "nginx-plain-strips", "apache-plain-reverse"} {
		t.Run(name, func(t *testing.T) {
			t.Run("first minute", TestFirstMinute)
			t.Run("keyboard", TestKeyboardAlone)
			t.Run("drag and drop", TestDragAndDrop)
			t.Run("builder", TestBuilder)
			t.Run("failed launch", TestFailedLaunchIsSentAgain)
			t.Run("two browsers", func(t *testing.T) {
				t.Parallel()
				require.Less(t, watchMoves(t), time.Second)
			})
			t.Run("without script", TestWithoutScript)
			t.Run("GitHub App", TestConnectGitHub)
			t.Run("GitHub token", TestConnectGitHubWithoutScript)
			t.Run("manual", func(t *testing.T) {
				t.Parallel()
				manual.SearchWithoutScript(t, start(t).URL)
			})
			t.Run("session ends", testSessionEnds)
		})
	}
}

// When its token is revoked, an open page goes to the sign-in page, and from there back.
func testSessionEnds(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.practice(t)
	var made api.MadeToken
	require.NoError(t, s.api(t).Create(t.Context(), client.Path("tokens"), map[string]string{"name": "mona", "role": "admin"}, &made))
	p := (&site{URL: s.URL, Token: made.Text}).open(t, "/w/home/boards/practice")
	p.See(".live", "Live")
	require.NoError(t, s.api(t).Post(t.Context(), client.Path("tokens", made.ID, "revoke"), nil, nil))
	s.move(t, "practice-1", "done")
	p.At("/sign-in")
	p.Fill("Token", s.token(t))
	p.Click("button", "Sign in")
	p.At("/w/home/boards/practice")
}

// Commands and pages name issues and effects, and a script fetches a launch and reports, behind each proxy.
func TestSoakCommandsBehindProxy(t *testing.T) {
	t.Parallel()
	for name, f := range fronts {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := filled(t)
			env := []string{"TRIGGERD_SERVER=" + s.URL, "TRIGGERD_TOKEN=" + s.token(t), "TRIGGERD_TENANT=" + workspace.Tenant, "HOME=" + t.TempDir()}
			run := func(args ...string) string {
				stdout, stderr, code := chaos.Run(t, env, args...)
				require.Zero(t, code, "%v: %s", args, stderr)
				return stdout
			}
			const issue = "acme/greeter#35"
			failed := s.failed(t)
			require.Contains(t, run("cards", "show", issue), issue)
			require.Contains(t, run("cards", "show", "https://github.com/acme/greeter/issues/35"), issue)
			require.Contains(t, run("launches", "show", failed), "failed")

			p := s.open(t, to("cards", issue, "move"))
			p.Click("button", "Done")
			p.At(to("boards", workspace.Board))
			p.Go(s.URL + to("runs"))
			p.Click(`tbody a[href*="/runs/"]`, "")
			p.At(to("runs") + "/")

			run("bots", "create", "script", "--kind", "pull")
			run("triggers", "create", "scripted", "--board", workspace.Board, "--to", "backlog", "--bot", "script")
			runner := exec.Command(chaos.Binary, "bots", "run", "--bot", "script", "--exec", "echo finished")
			runner.Env = append(os.Environ(), env...)
			require.NoError(t, runner.Start())
			t.Cleanup(func() {
				_ = runner.Process.Kill()
				_ = runner.Wait()
			})
			run("cards", "move", issue, "--to", "backlog")
			require.Eventually(t, func() bool {
				var rows api.Page[api.Effect]
				_, err := s.api(t).Get(t.Context(), client.Path("tenants", workspace.Tenant, "effects"), url.Values{"bot": {"script"}}, &rows)
				return err == nil && len(rows.Items) == 1 && rows.Items[0].Run != nil && rows.Items[0].Run.State == trigger.RunSucceeded
			}, time.Minute, 100*time.Millisecond, "the report arrives")

			if f.file == "" {
				return
			}
			p.Go(s.URL) // without a slash at its end
			p.See(".brand", "triggerd")
			tenant := "/v1/tenants/" + workspace.Tenant
			escaped := s.request(t, http.MethodGet, tenant+"/cards/"+url.PathEscape(issue), nil) //nolint:bodyclose // closed by request
			require.Equal(t, http.StatusOK, escaped.StatusCode, "older clients send %2F")
			large := s.request(t, http.MethodPost, tenant+"/hooks/github", bytes.NewReader(make([]byte, 2<<20))) //nolint:bodyclose // closed by request
			require.Equal(t, "application/problem+json", large.Header.Get("Content-Type"), "a large webhook reaches triggerd")
		})
	}
}

// request sends a request with the admin's token and cookie.
func (s *site) request(t *testing.T, method, path string, body io.Reader) *http.Response {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), method, s.URL+path, body)
	require.NoError(t, err)
	req.Header.Set("Authorization", "Bearer "+s.token(t))
	req.AddCookie(s.session(t))
	resp, err := (&http.Client{Timeout: 3 * time.Minute}).Do(req)
	require.NoError(t, err)
	t.Cleanup(func() { _ = resp.Body.Close() })
	return resp
}

// Idle streams and long polls outlast the proxies' timeout of 60 seconds, and events are not buffered.
func TestSoakIdleConnectionsBehindProxy(t *testing.T) {
	var all sync.WaitGroup
	for _, name := range []string{"nginx", "nginx-plain-strips", "apache", "apache-plain-reverse"} {
		all.Go(func() { // they only wait, so -parallel need not limit them
			t.Run(name, func(t *testing.T) {
				s := start(t)
				s.practice(t)
				var streams []*bufio.Scanner
				for _, path := range []string{"/v1/tenants/home/events/stream", "/w/home/stream?board=practice"} {
					streams = append(streams, bufio.NewScanner(s.request(t, http.MethodGet, path, nil).Body)) //nolint:bodyclose // closed by request
				}
				bots := client.Path("tenants", "home", "bots")
				require.NoError(t, s.api(t).Create(t.Context(), bots, map[string]string{"name": "script", "kind": "pull"}, nil))
				patient, err := client.New(client.Params{URL: s.URL, Token: s.token(t), Timeout: 2 * time.Minute})
				require.NoError(t, err)
				waits := []int{30, 35} // `bots run` waits 30 seconds
				if fronts[name].file != "" {
					waits = []int{60, 5}
				}
				for _, wait := range waits {
					require.NoError(t, patient.Post(t.Context(), bots+"/script/fetch", api.FetchBody{Fetch: rand.Text(), Instance: "a", Wait: wait}, nil))
				}
				s.move(t, "practice-1", "done")
				moved := time.Now()
				for _, lines := range streams {
					for !strings.HasPrefix(lines.Text(), "data: ") {
						require.True(t, lines.Scan(), "the stream ended: %v", lines.Err())
					}
					assert.Less(t, time.Since(moved), 5*time.Second, "the event waited in a buffer")
				}
			})
		})
	}
	all.Wait()
}

// An open page catches up after the server behind a proxy has restarted.
func TestSoakRestartBehindProxy(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"nginx-sub-path", "apache-sub-path"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			address := freeport.Address(t)
			data := filepath.Join(t.TempDir(), "triggerd.db")
			s := startAt(t, address, "--data", data)
			s.practice(t)
			p := s.open(t, "/w/home/boards/practice")
			p.See(".live", "Live")
			for _, text := range []string{"ERR_", "502 (Bad Gateway)", "503 (Service Unavailable)"} {
				p.Allow(text)
			}
			s.Kill()
			require.GreaterOrEqual(t, s.request(t, http.MethodGet, "/readyz", nil).StatusCode, 502) //nolint:bodyclose // closed by request
			p.See(".live", "Reconnecting")
			again := startAt(t, address, "--data", data)
			again.Token = s.token(t)
			again.move(t, "practice-1", "done")
			p.See(`[data-column="done"] .card`, "Say hello")
		})
	}
}
