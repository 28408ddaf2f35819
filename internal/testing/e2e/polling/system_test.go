//go:build soak

package polling_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/acptest"
	"github.com/triggerd/triggerd/internal/testing/chaos"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/giteatest"
)

// setUp runs the binary $1 on the repository $2. Both builds follow the same repositories, so the measured triggers
// move no card. The runner's clone is local, and it publishes nothing.
const setUp = `git config --global user.name agent
git config --global user.email agent@example.com
git init -q -b main .
git commit -q --allow-empty -m Start
git clone -q . ../clone
git remote add origin "$2"
"$1" init --board work --wait 10m
cat >measured.yaml <<END
triggers:
  - {name: label, bot: agent, on: {board: work, kinds: [card.labeled]}, if: {labels_all: [agent]}}
  - {name: round, bot: agent, rounds: 3, on: {board: work, kinds: [pull_request.changes_requested, pull_request.checks_failed]}}
END
"$1" apply -f measured.yaml`

// system is a server and a runner of one build, at their defaults, that follow a repository through a proxy.
type system struct {
	binary, home, address string
	proxy                 *proxy
	server                *chaos.Replica
	agent                 *acptest.Agent
}

func newSystem(t *testing.T, binary string, repo *repository) *system {
	t.Helper()
	s := &system{binary: binary, home: t.TempDir(), address: freeport.Address(t), proxy: newProxy(t, repo.URL)}
	s.agent = acptest.New(t, acptest.Script{Turns: slices.Repeat([]acptest.Turn{{Steps: []acptest.Step{{Say: "Done."}}}}, 100)})
	s.serve(t, "first")
	origin := filepath.Join(s.home, "origin")
	require.NoError(t, os.Mkdir(origin, 0o700))
	env := []string{"HOME=" + s.home, "GITEA_TOKEN=" + repo.Token(t, giteatest.Robot, giteatest.Scopes...)}
	shell(t, origin, env, setUp, binary, s.proxy.URL+"/"+repo.Name)

	runner := exec.CommandContext(t.Context(), binary, "bots", "run", "--bot", "agent", "--agent", s.agent.Command, "--sandbox=false")
	runner.Dir = filepath.Join(s.home, "clone")
	runner.Env = []string{"HOME=" + s.home, "PATH=" + os.Getenv("PATH")}
	var output strings.Builder
	runner.Stderr = &output
	require.NoError(t, runner.Start())
	t.Cleanup(func() {
		if err := runner.Wait(); t.Failed() {
			t.Logf("runner of %s: %v\n%s", binary, err, &output)
		}
	})
	return s
}

func (s *system) serve(t *testing.T, name string) {
	t.Helper()
	flags := []string{"--data", filepath.Join(s.home, "triggerd.db"), "--listen", s.address, "--public-url", ""}
	s.server = chaos.ServeBinary(t, s.binary, []string{"HOME=" + s.home}, name, flags...)
}

// change is something that a person did, and that starts the agent with a text in its prompt.
type change struct {
	text string
	at   time.Time
}

// median waits for the agent's start after each change, and returns the median delay in seconds.
func (s *system) median(t *testing.T, changes []change) float64 {
	t.Helper()
	delays := make([]float64, len(changes))
	for i, c := range changes {
		require.Eventually(t, func() bool {
			for _, e := range s.agent.Events() {
				if e.Kind == "session/prompt" && e.At.After(c.at) && strings.Contains(e.Text, c.text) {
					delays[i] = e.At.Sub(c.at).Seconds()
					return true
				}
			}
			return false
		}, 3*time.Minute, 200*time.Millisecond, "%s did not start the agent for %s", s.binary, c.text)
	}
	slices.Sort(delays)
	return (delays[(len(delays)-1)/2] + delays[len(delays)/2]) / 2
}

// crash kills the server during its next poll, and starts another. The result receives the seconds from the kill to
// the next poll.
func (s *system) crash(t *testing.T) <-chan float64 {
	t.Helper()
	killed, recovered := make(chan time.Time), make(chan float64, 1)
	s.proxy.onPoll.Store(new(func() {
		at := time.Now()
		s.server.Kill()
		killed <- at
	}))
	at := <-killed
	s.proxy.onPoll.Store(new(func() { recovered <- time.Since(at).Seconds() }))
	s.serve(t, "second")
	return recovered
}
