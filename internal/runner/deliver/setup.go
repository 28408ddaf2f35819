package deliver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/triggerd/triggerd/internal/runner/agent"
	"github.com/triggerd/triggerd/internal/runner/cause"
	"github.com/triggerd/triggerd/internal/runner/job"
)

// causeBytes is how much of the end of the set-up's output is searched for the cause of its failure.
const causeBytes = 2 << 10

// setUp runs the user's command that prepares a worktree. Its error quotes no output, because it may be published.
func (d *Deliverer) setUp(ctx context.Context, j *job.Job, out io.Writer) error {
	var last job.Tail
	err := j.Exec(ctx, job.Command{Line: d.Setup, Stdout: io.MultiWriter(out, &last)})
	if err == nil {
		return nil
	}
	err = fmt.Errorf("--setup failed: %w", err)
	if unreachable := j.Box.Unreachable(); unreachable != nil {
		return cause.Blame(cause.Outage, fmt.Errorf("%w (%w)", err, unreachable))
	}
	if j.Box.Refusals() != "" { // programs report that like an outage, but it does not pass
		return err
	}
	output := last.Raw()
	if advice := j.Box.LookupAdvice(output); advice != "" {
		return fmt.Errorf("%w. %s", err, advice)
	}
	return cause.Blame(cause.OfOutput(output[max(0, len(output)-causeBytes):]), err)
}

// renewSetup repeats the set-up if its command has changed, or the runner has brought in other people's commits. Its failure
// is only noted, because the work may be the cause, or a command that can't run twice.
func (r *Round) renewSetup(ctx context.Context) error {
	if r.d.Setup == "" || !r.record.SetupStale {
		return nil
	}
	command := code(r.mask(r.d.Setup))
	conflicted := r.tree.State.Merge != nil || r.tree.Rebasing() // a lock file may have conflict markers
	needsPermission := r.d.Agent && r.d.Permissions != agent.Allow && !r.runsBranchCode()
	if conflicted || needsPermission {
		r.note("Dependencies may be outdated, because the set-up %s has not run on the current files.", command)
		return nil
	}
	r.progress("Setting up again: " + r.mask(r.d.Setup))
	timed, cancel := context.WithTimeoutCause(ctx, max(r.d.CheckTimeout, defaultCheckTimeout), errors.New("it took too long"))
	defer cancel()
	var v verdict
	var lendErr error
	err := r.tree.SetUpAgain(ctx, func() {
		lendErr = r.tree.Lend(ctx, r.job, func() error {
			_ = r.job.Box.Unreachable() // that was an earlier command's
			v = r.d.trySetup(timed, r.job, io.Discard)
			return v.fullDisk(r.tree.StateDir)
		})
	})
	if err := cmp.Or(context.Cause(ctx), lendErr, err); err != nil {
		return err
	}
	r.learnSetupSecrets()
	r.logCommand("The set-up", &v.output, v.failure)
	if v.failure == nil {
		return r.state.setUpDone()
	}
	r.note("The set-up %s failed when it was repeated, so dependencies may be outdated.", command)
	if r.result == nil { // the task may repair it, and it runs again before the check
		return nil
	}
	return r.checkObstacle(&v)
}

// runsBranchCode reports whether the user has accepted that the runner executes the code of a card's branch.
func (r *Round) runsBranchCode() bool { return r.d.Check != "" || r.job.Box != nil }
