package deliver

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// conflictsNamedMax is how many files with conflicts a prompt names.
const conflictsNamedMax = 100

// mergeBase merges the base of the card's pull request if that conflicts, and asks the agent to resolve what is
// left of this or an earlier merge.
func (r *Round) mergeBase(ctx context.Context) error {
	if f := r.conflict(ctx); f != nil && r.tree.State.Merge == nil && !r.tree.Unfinished() {
		if err := r.useBase(ctx, f.Base); err != nil {
			return err
		}
		if err := r.tree.MergeBase(ctx, r.base.branch, r.BaseCommit); err != nil {
			return fmt.Errorf("merge %s: %w", r.base.branch, err)
		}
		if r.tree.State.Merge == nil {
			r.onlyMerges = !r.hasOtherWork(ctx, cmp.Or(r.tree.State.Shared, f.Head))
			r.job.Request = fmt.Sprintf("triggerd has merged %q into the worktree, without conflicts.", r.base.branch)
		}
	}
	if m := r.tree.State.Merge; m != nil {
		r.job.Request = fmt.Sprintf("triggerd has begun to merge %q into the worktree. Resolve the conflicts in these files, so that the changes of both sides "+
			"work and no conflict marker is left: %q. Don't abort or commit the merge.", m.Base, m.Conflicts[:min(len(m.Conflicts), conflictsNamedMax)])
	}
	return nil
}

// conflict returns the feedback on the worktree's pull request, if that conflicts and this run is to resolve it.
// A bot that only reads another's branch, such as a reviewer, does so only if the conflict has launched it.
func (r *Round) conflict(ctx context.Context) *trigger.LaunchFeedback {
	event := &r.job.Run.Event
	if r.source.Name == "" || event.Kind != tracker.KindConflicted && !r.d.PullRequest && r.target != r.tree.Branch {
		return nil
	}
	for i := range event.Feedback {
		f := &event.Feedback[i]
		if !f.Conflicts {
			continue
		}
		named := r.pull != nil && tracker.LinkKey(r.pull.URL) == tracker.LinkKey(f.PullRequest)
		if head := r.tree.Resolve(ctx, f.Head); named || head != "" && r.tree.Contains(ctx, "HEAD", head) {
			return f
		}
	}
	return nil
}

// useBase makes the pull request's base that of the round. reported is its name in the launch.
func (r *Round) useBase(ctx context.Context, reported string) error {
	branch := cmp.Or(reported, r.base.branch)
	if r.pull != nil {
		branch = cmp.Or(r.pull.Base.Ref, branch)
	}
	ref := trackingRef(r.source, branch)
	if ref == r.base.ref {
		return nil
	}
	if !r.tree.Succeeds(ctx, "check-ref-format", ref) {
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
	if event.Kind != tracker.KindConflicted || len(event.Answers) > 0 || event.Story != nil && event.Story.StartedBy != "" {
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
	unpublished, err := r.tree.Run(ctx, "rev-list", "--no-merges", "HEAD", "--not", r.tree.Resolve(ctx, published), r.BaseCommit, "--")
	return unpublished != "" || err != nil
}
