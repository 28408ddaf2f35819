package runner

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/pkg/botkit"
)

const ignoredWarning = `Warning: a line of JSON with "state", "text" or "url" was ignored. A report has "state" or "text", and no unknown field.`

// scriptTask returns the task that runs a shell command for a launch.
func scriptTask(command string) job.Task {
	var warning sync.Once
	return func(ctx context.Context, j *job.Job) error {
		j.Run.KeepQuestions()
		out := &scriptOutput{run: j.Run, log: j.Log, terminal: j.Terminal}
		out.ignored = func() { warning.Do(func() { fmt.Fprintln(j.Terminal, ignoredWarning) }) }
		err := j.Exec(ctx, job.Command{Line: command, Stdin: bytes.NewReader(j.Launch()), Stdout: out})
		out.flush()
		exit, exited := errors.AsType[*job.ExitError](err)
		switch {
		case err != nil && !exited:
			return err
		case out.failure != nil:
			return out.failure
		case err == nil:
			return nil
		case exit.NotStarted():
			err = fmt.Errorf("%w: %w", botkit.ErrBroken, err)
		}
		if out.lastText != "" {
			return fmt.Errorf("%w: %s", err, out.lastText)
		}
		return err
	}
}
