package deliver

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/runner/worktree"
	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// racesMax is how often the runner starts over because somebody has pushed just before it.
const racesMax = 5

// errEnded means that the pull request has ended, and has all of the work.
var errEnded = errors.New("the pull request has ended")

// publish commits and checks the work and, with Params.PullRequest, pushes it and opens its pull request. Each
// step can be repeated.
func (r *Round) publish(ctx context.Context) (err error) {
	for range racesMax {
		r.gaps = nil
		if err = r.publishOnce(ctx); !errors.Is(err, errOvertaken) {
			break
		}
	}
	if errors.Is(err, errEnded) {
		return nil
	}
	return err
}

func (r *Round) publishOnce(ctx context.Context) error {
	if err := r.mayPublish(ctx); err != nil {
		return err
	}
	unreadable := r.requireOpenPull(ctx)
	if r.pull.Ended() {
		return unreadable
	}
	r.advanceBase(ctx)
	if unreadable == nil && r.d.PullRequest { // before the commit, because a fetch in a sandbox does not update the clone
		unreadable = r.fetch(ctx)
	}
	shared := r.tree.State.Shared
	if err := cmp.Or(r.commit(ctx), unreadable); err != nil {
		return err
	}
	pushedByTask := r.result.Pushing == "" && r.tree.State.Shared != shared && r.tree.State.Shared == r.tree.Resolve(ctx, "HEAD")
	if pushedByTask && r.d.Check != "" {
		r.gap("The runner has not pushed the branch's last commit, so the check has not run on it.")
	}
	if !r.d.PullRequest {
		return r.settle(ctx)
	}
	moved, err := r.catchUp(ctx)
	if err != nil {
		return err
	}
	if moved {
		if err := r.commit(ctx); err != nil {
			return err
		}
	}
	if err := r.leaveRedBase(ctx); err != nil {
		return err
	}
	return r.deliver(ctx)
}

// advanceBase moves BaseCommit to the newest commit of the base that the clone has. The task may have merged that
// commit or rebased onto it, and whatever lies above BaseCommit counts as the card's own work.
func (r *Round) advanceBase(ctx context.Context) {
	ctx = context.WithoutCancel(ctx)
	if newest := r.d.repo.Resolve(ctx, r.base.ref); r.tree.Contains(ctx, newest, r.BaseCommit) {
		r.BaseCommit = newest
		r.job.Base = newest
	}
}

// settle checks and accepts the commits of a runner that publishes nothing.
func (r *Round) settle(ctx context.Context) error {
	if err := r.leaveRedBase(ctx); err != nil {
		return err
	}
	if err := r.findGaps(ctx); err != nil {
		return err
	}
	head := r.tree.Resolve(context.WithoutCancel(ctx), "HEAD")
	if head != r.tree.State.Settled {
		if err := r.check(ctx, head); err != nil {
			return err
		}
	}
	return r.state.settled(head)
}

// deliver applies the plan for the committed work.
func (r *Round) deliver(ctx context.Context) error {
	local := context.WithoutCancel(ctx)
	tip := r.pushedTip(local)
	h, err := r.observeHistory(local)
	if err != nil {
		return err
	}
	if tip != "" && (tip != r.tree.State.Shared || tip != h.Tip) { // another run's fetch has brought news
		return errOvertaken
	}
	o, err := r.observeOutcome(local, h, tip)
	if err := cmp.Or(err, r.findGaps(ctx)); err != nil {
		return err
	}
	plan := planDelivery(o)
	if r.tree.Contains(local, tip, r.result.Pushing) && !o.news { // an earlier run has pushed it, and crashed
		plan = describeOnly
	}
	switch plan {
	case endUnchanged:
		r.notice("Nothing was changed, so nothing is published.")
		return nil
	case askWhatToDo:
		r.note("The branch does not differ from its base, so there is nothing to publish.")
		return r.ask(cmp.Or(r.result.Text, "The run has changed nothing. What should it do?"))
	case askHowToReword:
		if err := r.describe(ctx); err != nil {
			return err
		}
		return r.ask(paragraphs("The agent wants to reword pushed commits, and that was not published. "+howToReword(o), r.result.Text))
	case describeOnly:
		return r.describe(ctx)
	case squashAndPush:
		if err := r.squash(local, h); err != nil {
			return err
		}
	case pushUnrewritten:
		r.gap("Only the changed files were published, and the earlier commits keep their messages. %s", howToReword(o))
	case pushWork:
	}
	if err := r.vetAndPush(ctx, tip, plan == squashAndPush); err != nil {
		return err
	}
	return r.describe(ctx)
}

// howToReword names the way to replace pushed commits.
func howToReword(o outcome) string {
	switch {
	case !o.sole:
		return "This runner has not pushed all of the branch, so a person has to rewrite it, or squash it at the merge. Even `--rewrite` does not allow that."
	case !o.mayRewrite:
		return "To allow that, start the runner with `--rewrite`, and have the agent set `squash` and `commit_message` in `describe_change`."
	}
	return "To replace them, have the agent set `squash` and `commit_message` in `describe_change`."
}

// ask ends the run with a question.
func (r *Round) ask(question string) error {
	r.job.Run.Ask(paragraphs(append(r.gaps, question)...))
	return cmp.Or(r.state.asked(), errWaiting)
}

// findGaps reports the work that no commit has.
func (r *Round) findGaps(ctx context.Context) error {
	if err := r.tree.UpdateSubmodules(ctx); err != nil {
		return err
	}
	if edited := r.tree.EditedSubmodules(ctx); len(edited) > 0 {
		r.gap("The changes inside the submodule %s are not published. They stay in the runner's worktree.", worktree.List(edited))
	}
	_, nested, err := r.tree.Unstaged(ctx)
	if err != nil {
		return err
	}
	committed, err := r.tree.UndeclaredGitlinks(ctx, r.BaseCommit)
	if nested = append(nested, committed...); len(nested) > 0 {
		r.gap("%s is a git repository of its own, so its files are not published.", worktree.List(nested))
	}
	return err
}

// mayPublish returns an error if the run was stopped or has a question. Status outlasts an outage of triggerd.
func (r *Round) mayPublish(ctx context.Context) error {
	switch status, err := r.job.Run.Status(ctx); {
	case err != nil:
		return cmp.Or(context.Cause(ctx), fmt.Errorf("check whether the run was stopped: %w", err))
	case status.Stopping:
		return botkit.ErrStopped
	case status.Waiting:
		return errWaiting
	}
	return nil
}

// requireOpenPull reads the pull request again, and returns an error if it has ended. Uncommitted work then stays
// so, and moves to the next branch.
func (r *Round) requireOpenPull(ctx context.Context) error {
	if r.pull == nil && r.tree.State.Shared == "" {
		return nil
	}
	if err := r.findPull(ctx); err != nil || !r.pull.Ended() {
		return err
	}
	r.job.Run.Link(r.pull.URL)
	if work, err := r.tree.Work(ctx, cmp.Or(r.tree.State.Shared, r.BaseCommit)); err != nil || work.Commits+work.Uncommitted == 0 {
		return cmp.Or(err, errEnded)
	}
	return fmt.Errorf("the pull request was %s during the run, so nothing was published. The work stays in %s, and the card's next launch starts a new branch", howEnded(r.pull), r.tree.Dir)
}

func howEnded(pull *provider.Pull) string {
	if pull.State == tracker.PullMerged {
		return "merged"
	}
	return "closed"
}
