package compat_test

import (
	"encoding/json"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/acptest"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/forgetest"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// versions has the binaries of a server and of a runner. The user's commands are the runner's.
type versions struct{ server, runner string }

// machine has a server, a runner and a forge. All that outlasts their processes is below root: the server's data,
// origin.git, clone, clone.worktrees, and the agent's sessions.
type machine struct {
	t     *testing.T
	root  string
	forge *forgetest.Forge
	repo  *forgetest.Repo

	// start sets these.
	versions
	env           []string
	runnerProcess *os.Process
	runnerExited  chan struct{}
	stopServer    func()
	// api is for polling, which costs much more with a command.
	api *installation
}

// newMachine returns a machine with an empty root.
func newMachine(t *testing.T) *machine {
	t.Helper()
	root, err := filepath.EvalSymlinks(t.TempDir()) // git records real paths
	require.NoError(t, err)
	m := &machine{t: t, root: root, forge: forgetest.Start(t, forgetest.Gitea)}
	m.repo = m.forge.Repo(t, "octo/hello")
	require.NoError(t, os.RemoveAll(m.repo.Dir))
	require.NoError(t, os.Symlink(m.path("origin.git"), m.repo.Dir))
	return m
}

func (m *machine) path(name string) string { return filepath.Join(m.root, name) }

// start starts the server and the runner. stop ends both, as for an upgrade.
func (m *machine) start(v versions, agent *acptest.Agent) (stop func()) {
	t := m.t
	m.versions = v
	// The server leaves a login in HOME, which the runner and the commands use.
	m.env = []string{
		"HOME=" + t.TempDir(), "PATH=" + agent.Bin + ":" + os.Getenv("PATH"), "GIT_CONFIG_NOSYSTEM=1",
		"TRIGGERD_MONGO_URI=", "TRIGGERD_SERVER=", "TRIGGERD_TOKEN=", "GITEA_TOKEN=" + forgetest.Token,
	}
	require.NoError(t, os.CopyFS(agent.Bin, os.DirFS(m.path("sessions"))))
	server := chaos.ServeBinary(t, v.server, m.env, "server", "--public-url=", "--data", m.path("triggerd.db"), "--apply", m.path("triggers.yaml"))
	m.await("the login", func() bool {
		_, _, code := chaos.RunBinary(t, v.runner, m.env, "boards", "ls")
		return code == 0
	})
	token := tokenText.FindString(m.run("tokens", "create", uuid.NewString(), "--role", "admin"))
	m.api = &installation{t: t, replica: server, Token: token}
	m.stopServer = sync.OnceFunc(func() { server.Stop(t) })
	stopRunner := m.startRunner()
	return func() {
		stopRunner()
		m.stopServer()
		forgetest.Shell(t, agent.Bin, `cp session-* "$1"`, m.path("sessions"))
	}
}

func (m *machine) startRunner() (stop func()) {
	cmd := exec.CommandContext(m.t.Context(), m.runner, "bots", "run", "--bot", "agent", "--runner", "laptop",
		"--agent", "claude", "--pull-request", "--setup", "echo once >>setup.log")
	if m.runner == chaos.Binary { // the scripted agent shares files with its test
		cmd.Args = append(cmd.Args, "--sandbox=false")
	}
	cmd.Dir = m.path("clone")
	cmd.Env = m.env
	cmd.Stdout = m.t.Output()
	cmd.Stderr = cmd.Stdout
	cmd.WaitDelay = wait.Deadline
	require.NoError(m.t, cmd.Start())
	exited := make(chan struct{})
	m.runnerProcess = cmd.Process
	m.runnerExited = exited
	go func() {
		defer close(exited)
		_ = cmd.Wait()
	}()
	stop = sync.OnceFunc(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		select {
		case <-exited:
		case <-time.After(wait.Deadline):
			require.FailNow(m.t, "SIGTERM does not end the runner")
		}
		m.runnerExited = nil
	})
	m.t.Cleanup(stop)
	return stop
}

// killRunner ends the runner as a power cut does. The server stops first, because the runner's watchdog survives, and
// would report the run as failed.
func (m *machine) killRunner() {
	m.stopServer()
	require.NoError(m.t, m.runnerProcess.Kill())
	<-m.runnerExited
}

// run runs a command of triggerd that must succeed.
func (m *machine) run(args ...string) string {
	m.t.Helper()
	out, stderr, code := chaos.RunBinary(m.t, m.runner, m.env, args...)
	require.Zero(m.t, code, "%v: %s", args, stderr)
	return out
}

// await polls in the test's goroutine, so that happened may fail the test.
func (m *machine) await(what string, happened func() bool) {
	m.t.Helper()
	deadline := time.After(wait.Deadline)
	for !happened() {
		select {
		case <-time.After(200 * time.Millisecond):
		case <-m.runnerExited:
			require.FailNow(m.t, "the runner has exited", what)
		case <-deadline:
			require.FailNow(m.t, "timed out", what)
		}
	}
}

// cardLaunch is a launch as the CLI prints it.
type cardLaunch struct {
	Subscription, State string
	Run                 struct{ State, URL string }
}

type cardLaunches struct{ Items []cardLaunch }

func (l cardLaunches) of(trigger string) (found cardLaunch) {
	for _, launch := range l.Items {
		if launch.Subscription == trigger {
			found = launch
		}
	}
	return found
}

// awaitRun waits until the trigger's launch for a card has ended or has a question, and checks its run's state.
func (m *machine) awaitRun(card, trigger, state string) cardLaunch {
	m.t.Helper()
	m.await(card+" "+state, func() bool {
		var page cardLaunches
		m.api.call(http.MethodGet, "cards/"+card+"/effects", "", &page)
		found := page.of(trigger)
		return found.State == "done" || found.State == "failed" || found.Run.State == "needs_input"
	})
	out := m.run("cards", "launches", card, "-o", "json")
	var printed cardLaunches
	require.NoError(m.t, json.Unmarshal([]byte(out), &printed))
	found := printed.of(trigger)
	require.Equal(m.t, state, found.Run.State, out)
	return found
}

// worktree returns the directory of a card's only worktree.
func (m *machine) worktree(card string) string {
	m.t.Helper()
	found, err := filepath.Glob(m.path("clone.worktrees/acme/agent/" + card + "-*/.git"))
	require.NoError(m.t, err)
	require.Len(m.t, found, 1, card)
	return filepath.Dir(found[0])
}

// pull returns a card's only pull request.
func (m *machine) pull(card string) forgetest.Pull {
	m.t.Helper()
	var found []forgetest.Pull
	for _, pull := range m.repo.Pulls() {
		if strings.HasPrefix(pull.Head, "triggerd/agent/"+card+"-") {
			found = append(found, pull)
		}
	}
	require.Len(m.t, found, 1, card)
	return found[0]
}
