package deliver

import (
	"cmp"
	"context"
	"fmt"
	"io"

	"github.com/triggerd/triggerd/internal/runner/cause"
	"github.com/triggerd/triggerd/internal/runner/job"
)

// causeBytes is how much of the end of the set-up's output is searched for the cause of its failure.
const causeBytes = 2 << 10

// setUp runs the user's command for a new worktree.
func (d *Deliverer) setUp(ctx context.Context, j *job.Job, out io.Writer) error {
	var last job.Tail
	err := j.Exec(ctx, job.Command{Line: d.Setup, Stdout: io.MultiWriter(out, &last)})
	if err == nil {
		return nil
	}
	err = fmt.Errorf("--setup failed: %w%s", err, last.Suffix())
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

// Rehearse runs the set-up and the check on the base, in a temporary worktree. Their output goes to the terminal.
func (d *Deliverer) Rehearse(ctx context.Context, j *job.Job) error {
	remote := d.remoteOf(d.defaultRepository())
	b, err := d.baseOn(ctx, remote)
	if err != nil {
		return err
	}
	if err := d.fetch(ctx, remote, b.branch); err != nil {
		return err
	}
	j.Base = d.repo.Resolve(ctx, b.ref)
	d.Print("Trying %s, at %.12s.", cmp.Or(d.Base, b.branch, b.ref), j.Base)
	return d.Set.Try(ctx, j, j.Base, func() error {
		if d.Setup != "" {
			d.Print("Setting up: %s", d.Setup)
			if err := d.setUp(ctx, j, j.Terminal); err != nil {
				return err
			}
		}
		if d.Check == "" {
			d.Print("There is no --check, so work is published even if its tests fail.")
			return nil
		}
		d.Print("Checking: %s", d.Check)
		if err := d.execCheck(ctx, j, j.Terminal); err != nil {
			return fmt.Errorf("--check fails on the base: %w", err)
		}
		return nil
	})
}
