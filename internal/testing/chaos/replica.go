package chaos

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/inputs"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// Binary is the built triggerd. Build sets it.
var Binary string

// noWait has the race detector end a process without waiting for a second.
const noWait = "GORACE=atexit_sleep_ms=0"

// envPrebuilt names a build of the current sources, without the manual. `make test` sets it, so that all packages share one build.
const envPrebuilt = "TRIGGERD_TEST_BINARY"

// Build builds triggerd unless `make test` has, with the race detector if the tests have it. Call it in TestMain.
// The returned function removes what was built. With -short it builds nothing, and Run and Serve skip their test.
func Build() (remove func()) {
	if !flag.Parsed() {
		flag.Parse()
	}
	if testing.Short() {
		return func() {}
	}
	if Binary = os.Getenv(envPrebuilt); Binary != "" {
		return func() {}
	}
	dir, err := os.MkdirTemp("", "triggerd")
	if err != nil {
		panic(err)
	}
	Binary = filepath.Join(dir, "triggerd")
	args := append([]string{"build", "-o", Binary}, buildFlags...)
	build := exec.Command("go", append(args, "github.com/triggerd/triggerd/cmd/triggerd")...)
	if out, err := build.CombinedOutput(); err != nil {
		panic(fmt.Sprintf("build triggerd: %v\n%s", err, out))
	}
	return func() { _ = os.RemoveAll(dir) }
}

// BuildWithManual is Build for the tests that need the embedded manual.
func BuildWithManual() (remove func()) {
	if err := os.Unsetenv(envPrebuilt); err != nil {
		panic(err)
	}
	return Build()
}

// DependOnBinary keeps Go's test cache from repeating the test's result after Binary has changed.
// Run and Serve call it. Build can't, because the cache records nothing before the first test.
func DependOnBinary(t *testing.T) {
	t.Helper()
	if prebuilt := os.Getenv(envPrebuilt); prebuilt != "" {
		require.FileExists(t, prebuilt)
		return
	}
	dependOnSources.Do(func() { inputs.GoSources(t) })
}

var dependOnSources sync.Once

// environ returns the environment of a process of triggerd. Unless env says otherwise, it has an
// empty home directory, so it neither finds nor leaves a login, and belongs to no run.
func environ(t *testing.T, env []string) []string {
	t.Helper()
	DependOnBinary(t)
	return append(append(os.Environ(), noWait, "HOME="+t.TempDir(), "XDG_CONFIG_HOME=", "LAUNCH_REPORT_URL="), env...)
}

// Run runs a command of triggerd to its end and returns what it printed.
func Run(t *testing.T, env []string, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	return RunBinary(t, Binary, env, args...)
}

// RunBinary is Run with another build of triggerd.
func RunBinary(t *testing.T, binary string, env []string, args ...string) (stdout, stderr string, code int) {
	t.Helper()
	tier.Slow(t)
	ctx, cancel := context.WithTimeout(t.Context(), wait.Deadline)
	defer cancel()
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Env = environ(t, env)
	var out, errOut bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errOut
	err := cmd.Run()
	require.NoError(t, ctx.Err(), "%v did not end\n%s%s", args, &out, &errOut)
	if exit := (*exec.ExitError)(nil); err != nil {
		require.ErrorAs(t, err, &exit)
	}
	return out.String(), errOut.String(), cmd.ProcessState.ExitCode()
}

// Replica is a process that runs `triggerd serve`.
type Replica struct {
	Name, Addr string
	// Network is between the replica and its database, if Fleet.Database is set.
	Network *Proxy

	cmd    *exec.Cmd
	exited chan struct{}
	mu     sync.Mutex
	log    bytes.Buffer
	out    bytes.Buffer // standard output
}

// Serve starts a replica and waits until it is ready. It is killed at the end of the test.
func Serve(t *testing.T, env []string, name string, args ...string) *Replica {
	t.Helper()
	return ServeBinary(t, Binary, env, name, args...)
}

// ServeBinary is Serve with another build of triggerd.
func ServeBinary(t *testing.T, binary string, env []string, name string, args ...string) *Replica {
	t.Helper()
	tier.Slow(t)
	r := &Replica{Name: name, exited: make(chan struct{})}
	r.cmd = exec.Command(binary, append([]string{"serve", "--listen", "127.0.0.1:0", "--name", name, "--public-url", "http://triggerd.example", "--bot-networks", "127.0.0.0/8"}, args...)...)
	r.cmd.Env = environ(t, env)
	stderr, err := r.cmd.StderrPipe()
	require.NoError(t, err)
	r.cmd.Stdout = printer{r}
	require.NoError(t, r.cmd.Start())
	ready := make(chan string, 1)
	go func() {
		defer close(r.exited)
		lines := bufio.NewScanner(stderr)
		for lines.Scan() {
			r.mu.Lock()
			r.log.Write(append(lines.Bytes(), '\n'))
			r.mu.Unlock()
			var line struct{ Message, Listen string }
			if json.Unmarshal(lines.Bytes(), &line) == nil && line.Message == "ready" {
				ready <- line.Listen
			}
		}
		_ = r.cmd.Wait()
	}()
	t.Cleanup(func() {
		r.Kill()
		if t.Failed() {
			t.Logf("log of %s:\n%s", name, r.Logged())
		}
	})
	select {
	case r.Addr = <-ready:
	case <-r.exited:
		require.Fail(t, "serve ended", r.Logged())
	case <-time.After(wait.Deadline):
		require.Fail(t, "serve is not ready", r.Logged())
	}
	return r
}

// printer keeps what the replica prints.
type printer struct{ r *Replica }

func (p printer) Write(b []byte) (int, error) {
	p.r.mu.Lock()
	defer p.r.mu.Unlock()
	return p.r.out.Write(b)
}

// Printed waits until the replica has printed what the expression finds, and returns its
// first group.
func (r *Replica) Printed(t *testing.T, expression string) (found string) {
	t.Helper()
	find := regexp.MustCompile(expression)
	require.Eventually(t, func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		groups := find.FindStringSubmatch(r.out.String())
		if groups != nil {
			found = groups[1]
		}
		return groups != nil
	}, wait.Deadline, 5*time.Millisecond, expression)
	return found
}

// Logged returns the replica's log.
func (r *Replica) Logged() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.log.String()
}

// Kill ends the replica at any instruction (SIGKILL).
func (r *Replica) Kill() {
	_ = r.cmd.Process.Kill()
	<-r.exited
}

// Stop has the replica end by itself (SIGTERM), and checks that it does so without an error.
func (r *Replica) Stop(t *testing.T) {
	t.Helper()
	require.NoError(t, r.cmd.Process.Signal(syscall.SIGTERM))
	_ = r.cmd.Process.Signal(syscall.SIGCONT) // it may be frozen
	select {
	case <-r.exited:
	case <-time.After(wait.Deadline):
		require.Fail(t, "SIGTERM does not end the replica", r.Logged())
	}
	require.Zero(t, r.cmd.ProcessState.ExitCode(), r.Logged())
}

// Freeze suspends the replica for a while. It can't notice that, and goes on with what it
// had begun.
func (r *Replica) Freeze(d time.Duration) {
	_ = r.cmd.Process.Signal(syscall.SIGSTOP)
	time.Sleep(d)
	_ = r.cmd.Process.Signal(syscall.SIGCONT)
}
