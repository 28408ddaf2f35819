//go:build unix

package job

import (
	"context"
	"io"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/botkit"
)

// scriptEnv makes the test binary a runner that executes this one script.
const scriptEnv = "TRIGGERD_TEST_SCRIPT"

// execute runs a command as the only one of a job.
func execute(ctx context.Context, line, dir string, run *botkit.Run, out io.Writer) error {
	j, err := Begin(run, Params{})
	if err != nil {
		return err
	}
	defer j.End()
	j.Dir = dir
	return j.Exec(ctx, Command{Line: line, Stdout: out})
}

func TestMain(m *testing.M) {
	if script := os.Getenv(scriptEnv); script != "" {
		var run botkit.Run
		run.ReportURL = os.Getenv(ReportURLEnv)
		_ = execute(context.Background(), script, "", &run, os.Stdout)
		return
	}
	m.Run()
}

// Python buffers what it prints to a pipe, and loses it when the script is stopped.
func TestScript_PythonIsUnbuffered(t *testing.T) {
	value := func() string {
		var out strings.Builder
		require.NoError(t, execute(t.Context(), `printf "[$PYTHONUNBUFFERED]"`, "", &botkit.Run{}, &out))
		return out.String()
	}
	t.Setenv("PYTHONUNBUFFERED", "")
	require.Equal(t, "[]", value(), "the user's value wins")
	require.NoError(t, os.Unsetenv("PYTHONUNBUFFERED"))
	require.Equal(t, "[1]", value())
}

// A script that only the runner's directory has is found from a worktree, whatever that directory is called.
func TestScript_RelativePathFromAWorktree(t *testing.T) {
	for _, name := range []string{"plain", "it's $HOME", "with\ttab"} {
		start := t.TempDir() + "/" + name
		require.NoError(t, os.Mkdir(start, 0o700))
		require.NoError(t, os.WriteFile(start+"/agent.sh", []byte("#!/bin/sh\nprintf \"found $1\"\n"), 0o700))
		t.Chdir(start)
		dir := t.TempDir()
		var out strings.Builder
		require.NoError(t, execute(t.Context(), "./agent.sh it", dir, &botkit.Run{}, &out), name)
		require.Equal(t, "found it", out.String())
	}
}

func TestExec_Errors(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]error{
		"true":          nil,
		"exit 3":        &ExitError{Code: 3},
		"kill -TERM $$": &ExitError{Signal: syscall.SIGTERM},
		"no-such-tool":  &ExitError{Code: exitNotFound},
	} {
		require.Equal(t, want, execute(t.Context(), line, "", &botkit.Run{}, io.Discard), line)
	}
}
