package deliver

import (
	"context"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/runner/git"
	"github.com/triggerd/triggerd/internal/runner/worktree"
)

// lostInRebase returns the files in which the task's rebase may have undone published work. A rebase silently
// omits merge commits, and a round that merges has its own changes in such a commit.
func (r *Round) lostInRebase(ctx context.Context, h worktree.History) ([]string, error) {
	shared := r.tree.State.Shared
	if !h.Rewritten || shared == "" {
		return nil, nil
	}
	if slices.ContainsFunc(h.Commits, func(c worktree.Commit) bool { return len(c.Parents) > 1 }) { // the merge was only amended
		return nil, nil
	}
	omitted, err := r.tree.Run(ctx, "rev-list", "--merges", shared, "--not", h.Head, r.BaseCommit, "--")
	if err != nil || omitted == "" {
		return nil, err
	}
	out, err := r.tree.Pipe(ctx, omitted+"\n", "diff-tree", "--stdin", "--no-commit-id", "-r", "-c", "-z", "--name-only")
	if err != nil {
		return nil, err
	}
	ofMerges := git.Paths(out)
	now, err := r.tree.Checkpoint(ctx)
	if err != nil {
		return nil, err
	}
	changed, err := r.tree.Changed(ctx, shared, now.Files)
	return slices.DeleteFunc(changed, func(path string) bool { return !slices.Contains(ofMerges, path) }), err
}

// reportLost lets an agent restore what lostInRebase has found. A script's result gets a warning instead.
func (r *Round) reportLost(paths []string) error {
	if len(paths) == 0 {
		return nil
	}
	reason := "rewriting the branch has dropped a pushed merge commit, which had changes of its own in " + r.mask(worktree.List(paths))
	if !r.d.Agent {
		r.notice("Warning: %s.", reason)
		return nil
	}
	advice := fmt.Sprintf("Compare those files with the commit %.12s, and restore what you did not mean to remove. Don't rebase again, and don't abort the merge.", r.tree.State.Shared)
	return &refusal{fault: droppedMerge, reason: reason, advice: advice}
}
