package e2e_test

import (
	"encoding/json"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

const labelTrigger = `tenants:
  - id: home
    name: Home
    bots:
      - {name: agent, kind: pull}
    subscriptions:
      - {name: start, bot: agent, on: {board: hello}, if: {labels_all: [agent]}, consume: [agent]}
`

// laptop is a server with default flags and no public address, beside a private repository.
type laptop struct {
	*testing.T
	gh               *githubtest.GitHub
	dir, base, token string
	env              []string
}

func newLaptop(t *testing.T) *laptop {
	t.Helper()
	l := &laptop{T: t, gh: githubtest.New(t), dir: t.TempDir()}
	server := chaos.Serve(t, nil, "laptop", "--public-url=", "--data", filepath.Join(l.dir, "triggerd.db"))
	l.base = "http://" + server.Addr
	l.token = server.Printed(t, `(trg_[\w-]+)`)
	l.env = []string{"HOME=" + l.dir, "TRIGGERD_SERVER=" + l.base, "TRIGGERD_TENANT=home", "TRIGGERD_TOKEN=" + l.token}
	l.apply("tenants: [{id: home, name: Home}]")
	return l
}

// run runs a command that has to succeed, and returns its output.
func (l *laptop) run(args ...string) string {
	l.Helper()
	out, errOut, code := chaos.Run(l.T, l.env, args...)
	require.Zero(l, code, "%v: %s%s", args, out, errOut)
	return out
}

func (l *laptop) apply(text string) {
	l.Helper()
	file := filepath.Join(l.dir, "triggers.yaml")
	require.NoError(l, os.WriteFile(file, []byte(text), 0o600))
	l.run("apply", "-f", file)
}

// createApp creates and installs an App in the web UI. It has the permissions of its manifest.
func (l *laptop) createApp(follow string) {
	l.Helper()
	jar, err := cookiejar.New(nil)
	require.NoError(l, err)
	browser := &http.Client{Jar: jar, Transport: &http.Transport{DisableKeepAlives: true}}
	visit := func(method, address string, form url.Values) string {
		request, err := http.NewRequestWithContext(l.Context(), method, address, strings.NewReader(form.Encode()))
		require.NoError(l, err)
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		response, err := browser.Do(request)
		require.NoError(l, err)
		defer func() { _ = response.Body.Close() }()
		page, err := io.ReadAll(response.Body)
		require.NoError(l, err)
		require.Equal(l, http.StatusOK, response.StatusCode, "%s", page)
		return string(page)
	}
	find := func(page, pattern string) string {
		found := regexp.MustCompile(pattern).FindStringSubmatch(page)
		require.NotNil(l, found, page)
		return html.UnescapeString(found[1])
	}
	visit(http.MethodPost, l.base+"/sign-in", url.Values{"token": {l.token}})
	page := visit(http.MethodPost, l.base+"/w/home/connect", url.Values{"how": {"app"}, "follow": {follow}})
	page = visit(http.MethodPost, find(page, `action="([^"]*apps/new[^"]*)"`), url.Values{"manifest": {find(page, `name="manifest" value="([^"]*)"`)}})
	visit(http.MethodGet, find(page, `href="([^"]*installations/new)"`), nil)
}

// startRunner runs `bots run`, and returns a function that lists the cards for which its script has started.
func (l *laptop) startRunner() (started func() []string) {
	l.Helper()
	log, script := filepath.Join(l.dir, "started"), filepath.Join(l.dir, "agent.sh")
	require.NoError(l, os.WriteFile(script, []byte("#!/bin/sh\necho \"$LAUNCH_CARD\" >> '"+log+"'\n"), 0o700))
	runner := exec.Command(chaos.Binary, "bots", "run", "--bot", "agent", "--exec", script)
	runner.Dir = l.dir
	runner.Env = append(os.Environ(), l.env...)
	require.NoError(l, runner.Start())
	l.Cleanup(func() {
		_ = runner.Process.Signal(syscall.SIGTERM)
		_ = runner.Wait()
	})
	return func() []string {
		text, _ := os.ReadFile(log)
		return strings.Fields(string(text))
	}
}

// held returns the reasons of the launches that are held.
func (l *laptop) held() (reasons []string) {
	l.Helper()
	var list struct{ Items []struct{ Reason string } }
	require.NoError(l, json.Unmarshal([]byte(l.run("launches", "ls", "--state", "held", "-o", "json")), &list))
	for _, effect := range list.Items {
		reasons = append(reasons, effect.Reason)
	}
	return reasons
}

// TestTheMainJob has a label start a script, with only the permissions that docs/github.md lists. It mostly
// waits for two polls.
func TestTheMainJob(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for name, may := range map[string][]string{
		"classic token":      {"repo"},
		"fine-grained token": {"metadata:read", "issues:write"},
		"App":                nil,
	} {
		t.Run(name, func(t *testing.T) {
			tier.SoakUnless(t, name == "fine-grained token")
			t.Parallel()
			l := newLaptop(t)
			repo := l.gh.Repo("octo/hello").MakePrivate()
			repo.Grant("robot", "write")
			repo.Grant("mona", "maintain")
			repo.Grant("guest", "read")
			issue := repo.Fill(1, func(int) githubtest.IssueSpec { return githubtest.IssueSpec{By: "guest"} })[0]
			if may == nil {
				l.createApp(l.gh.URL + "/octo/hello")
			} else {
				l.env = append(l.env, "GH_ENTERPRISE_TOKEN="+l.gh.NewToken("robot", may...))
			}
			for _, out := range []string{l.run("github", "connect", l.gh.URL+"/octo/hello"), l.run("github", "check")} {
				require.Contains(t, out, "✓ triggerd polls GitHub every 15 seconds")
				require.Contains(t, out, "✓ 1 issue imported")
				require.NotRegexp(t, `(?i)secret|✗`, out)
			}
			l.apply(labelTrigger)
			started := l.startRunner()

			labeled := time.Now()
			issue.Label("mona", "agent")
			require.Eventually(t, func() bool { return len(started()) > 0 }, wait.Deadline, 20*time.Millisecond)
			t.Logf("the script started after %s", time.Since(labeled).Round(100*time.Millisecond))

			repo.Open("guest", githubtest.IssueSpec{Title: "From a form", Labels: []string{"agent"}})
			eventually(t, "the look-up of the outsider's permission", func() bool { return l.gh.Count("repos/get-collaborator-permission-level") > 0 })
			chaos.Eventually(t, "the outsider's launch to be held", func() bool { return len(l.held()) > 0 })
			require.Equal(t, []string{"outsider"}, l.held())
			require.Equal(t, []string{"octo/hello#1"}, started())
			eventually(t, "the label to be consumed, and a comment", func() bool { return len(issue.Labels()) == 0 && len(issue.Comments()) == 1 })
		})
	}
}
