package deliver

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/runner/worktree"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// conflictsNamedMax is how many files with conflicts a prompt names.
const conflictsNamedMax = 100

// catchUp gives the worktree what others have done to the card's branch, and reports whether that changed it.
func (r *Round) catchUp(ctx context.Context) (moved bool, err error) {
	ctx = context.WithoutCancel(ctx)
	ref := r.sharedRef(ctx)
	h, err := r.observeHistory(ctx)
	if err != nil {
		return false, err
	}
	p, err := r.observePosition(ctx, h)
	if err != nil {
		return false, err
	}
	r.state.sawTip(h.Tip)
	if p.onBase {
		ref = r.base.ref
	}
	name := strings.TrimPrefix(strings.TrimPrefix(ref, "refs/heads/"), "refs/remotes/")
	plan := planCatchUp(p)
	if plan == mergeTip || plan == replayWork {
		if err := r.state.bringingIn(); err != nil {
			return false, err
		}
	}
	switch plan {
	case stay:
		return false, nil
	case noteTip:
		return false, r.state.tookIn(p.tip)
	case mergeTip:
		err = r.tree.Merge(ctx, h, worktree.MergeParams{Name: name, Commit: p.tip, Message: r.mergeSubject(ctx, p.tip), Strict: !r.d.Agent})
		if err == nil && r.tree.Contains(ctx, "HEAD", p.tip) {
			err = r.state.tookIn(p.tip)
		}
	case replayWork:
		err = r.tree.Replay(ctx, h, worktree.ReplayParams{From: p.known, Onto: p.tip, Name: name, IsBase: p.onBase})
	}
	if err != nil {
		return false, err
	}
	if !p.extends {
		r.note("%s no longer has the commit %.12s, so only the unpublished work was applied to it. Don't bring back what was removed.", name, p.known)
	}
	return true, r.conflictWith(name)
}

// conflictWith returns a refusal if the branch that was just brought in has left conflicts.
func (r *Round) conflictWith(name string) error {
	m := r.tree.State.Merge
	if m == nil {
		return nil
	}
	reason := fmt.Sprintf("the work conflicts with %s in %s", name, worktree.List(m.Conflicts))
	if !r.d.Agent {
		reason += fmt.Sprintf(". Nothing is lost: resolve that in %s, and retry", r.tree.Dir)
	}
	return &refusal{fault: newConflict, reason: reason, advice: conflictRequest(m)}
}

// mergeBase merges the base of the card's pull request if that conflicts, and asks the agent to resolve what is
// left of this or an earlier merge.
func (r *Round) mergeBase(ctx context.Context) error {
	local := context.WithoutCancel(ctx)
	if f := r.conflict(ctx); f != nil && r.tree.State.Merge == nil && !r.tree.Rebasing() {
		if err := r.useBase(ctx, f.Base); err != nil {
			return err
		}
		h, err := r.observeHistory(local)
		if err != nil {
			return err
		}
		if err := r.state.bringingIn(); err != nil {
			return err
		}
		merge := worktree.MergeParams{Name: r.base.branch, Commit: r.BaseCommit, Message: r.mergeSubject(local, r.BaseCommit)}
		if err := r.tree.Merge(ctx, h, merge); err != nil {
			return fmt.Errorf("merge %s: %w", r.base.branch, err)
		}
		r.onlyMerges = r.tree.State.Merge == nil && !r.hasOtherWork(ctx, cmp.Or(r.tree.State.Shared, f.Head))
		r.job.Request = fmt.Sprintf("triggerd has merged %q into the worktree, without conflicts.", r.base.branch)
	}
	if m := r.tree.State.Merge; m != nil {
		r.job.Request = conflictRequest(m)
	}
	return nil
}

// conflictRequest asks the agent to resolve the conflicts of a merge.
func conflictRequest(m *worktree.Merge) string {
	request := fmt.Sprintf("triggerd has begun to merge %q into the worktree. Resolve the conflicts in these files, so that the changes of both sides "+
		"work and no conflict marker is left: %q. Don't abort or commit the merge.", m.Base, m.Conflicts[:min(len(m.Conflicts), conflictsNamedMax)])
	label := fmt.Sprintf("These have no markers. Replace or delete each one, or else a person is asked about it. The other side is the commit %.12s:", m.Theirs)
	return paragraphs(request, quoteEnd(label, describeUnmarked(m, slices.Sorted(maps.Keys(m.Unmarked)))))
}

// conflict returns the feedback on the worktree's pull request, if that conflicts and this run is to resolve it.
// A bot that only reads another's branch, such as a reviewer, does so only if the conflict has launched it.
func (r *Round) conflict(ctx context.Context) *trigger.LaunchFeedback {
	event := &r.job.Run.Event
	onlyReads := !r.d.PullRequest && r.target != r.tree.Branch
	if r.source.Name == "" || (onlyReads && event.Kind != tracker.KindConflicted) {
		return nil
	}
	for i := range event.Feedback {
		f := &event.Feedback[i]
		if !f.Conflicts {
			continue
		}
		named := r.pull != nil && tracker.LinkKey(r.pull.URL) == tracker.LinkKey(f.PullRequest)
		if head := r.tree.Resolve(ctx, f.Head); named || r.tree.Contains(ctx, "HEAD", head) {
			return f
		}
	}
	return nil
}

// useBase makes the pull request's base that of the round. reported is its name in the launch.
func (r *Round) useBase(ctx context.Context, reported string) error {
	branch := cmp.Or(reported, r.base.branch)
	if r.pull != nil {
		branch = cmp.Or(r.pull.Base, branch)
	}
	ref := trackingRef(r.source, branch)
	if ref == r.base.ref {
		return nil
	}
	if !r.d.repo.Succeeds(ctx, "check-ref-format", ref) {
		return fmt.Errorf("the base %q of the pull request is no valid branch", branch)
	}
	r.base.branch = branch
	r.base.ref = ref
	return r.fetch(ctx)
}

// hasOtherWork reports whether the launch asks for more than a merge, or the branch has work since a published
// commit that no run has finished.
func (r *Round) hasOtherWork(ctx context.Context, published string) bool {
	event := &r.job.Run.Event
	if event.Kind != tracker.KindConflicted || len(event.Answers) > 0 || r.story().StartedBy != "" {
		return true
	}
	asks := func(review trigger.LaunchReview) bool {
		return review.New && (review.Verdict != tracker.VerdictApproved || len(review.Comments) > 0)
	}
	for _, f := range event.Feedback {
		if len(f.FailedChecks) > 0 || slices.ContainsFunc(f.Reviews, asks) {
			return true
		}
	}
	if uncommitted, err := r.tree.Differs(ctx, "HEAD"); uncommitted || err != nil {
		return true
	}
	unpublished, err := r.tree.Run(ctx, "rev-list", "--no-merges", "HEAD", "--not", r.tree.Resolve(ctx, published), r.BaseCommit, "--")
	return unpublished != "" || err != nil
}
