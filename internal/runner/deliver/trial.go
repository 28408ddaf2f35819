package deliver

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/triggerd/triggerd/internal/runner/cause"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/internal/runner/sandbox"
	"github.com/triggerd/triggerd/internal/runner/worktree"
)

// trial runs the set-up and the check in a fresh checkout. It serves --clean-check, the base's check and --dry-run.
type trial struct {
	commit string
	// announce gets a line before each command. setupOut and checkOut get copies of their output.
	announce           func(text string)
	setupOut, checkOut io.Writer
	// inspect, if set, gets the checkout after the set-up.
	inspect func(*worktree.Worktree)
}

// verdict is how a check has ended.
type verdict struct {
	// failure is nil if the commit has passed. inSetup is set if the set-up has failed, so that the check has not run.
	failure error
	inSetup bool
	// obstacle is the fault of the surroundings that may have caused the failure.
	obstacle error
	// output is that of the last command.
	output job.Tail
}

// try runs a trial with a copy of a job. An error means that there is no verdict.
func (d *Deliverer) try(ctx context.Context, j job.Job, t trial) (v verdict, err error) {
	err = d.Set.WithTrial(ctx, &j, t.commit, func(checkout *worktree.Trial) error {
		run := func(j *job.Job) (err error) {
			v, err = d.runTrial(ctx, j, t, checkout)
			return err
		}
		if !d.CleanCheck { // a dry run then uses the home that the real check will have
			return run(&j)
		}
		return j.Clean(sandbox.CleanParams{Home: filepath.Join(checkout.StateDir, "home"), Slot: checkout.Slot, Withheld: d.ModelAccess}, run)
	})
	return v, cmp.Or(context.Cause(ctx), err)
}

func (d *Deliverer) runTrial(ctx context.Context, j *job.Job, t trial, checkout *worktree.Trial) (v verdict, err error) {
	if d.Setup != "" {
		t.announce("Setting up: " + d.Setup)
		v = d.trySetup(ctx, j, t.setupOut)
		if t.inspect != nil {
			if err := checkout.NoteSetup(ctx); err != nil {
				return v, err
			}
			t.inspect(checkout.Worktree)
		}
	}
	if v.failure == nil && d.Check != "" {
		t.announce("Checking: " + d.Check)
		v = d.tryCheck(ctx, j, t.checkOut)
	}
	return v, v.fullDisk(checkout.StateDir) // before the checkout's removal frees the disk
}

// trySetup runs the set-up. Before a clean check, it runs the agent's code, and so has the check's time limit.
func (d *Deliverer) trySetup(ctx context.Context, j *job.Job, out io.Writer) (v verdict) {
	if d.CleanCheck {
		var cancel context.CancelFunc
		ctx, cancel = d.withCheckTimeout(ctx)
		defer cancel()
	}
	v.failure = d.setUp(ctx, j, io.MultiWriter(out, &v.output))
	v.inSetup = v.failure != nil
	if v.inSetup && cause.Of(v.failure) != cause.Card {
		v.obstacle = v.failure
	}
	return v
}

// tryCheck runs the check. Its output names no obstacle, because tests print all kinds of errors.
func (d *Deliverer) tryCheck(ctx context.Context, j *job.Job, out io.Writer) (v verdict) {
	_ = j.Box.Unreachable() // that was an earlier command's
	v.failure = d.execCheck(ctx, j, io.MultiWriter(out, &v.output))
	if err := j.Box.Unreachable(); err != nil && v.failure != nil {
		v.obstacle = cause.Blame(cause.Outage, fmt.Errorf("the check could not reach a host of --sandbox-host: %w", err))
	}
	return v
}

// fullDisk returns an error if the command has failed while a directory's disk, or that for temporary files, is full.
func (v *verdict) fullDisk(dir string) error {
	if v.failure == nil {
		return nil
	}
	return cause.FullDisk(dir, os.TempDir())
}

// Rehearse tries the signing key, and runs a trial of the base. Its output goes to the terminal, and that of the check also to checkOutput.
func (d *Deliverer) Rehearse(ctx context.Context, j *job.Job, checkOutput io.Writer) error {
	if err := d.repo.CheckSigning(ctx); err != nil {
		return err
	}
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
	announce := func(text string) { d.Print("%s", text) }
	v, err := d.try(ctx, *j, trial{commit: j.Base, announce: announce, setupOut: j.Terminal, checkOut: io.MultiWriter(j.Terminal, checkOutput)})
	switch {
	case err != nil, v.inSetup:
		return cmp.Or(err, v.failure)
	case v.failure != nil:
		return fmt.Errorf("--check fails on the base: %w", v.failure)
	}
	return nil
}
