package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/inputs"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// envMain makes the test binary act as the command.
const envMain = "TRIGGERD_TEST_STALL_MAIN"

func TestMain(m *testing.M) {
	if os.Getenv(envMain) != "" {
		main()
		return
	}
	m.Run()
}

func stall(t *testing.T, dir string, args ...string) *exec.Cmd {
	t.Helper()
	self, err := os.Executable()
	require.NoError(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), wait.Deadline)
	t.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, self, args...)
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), envMain+"=1")
	return cmd
}

func awaitStop(t *testing.T, pid int) {
	t.Helper()
	wait.Until(t, "the process stops", func() bool { return statusOf(pid).stopped })
}

func TestDescendantsAreSuspendedAndResumed(t *testing.T) {
	t.Parallel()
	shell := exec.CommandContext(t.Context(), "sh", "-c", `sleep 600 & echo $!; (setsid sleep 600 & echo $!; wait) & wait`)
	out, err := shell.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, shell.Start())
	var frozen, grandchild int
	_, err = fmt.Fscan(out, &frozen, &grandchild)
	require.NoError(t, err)
	defer func() {
		_ = syscall.Kill(frozen, syscall.SIGKILL)
		_ = syscall.Kill(grandchild, syscall.SIGKILL)
	}()
	t.Cleanup(func() { _ = shell.Wait() })
	require.NoError(t, syscall.Kill(frozen, syscall.SIGSTOP))
	awaitStop(t, frozen)

	suspended := suspend(t.Context(), shell.Process)
	defer resume(suspended) // after a failure
	require.Len(t, suspended, 3)
	awaitStop(t, shell.Process.Pid)
	awaitStop(t, grandchild)

	resume(suspended)
	require.False(t, statusOf(shell.Process.Pid).stopped)
	require.False(t, statusOf(grandchild).stopped)
	require.True(t, statusOf(frozen).stopped, "only the test that froze a process resumes it")
}

func TestAnInterruptEndsASuspension(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	require.NoError(t, os.Symlink("/bin/sh", filepath.Join(dir, "slow.test")))
	wrapper := stall(t, dir, "./slow.test", "-c", "exec sleep 600")
	wrapper.Env = append(wrapper.Env, fmt.Sprintf(`%s={"Seeds": [1, 2], "Pause": %d, "Report": "/dev/null"}`, envSettings, time.Hour))
	require.NoError(t, wrapper.Start())
	var binary *os.Process
	wait.Until(t, "the binary is suspended", func() bool {
		for _, binary = range children(wrapper.Process.Pid) {
			if statusOf(binary.Pid).stopped {
				return true
			}
		}
		return false
	})
	defer func() { _ = binary.Kill() }()

	require.NoError(t, wrapper.Process.Signal(os.Interrupt))
	require.EqualError(t, wrapper.Wait(), "exit status 1")
	require.True(t, statusOf(binary.Pid).ended)
}

// failsOnce waits until it is resumed, and fails only in its first run.
const failsOnce = `package p

import ("os"; "os/signal"; "syscall"; "testing")

func Test(t *testing.T) {
	resumed := make(chan os.Signal, 1)
	signal.Notify(resumed, syscall.SIGCONT)
	<-resumed
	if os.Mkdir("ran", 0o700) == nil {
		t.Fail()
	}
}`

func TestEachSeedRunsOnceAndAnyFailureCounts(t *testing.T) {
	t.Parallel()
	tier.Slow(t)
	inputs.GoSources(t)
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "p_test.go"), []byte(failsOnce), 0o600))
	args := []string{"-seeds", "7 8", "-pause", "1ms", "go", "test", "-vet=off", "p_test.go"}
	out, err := stall(t, dir, args...).CombinedOutput()
	require.Error(t, err)
	require.Contains(t, string(out), "seed 7")
	require.NotContains(t, string(out), "seed 8")
	require.Contains(t, string(out), "in 2 of 2 runs")

	out, err = stall(t, dir, args...).CombinedOutput()
	require.NoError(t, err, "%s", out)
}

func TestARunThatInjectsNothingFails(t *testing.T) {
	t.Parallel()
	for want, args := range map[string][]string{
		"no test binary was suspended": {"true"},
		"-seeds: give at least one":    {"-seeds", "", "true"},
		`-seeds: "x"`:                  {"-seeds", "1 x", "true"},
		"-pause":                       {"-pause", "0", "true"},
		"give a command":               {},
	} {
		out, err := stall(t, "", args...).CombinedOutput()
		require.Error(t, err)
		require.Contains(t, string(out), want)
	}
}

func TestGapsFollowTheSeedAndBeginShort(t *testing.T) {
	t.Parallel()
	moments := func(seed uint64) (at [40]time.Duration) {
		next := gaps(seed, "a.test")
		for i := 1; i < len(at); i++ {
			at[i] = at[i-1] + next()
		}
		return at
	}
	for seed := range uint64(20) {
		at := moments(seed)
		require.Equal(t, at, moments(seed))
		require.NotEqual(t, at, moments(seed+1))
		require.Less(t, at[2], 12*time.Millisecond)
		require.Greater(t, at[len(at)-1], time.Minute)
	}
}
