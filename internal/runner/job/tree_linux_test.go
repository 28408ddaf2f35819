package job

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/botkit"
)

// detach starts a process with no trace of its origin: in a new session, with an empty environment, and without a
// parent. It prints that process's id.
const detach = `echo $(setsid env -i /bin/sh -c '/bin/sleep 600 >/dev/null 2>&1 & echo $!')`

func alive(pid int) bool {
	_, found := liveProcesses()[pid]
	return found
}

// readPID reads the id that detach prints, and kills that process if the test leaves it.
func readPID(t *testing.T, r io.Reader) int {
	t.Helper()
	var pid int
	_, err := fmt.Fscanln(bufio.NewReader(r), &pid)
	require.NoError(t, err)
	process, err := os.FindProcess(pid)
	require.NoError(t, err)
	t.Cleanup(func() { _ = process.Kill() })
	return pid
}

func TestDescendants(t *testing.T) {
	t.Parallel()
	stopped := errors.New("stopped")
	for name, c := range map[string]struct {
		params   Params
		stop     error
		outlives bool
	}{
		"a stop ends them":                         {stop: stopped},
		"an agent's end ends them":                 {params: Params{EndDetached: true}},
		"a plain script may leave a server behind": {outlives: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			j, err := Begin(&botkit.Run{}, c.params)
			require.NoError(t, err)
			defer j.End()
			ctx, cancel := context.WithCancelCause(t.Context())
			defer cancel(nil)
			line := detach
			if c.stop != nil {
				line += "; sleep 600"
			}
			r, w := io.Pipe()
			done := make(chan error)
			go func() { done <- j.Exec(ctx, Command{Line: line, Stdout: w}) }()
			pid := readPID(t, r)
			require.NoError(t, r.Close())
			if c.stop != nil {
				cancel(c.stop)
			}
			require.Equal(t, c.stop, <-done)
			require.Equal(t, c.outlives, alive(pid))
		})
	}
}

func TestDescendants_EndWithAKilledRunner(t *testing.T) {
	t.Parallel()
	reported := make(chan struct{}, 1)
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { reported <- struct{}{} }))
	defer server.Close()
	runner := exec.CommandContext(t.Context(), Self())
	runner.Env = append(os.Environ(), scriptEnv+"="+detach+"; sleep 600", ReportURLEnv+"="+server.URL)
	out, err := runner.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, runner.Start())
	pid := readPID(t, out)
	require.NoError(t, runner.Process.Kill())
	require.Error(t, runner.Wait())
	select {
	case <-reported:
	case <-time.After(wait.Deadline):
		t.Fatal("the watchdog sent no report")
	}
	require.False(t, alive(pid), "the run is reported after its processes have ended")
}

func processGroups(session int) []int {
	groups, _ := tree{session: session}.groups()
	return groups
}

func TestScript_EndsWithItsRunner(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	reports := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		reports <- string(body)
	}))
	defer server.Close()
	self, err := os.Executable()
	require.NoError(t, err)
	runner := exec.CommandContext(t.Context(), self)
	const script = `trap "" TERM; timeout 600 sh -c 'trap "" TERM; echo $0; sleep 600' $$; true`
	runner.Env = append(os.Environ(), scriptEnv+"="+script, ReportURLEnv+"="+server.URL)
	out, err := runner.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, runner.Start())
	line, err := bufio.NewReader(out).ReadString('\n')
	require.NoError(t, err)
	session, err := strconv.Atoi(strings.TrimSpace(line))
	require.NoError(t, err)
	require.Len(t, processGroups(session), 2, "the script leads a session, which has no terminal, and timeout has its own group")

	require.NoError(t, runner.Process.Kill())
	require.Error(t, runner.Wait())
	select {
	case report := <-reports:
		require.Contains(t, report, "was killed or crashed")
	case <-time.After(wait.Deadline):
		t.Fatal("the watchdog sent no report")
	}
	require.Eventually(t, func() bool { return len(processGroups(session)) == 0 }, wait.Deadline, 10*time.Millisecond)
}
