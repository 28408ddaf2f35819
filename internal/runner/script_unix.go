//go:build unix

package runner

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// promptFile is the name of the prompt in a script's private directory.
	promptFile = "prompt.md"
	// defaultPath is where a script's commands are searched if the runner has no PATH.
	defaultPath = "/usr/local/bin:/usr/bin:/bin"
	// With these exit codes, a shell reports that it could not start a command.
	exitNotExecutable = 126
	exitNotFound      = 127
)

// scriptTask returns the task that runs a shell command for a launch.
func scriptTask(command string, terminal io.Writer) (task, error) {
	return func(ctx context.Context, run *botkit.Run, dir string) error {
		run.KeepQuestions()
		out := &scriptOutput{run: run, log: run.Output(), terminal: terminal}
		err := execute(ctx, commandIn(dir, command), dir, run, out)
		out.flush()
		exit, exited := errors.AsType[*exec.ExitError](err)
		switch {
		case err != nil && !exited:
			return err
		case out.failure != nil:
			return out.failure
		case err == nil:
			return nil
		case exit.ExitCode() == exitNotExecutable, exit.ExitCode() == exitNotFound:
			err = fmt.Errorf("%w: %w", botkit.ErrBroken, err)
		}
		if reason := out.reason(); reason != "" {
			return fmt.Errorf("%w: %s", err, reason)
		}
		return err
	}, nil
}

// execute runs a command for a launch, and returns when none of its processes is left. If ctx ends
// first, the error is the cause.
func execute(ctx context.Context, command, dir string, run *botkit.Run, out io.Writer) error {
	private, err := os.MkdirTemp("", "triggerd-run-")
	if err == nil {
		defer func() { _ = os.RemoveAll(private) }()
		err = writeScriptFiles(private, &run.LaunchBody)
	}
	if err != nil {
		return fmt.Errorf("%w: write the prompt file: %w", botkit.ErrBroken, err)
	}
	card := cmp.Or(run.Card, &trigger.LaunchCard{})
	// Python would buffer what it prints to a pipe, and lose it at a signal. The user's own value wins.
	env := append([]string{"PYTHONUNBUFFERED=1"}, os.Environ()...)
	// An agent that processes untrusted text must not find triggerd's token.
	env = slices.DeleteFunc(env, func(v string) bool { return strings.HasPrefix(v, "TRIGGERD_") })
	env = append(env, CardEnv+"="+card.Name, "LAUNCH_TITLE="+card.Title, "LAUNCH_KEY="+run.Key, ReportURLEnv+"="+run.ReportURL)
	env = append(env, "LAUNCH_PROMPT_FILE="+filepath.Join(private, promptFile), "PATH="+private+":"+cmp.Or(os.Getenv("PATH"), defaultPath))
	watchdog, stopWatchdog, err := startWatchdog(env, private)
	if err != nil {
		return fmt.Errorf("start the script's watchdog: %w", err)
	}
	defer stopWatchdog()

	// The shell registers with the watchdog itself, so the command never runs unwatched.
	cmd := exec.Command("sh", "-c", `echo $$ >&3 && exec sh -c "$1" 3>&-`, "sh", command) //nolint:gosec,noctx // it is the user's own command, and terminate ends it
	cmd.ExtraFiles = []*os.File{watchdog}
	cmd.Env = env
	cmd.Dir = dir
	cmd.Stdin = bytes.NewReader(run.Raw)
	cmd.Stdout = out
	cmd.Stderr = out
	// In a session of its own it has no terminal, so a prompt fails instead of suspending it.
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.WaitDelay = stopGrace
	if err := cmd.Start(); err != nil {
		return err
	}
	return waitSession(ctx, cmd)
}

// writeScriptFiles fills a script's private directory: with the prompt, and with a link to this
// program for the script's PATH.
func writeScriptFiles(dir string, launch *trigger.LaunchBody) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	return errors.Join(
		os.Symlink(self, filepath.Join(dir, "triggerd")),
		os.WriteFile(filepath.Join(dir, promptFile), []byte(prompt(launch)), 0o600),
	)
}

// commandIn returns the command to run in dir. If it starts with a relative path that exists only in
// the runner's directory, such as an uncommitted ./agent.sh, that path is made absolute.
func commandIn(dir, command string) string {
	words := strings.Fields(command)
	start, err := os.Getwd()
	if dir == "" || err != nil || len(words) == 0 || !strings.Contains(words[0], "/") || filepath.IsAbs(words[0]) {
		return command
	}
	_, errInDir := os.Stat(filepath.Join(dir, words[0]))
	if _, err := os.Stat(words[0]); err != nil || errInDir == nil {
		return command
	}
	return "'" + strings.ReplaceAll(start, "'", `'\''`) + "'/" + strings.TrimSpace(command)
}
