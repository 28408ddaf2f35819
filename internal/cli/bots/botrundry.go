package bots

import (
	"context"
	"errors"
	"strings"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/runner"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/internal/runner/sandbox"
	"github.com/triggerd/triggerd/internal/runner/testoutput"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// requireVariables returns an error if a flag names a variable that is not set. A prefix that matches none gets a warning.
func requireVariables(std output.Streams, flag string, entries []string) error {
	unset, prefixes := sandbox.Unset(entries)
	for _, prefix := range prefixes {
		std.Note("warning: %s: no variable matches %s.", flag, prefix)
	}
	if len(unset) > 0 {
		return tracker.Fieldf(flag, "no value is set for %s: export one, or remove the name", strings.Join(unset, ", "))
	}
	return nil
}

// warnOfUnsetVariables names the variables of --sandbox-env that have no value. The commands may not need them.
func (c *botRunCmd) warnOfUnsetVariables(std output.Streams) {
	if err := requireVariables(std, "--sandbox-env", c.SandboxEnv); err != nil {
		std.Note("warning: %s.", c.file.locate(err))
	}
}

// dryRun runs the set-up and the check on the base.
func (c *botRunCmd) dryRun(ctx context.Context, std output.Streams, p runner.Params, tests *testoutput.Watcher) error {
	if !c.delivers() {
		return nil
	}
	return job.WithoutRun(p.Job, func(j *job.Job) error {
		err := p.Worktrees.Deliverer.Rehearse(ctx, j, tests)
		if refusals := j.Box.Refusals(); refusals != "" {
			std.Note("%s", refusals)
		}
		if _, failed := errors.AsType[*job.ExitError](err); failed && c.Sandbox {
			std.Note("If the command works outside the sandbox, it may need --sandbox-read or --sandbox-env. Try it with `triggerd bots shell`.")
		}
		return err
	})
}

// announcePassed ends a dry run. What its success does not prove comes last, where it is read.
func (c *botRunCmd) announcePassed(std output.Streams, tests *testoutput.Watcher) {
	std.Note("The dry run has passed. It took no card, and sent the model no prompt.")
	place := "with --check"
	if c.file.path != "" {
		place = "as `check` in " + c.file.path
	}
	if c.delivers() && c.Check == "" {
		std.Note("warning: there is no --check, so work is published even if its tests fail. Give the command for your tests %s.", place)
	}
	if report := tests.NoTests(); report != "" {
		std.Note("warning: the check ran no test, according to its output (%q). Give the command for your tests %s.", report, place)
	}
}
