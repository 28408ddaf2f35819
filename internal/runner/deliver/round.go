package deliver

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/triggerd/triggerd/internal/runner/forge"
	"github.com/triggerd/triggerd/internal/runner/git"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/internal/runner/worktree"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Round is one run in a card's worktree.
type Round struct {
	// BaseCommit is set once the base is fetched.
	BaseCommit string
	// Replaced is set once the work is pushed: see trigger.RunWork.
	Replaced string

	d    *Deliverer
	job  *job.Job
	tree *worktree.Worktree
	card *trigger.LaunchCard // empty if the launch has none
	// repository is the card's, and source the remote that has its base.
	repository string
	source     git.Remote
	base       base
	// target is the card's branch on origin, and pull its pull request, if it has one.
	target string
	pull   *forge.Pull
	// onlyMerges is set if a clean merge of the base is all that the launch needs.
	onlyMerges bool
}

// Round returns the round of a job in a locked worktree, which need not exist yet.
func (d *Deliverer) Round(j *job.Job, tree *worktree.Worktree) *Round {
	repository := cmp.Or(j.Run.Repository(), d.defaultRepository())
	r := &Round{d: d, job: j, tree: tree, card: cmp.Or(j.Run.Card, &trigger.LaunchCard{}), source: d.remoteOf(repository), repository: repository}
	if repository == "" || strings.EqualFold(repository, d.origin.Repository) {
		r.repository = d.account.Repository // it may have been renamed
	}
	return r
}

func (r *Round) note(format string, args ...any) {
	note := fmt.Sprintf(format, args...)
	r.job.Notes = append(r.job.Notes, note)
	fmt.Fprintf(r.job.Terminal, "  %s\n", note)
}

// forge returns the forge that has the card's repository; nil if pull requests can't be opened there.
func (r *Round) forge() *forge.Forge {
	if r.source.Host() != r.d.origin.Host() {
		return nil
	}
	return r.d.forge
}

// Prepare gives the worktree the card's current code.
func (r *Round) Prepare(ctx context.Context) (err error) {
	saved := r.loadResult() != nil
	if r.base, err = r.d.baseOn(ctx, r.source); err != nil {
		return err
	}
	if err := r.findNamedPull(ctx); err != nil {
		return fmt.Errorf("read the card's pull request: %w", err)
	}
	if err := r.fetch(ctx); err != nil {
		return err
	}
	plan, err := r.plan(ctx, saved)
	if err := cmp.Or(context.Cause(ctx), err); err != nil { // an interrupted git finds no branch
		return err
	}
	r.tree.Unlock()
	if err := r.tree.RecoverMerge(ctx, plan.branch != r.tree.Branch); err != nil {
		return err
	}
	if r.tree.IsNew() || plan.branch != r.tree.Branch {
		saved = false
	}
	if !saved {
		Forget(r.tree.StateDir) // the worktree is about to get other work
	}
	if err := r.checkOut(ctx, plan); err != nil {
		return err
	}
	r.job.Branch = r.tree.Branch
	if r.pull != nil && !r.pull.Ended() {
		r.job.PullRequest = r.pull.URL
		r.job.Run.Link(r.pull.URL)
	}
	if saved {
		return nil
	}
	if plan.takesIn != "" && !r.tree.Unfinished() { // otherwise push takes it in, once the work is committed
		if err := r.tree.TakeIn(ctx, plan.takesIn); err != nil {
			return err
		}
	}
	return r.mergeBase(ctx)
}

// fetch gets the base and the card's branches, in one command if they are on one remote.
func (r *Round) fetch(ctx context.Context) error {
	ofOrigin := []string{branchRoot + "*"}
	if r.pull != nil && !r.pull.Ended() && !strings.HasPrefix(r.pullBranch(), branchRoot) {
		ofOrigin = append(ofOrigin, r.pullBranch())
	}
	if r.source == r.d.origin {
		ofOrigin = append(ofOrigin, r.base.branch)
	} else if err := r.d.fetch(ctx, r.source, r.base.branch); err != nil {
		return err
	}
	if err := r.d.fetch(ctx, r.d.origin, ofOrigin...); err != nil {
		return err
	}
	if r.BaseCommit = r.d.repo.Resolve(ctx, r.base.ref); r.BaseCommit == "" {
		return fmt.Errorf("the base %s does not exist any more: restart the runner with another --base", r.base.ref)
	}
	return nil
}

// checkOut creates the worktree if necessary, and puts it on the planned branch.
func (r *Round) checkOut(ctx context.Context, p plan) error {
	isNew := r.tree.IsNew()
	if isNew {
		if err := r.tree.Prepare(ctx, r.BaseCommit, func() error { return r.setUp(ctx) }); err != nil {
			return err
		}
	}
	if former := r.tree.Branch; isNew || p.branch != former {
		unpushed := !isNew && r.tree.State.Shared != "" && !r.tree.Contains(ctx, r.tree.State.Shared, "refs/heads/"+former)
		keptOn, err := r.tree.Switch(ctx, p.branch, cmp.Or(p.takesIn, r.BaseCommit))
		if err != nil {
			return err
		}
		if keptOn != "" || unpushed {
			r.note("The branch %s has unpublished work of an earlier run, which the new branch lacks.", former)
		}
	}
	if p.follows == r.tree.State.Follows {
		return nil
	}
	r.tree.State.Follows = p.follows
	return r.tree.SaveState()
}

// setUp runs the user's command for a new worktree.
func (r *Round) setUp(ctx context.Context) error {
	if r.d.Setup == "" {
		return nil
	}
	var last job.Tail
	if err := r.job.Exec(ctx, job.Command{Line: r.d.Setup, Stdout: io.MultiWriter(r.job.Run.Output(), &last)}); err != nil {
		return fmt.Errorf("--setup failed: %w%s", err, last.Suffix())
	}
	return nil
}
