//go:build unix

// Package publish_test runs the built binary as a server and as runners, in clones of a forge's stand-in.
package publish_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestMain(m *testing.M) {
	remove := chaos.Build()
	defer remove()
	m.Run()
}

const config = `tenants:
  - id: home
    name: Home
    boards:
      - {name: work, columns: [{id: ready}, {id: done, terminal: true}]}
    bots:
      - {name: coder, kind: pull}
      - {name: second, kind: pull}
    subscriptions:
      - {name: ship, bot: coder, on: {board: work, command: ship}, max_per_card: 0}
      - {name: check, bot: second, on: {board: work, command: check}}
`

// site is a server with one card, and a forge with one repository.
type site struct {
	*testing.T
	forge  *forgetest.Forge
	repo   *forgetest.Repo
	server atomic.Pointer[chaos.Replica]
	// dir has the script that runners execute, and the file "runs" with a line for each execution.
	dir, token, card string
	// front is the address at which runners reach the server. It shows each request to onRequest, which may
	// drop it, and presents the card as issue.
	front     string
	onRequest atomic.Pointer[func(r *http.Request, body string) (drop bool)]
	issue     atomic.Pointer[tracker.External]
	// conflict, if set, presents each launch as one for that conflict.
	conflict atomic.Pointer[trigger.LaunchFeedback]
	launched int
}

func newSite(t *testing.T, kind forgetest.Kind) *site {
	t.Helper()
	tier.Slow(t)
	s := &site{T: t, forge: forgetest.Start(t, kind), dir: t.TempDir()}
	s.repo = s.forge.Repo(t, "octo/hello")
	s.write("triggers.yaml", config)
	s.serve()
	s.token = s.server.Load().Printed(t, `(trg_[\w-]+)`)
	s.newCard("Fix the login")
	proxy := &httputil.ReverseProxy{
		Rewrite:        func(r *httputil.ProxyRequest) { r.SetURL(&url.URL{Scheme: "http", Host: s.server.Load().Addr}) },
		ModifyResponse: func(r *http.Response) error { return errors.Join(s.addIssue(r), s.addConflict(r)) },
		ErrorHandler:   func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) },
	}
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		r.Header.Del("Accept-Encoding")
		if f := s.onRequest.Load(); f == nil || !(*f)(r, string(body)) {
			proxy.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(front.Close)
	s.front = front.URL
	return s
}

func (s *site) serve() {
	s.server.Store(chaos.Serve(s.T, nil, "server", "--data", filepath.Join(s.dir, "triggerd.db"), "--apply", filepath.Join(s.dir, "triggers.yaml")))
}

func (s *site) addIssue(r *http.Response) error {
	issue := s.issue.Load()
	if issue == nil || !strings.HasSuffix(r.Request.URL.Path, "/fetch") {
		return nil
	}
	body, err := io.ReadAll(r.Body)
	external, _ := json.Marshal(issue)
	r.Body = io.NopCloser(bytes.NewReader(bytes.Replace(body, []byte(`"card":{`), fmt.Appendf(nil, `"card":{"external":%s,`, external), 1)))
	r.Header.Del("Content-Length")
	return err
}

func (s *site) addConflict(r *http.Response) error {
	conflict := s.conflict.Load()
	if conflict == nil || !strings.HasSuffix(r.Request.URL.Path, "/fetch") {
		return nil
	}
	body, err := io.ReadAll(r.Body)
	feedback, _ := json.Marshal(conflict)
	body = bytes.Replace(body, []byte(`"kind":"card.commented"`), fmt.Appendf(nil, `"kind":"pull_request.conflicted","feedback":[%s]`, feedback), 1)
	body = bytes.Replace(body, []byte(`"command":`), []byte(`"no_command":`), 1)
	r.Body = io.NopCloser(bytes.NewReader(bytes.Replace(body, []byte(`"started_by"`), []byte(`"ignored"`), 1)))
	r.Header.Del("Content-Length")
	return err
}

// isIssue makes the card an issue of a repository on the forge.
func (s *site) isIssue(repository string, number int64) {
	s.issue.Store(&tracker.External{Provider: "gitea", Repo: repository, Number: number, URL: fmt.Sprintf("%s/%s/issues/%d", s.forge.URL, repository, number)})
}

func (s *site) write(name, text string) {
	s.Helper()
	require.NoError(s, os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o700))
}

// read returns a file of the site's directory; "" if it is missing.
func (s *site) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(s.dir, name))
	return string(text)
}

func (s *site) env(server string) []string {
	return []string{"TRIGGERD_SERVER=" + server, "TRIGGERD_TENANT=home", "TRIGGERD_TOKEN=" + s.token}
}

func (s *site) cli(args ...string) string {
	s.Helper()
	out, errOut, code := chaos.Run(s.T, s.env("http://"+s.server.Load().Addr), args...)
	require.Zero(s, code, "%v: %s%s", args, out, errOut)
	return out
}

// call sends a request below the tenant, and decodes the response.
func (s *site) call(method, path, body string, into any) {
	s.Helper()
	request, err := http.NewRequestWithContext(s.Context(), method, "http://"+s.server.Load().Addr+"/v1/tenants/home/"+path, strings.NewReader(body))
	require.NoError(s, err)
	request.Header.Set("Authorization", "Bearer "+s.token)
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	require.NoError(s, err)
	defer func() { _ = response.Body.Close() }()
	text, _ := io.ReadAll(response.Body)
	require.Less(s, response.StatusCode, 300, "%s", text)
	require.NoError(s, json.Unmarshal(text, into))
}

// newCard makes a new card the site's.
func (s *site) newCard(title string) {
	s.Helper()
	var card struct{ ID string }
	s.call(http.MethodPost, "cards", `{"board": "work", "column": "ready", "title": "`+title+`"}`, &card)
	s.card = card.ID
}

func (s *site) await(what string, done func() bool) {
	s.Helper()
	for deadline := time.Now().Add(wait.Deadline); !done(); time.Sleep(60 * time.Millisecond) {
		require.True(s, time.Now().Before(deadline), "waiting for %s", what)
	}
}

// launch is a launch as the API shows it.
type launch struct {
	ID, Bot    string
	Seq        int64 `json:"event_seq"`
	Generation int
	Run        trigger.Run
}

// latest returns the latest launch; a zero one if the server has yet to create it.
func (s *site) latest() (newest launch) {
	s.Helper()
	var list struct{ Items []launch }
	s.call(http.MethodGet, "effects?limit=100", "", &list)
	for _, l := range list.Items {
		if l.Seq > newest.Seq && len(list.Items) >= s.launched {
			newest = l
		}
	}
	if newest.ID != "" {
		s.call(http.MethodGet, "effects/"+url.PathEscape(newest.ID), "", &newest)
	}
	return newest
}

// ended waits for the end of a generation of the latest launch.
func (s *site) ended(generation int) (run trigger.Run) {
	s.Helper()
	s.await("the end of the run", func() bool {
		l := s.latest()
		run = l.Run
		return l.Generation == generation && (run.Exited || run.State != "" && run.State != trigger.RunGoing && run.State != trigger.RunNeedsInput)
	})
	return run
}

// start launches a bot by its command. Its runner then executes the script, in which $SITE is the site's directory.
func (s *site) start(command, script string) {
	s.Helper()
	s.write("script", "set -e; echo >> \"$SITE/runs\"\n"+script)
	s.launched++
	s.call(http.MethodPost, "cards/"+s.card+"/comments", `{"body": "/`+command+`"}`, new(any))
}

// says returns the command with which a script reports a text.
func says(text string) string { return `echo '{"text": "` + text + `"}'` }

// logs returns the log of the latest launch.
func (s *site) logs() string { return s.cli("runs", "logs", s.latest().ID) }

// round lets the coder run a script, which has to end in a state.
func (s *site) round(want trigger.RunState, script string) trigger.Run {
	s.Helper()
	s.start("ship", script)
	return s.require(want, s.ended(0))
}

func (s *site) require(want trigger.RunState, run trigger.Run) trigger.Run {
	s.Helper()
	require.Equal(s, want, run.State, "%s\n%s", run.Text, run.Detail)
	return run
}

// act applies an action, such as stop, to the latest launch, and returns its generation before that.
func (s *site) act(action, body string) (generation int) {
	s.Helper()
	l := s.latest()
	s.call(http.MethodPost, "effects/"+url.PathEscape(l.ID)+"/"+action, body, new(any))
	return l.Generation
}

// retry retries the latest launch, and waits for the end of that run.
func (s *site) retry() trigger.Run { return s.ended(s.act("replay", "{}") + 1) }

// answer answers the question of the latest launch, whose next run executes the script.
func (s *site) answer(script string) {
	s.write("script", script)
	s.act("answer", `{"text": "Yes"}`)
}

// show returns a file of a branch on the forge.
func (s *site) show(branch, file string) string { return s.repo.Git(s, "show", branch+":"+file) }

// files returns the files in which a branch on the forge differs from main.
func (s *site) files(branch string) []string {
	return strings.Fields(s.repo.Git(s, "diff", "--name-only", "main..."+branch))
}

// runner is a process of `bots run`.
type runner struct {
	*exec.Cmd
	site *site
	log  string
}

// command returns a runner's command in a clone. Arguments with "=" before any "-" are variables.
func (s *site) command(clone string, args ...string) *runner {
	cmd := exec.Command(chaos.Binary, "bots", "run")
	cmd.Dir = clone
	cmd.Env = append(s.env(s.front), "PATH="+os.Getenv("PATH"), "HOME="+s.dir, "TMPDIR="+s.dir, "SITE="+s.dir, "GIT_CONFIG_NOSYSTEM=1", "TRIGGERD_FORGE_TOKEN="+forgetest.Token)
	for ; len(args) > 0 && !strings.HasPrefix(args[0], "-"); args = args[1:] {
		cmd.Env = append(cmd.Env, args[0])
	}
	if !strings.Contains(strings.Join(args, " "), "--bot") {
		args = append(args, "--bot", "coder")
	}
	if !strings.Contains(strings.Join(args, " "), "--agent") {
		args = append(args, "--exec", `sh "$SITE/script"`)
	} else if !strings.Contains(strings.Join(args, " "), "--sandbox") { // the scripted agent shares files with its test
		args = append(args, "--sandbox=false")
	}
	if slices.Contains(args, "--check") && !strings.Contains(strings.Join(args, " "), "--clean-check") { // most checks read the worktree
		args = append(args, "--clean-check=false")
	}
	cmd.Args = append(cmd.Args, args...)
	return &runner{Cmd: cmd, site: s}
}

// runner starts a runner, and waits for the end of its checks.
func (s *site) runner(clone string, args ...string) *runner {
	s.Helper()
	return s.startRunner(s.command(clone, args...))
}

func (s *site) startRunner(r *runner) *runner {
	s.Helper()
	log, err := os.CreateTemp(s.dir, "log")
	require.NoError(s, err)
	r.log = filepath.Base(log.Name())
	r.Stdout = log
	r.Stderr = log
	require.NoError(s, r.Start())
	s.Cleanup(func() {
		r.stop()
		_ = log.Close()
		if s.Failed() {
			s.Logf("log of the runner:\n%s", r.printed())
		}
	})
	s.await("the runner's start", func() bool {
		require.NotContains(s, r.printed(), "triggerd:")
		return strings.Contains(r.printed(), "is waiting for launches")
	})
	return r
}

func (r *runner) printed() string { return r.site.read(r.log) }

func (r *runner) stop() {
	_ = r.Process.Signal(syscall.SIGTERM)
	_ = r.Wait()
}

// pause is a line of a script that waits for resume.
const pause = `touch "$SITE/paused"; while [ -e "$SITE/paused" ]; do sleep 0.02; done`

// whilePaused waits until a script has reached its pause, and resumes it after do.
func (s *site) whilePaused(do func()) {
	s.Helper()
	s.await("the script's pause", func() bool {
		_, err := os.Stat(filepath.Join(s.dir, "paused"))
		return err == nil
	})
	do()
	require.NoError(s, os.Remove(filepath.Join(s.dir, "paused")))
}

// commit is a line of a script that commits all files.
const commit = `git add -A; git -c user.name=a -c user.email=a@example.com commit -qm "by the agent"`

const (
	succeeded = trigger.RunSucceeded
	failed    = trigger.RunFailed
)

// unfollowed is the server's note on a pull request of a site that has no connection.
const unfollowed = "No connection follows the pull request, so its merge fires no trigger. Connect octo/hello with `triggerd connect`."
