// Package story runs the triggers and the script of docs/bots.md with the built binary, real git and
// the stand-in for GitHub. A test supplies the server and the Person who acts.
package story

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/githubtest"
	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// Page is the manual's page that tells the story.
const Page = "docs/bots.md"

// The names that the page uses.
const (
	Tenant   = "home"
	Board    = "work"
	Question = "Web or mobile?"

	Todo       = "Todo"
	Ready      = "Ready"
	InProgress = "In progress"
	Review     = "Review"
	Done       = "Done"
)

// madeUpPull is the URL that the page's script reports.
const madeUpPull = "https://github.com/octo/hello/pull/7"

// Params describe the server and the reader's machine.
type Params struct {
	// API is an admin's client of the server.
	API *client.Client
	// Home is the reader's home directory. With the server's own, commands need no variables.
	Home string
	// Env are further variables of the reader's commands.
	Env []string
	// Parallel replaces the runner's --parallel if it is set.
	Parallel int
	// Patience limits each wait; wait.Deadline by default.
	Patience time.Duration
}

// Story is a tenant with the page's triggers, and a runner for its script.
type Story struct {
	Params
	GitHub *githubtest.GitHub
	Repo   *githubtest.Repo
	dir    string // the runner's repository
}

// Start saves the page's files and runs its first commands, which apply the triggers and start the runner. The only
// change to the script is that it reports each card's own pull request.
func Start(t *testing.T, p Params) *Story {
	t.Helper()
	s := &Story{Params: p, GitHub: githubtest.New(t), dir: filepath.Join(p.Home, "triggerd-demo")}
	if s.Patience == 0 {
		s.Patience = wait.Deadline
	}
	s.Repo = s.GitHub.Repo("octo/hello")
	s.Repo.Grant("mona", "maintain")
	s.Env = append(slices.Clone(p.Env), "HOME="+p.Home, "GH_ENTERPRISE_TOKEN="+githubtest.Token)
	require.NoError(t, os.Mkdir(s.dir, 0o700))

	blocks := slices.DeleteFunc(manual.Read(t, Page).Blocks, func(b manual.Block) bool { return !b.Tutorial })
	for ; blocks[0].Title != ""; blocks = blocks[1:] {
		text := strings.Replace(blocks[0].Text, madeUpPull, `$(cat "$HOME/$LAUNCH_TITLE.url")`, 1)
		require.NoError(t, os.WriteFile(filepath.Join(s.dir, blocks[0].Title), []byte(text), 0o600))
	}
	setup, runner, ok := strings.Cut(blocks[0].Text, "triggerd bots run")
	require.True(t, ok, blocks[0].Text)
	s.shell(t, setup)
	runner = strings.TrimSuffix(runner, "&\n")
	if p.Parallel > 0 {
		runner += "--parallel " + strconv.Itoa(p.Parallel)
	}
	s.startRunner(t, "exec triggerd bots run"+runner)
	return s
}

// command returns a shell in the reader's repository.
func (s *Story) command(script string) *exec.Cmd {
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = s.dir
	cmd.Env = append([]string{"GORACE=atexit_sleep_ms=0", "PATH=" + filepath.Dir(chaos.Binary) + ":" + os.Getenv("PATH")}, s.Env...)
	return cmd
}

func (s *Story) shell(t *testing.T, script string) string {
	t.Helper()
	out, err := s.command(script).CombinedOutput()
	require.NoError(t, err, "%s\n%s", script, out)
	return string(out)
}

// Run runs a command of triggerd that has to succeed, and returns its output.
func (s *Story) Run(t *testing.T, args ...string) string {
	t.Helper()
	out, errOut, code := chaos.Run(t, s.Env, args...)
	require.Zero(t, code, "%v: %s%s", args, out, errOut)
	return out
}

func (s *Story) startRunner(t *testing.T, script string) {
	t.Helper()
	var out strings.Builder
	runner := s.command(script)
	runner.Stdout = &out
	runner.Stderr = &out
	require.NoError(t, runner.Start())
	t.Cleanup(func() {
		_ = runner.Process.Signal(syscall.SIGTERM)
		_ = runner.Wait()
		if t.Failed() {
			t.Logf("output of the runner:\n%s", &out)
		}
	})
}

// Await waits until a condition holds.
func (s *Story) Await(t *testing.T, what string, cond func() bool) {
	t.Helper()
	deadline := time.Now().Add(s.Patience)
	for pause := 10 * time.Millisecond; !cond(); pause = min(2*pause, 250*time.Millisecond) {
		require.True(t, time.Now().Before(deadline), "waiting for %s", what)
		time.Sleep(pause)
	}
}
