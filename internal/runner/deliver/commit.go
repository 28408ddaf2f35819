package deliver

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/triggerd/triggerd/internal/runner/worktree"
)

// commit turns the worktree's files into commits on what is published. It can be repeated.
func (r *Round) commit(ctx context.Context) error {
	ctx = context.WithoutCancel(ctx)
	if r.tree.Rebasing() {
		return &refusal{fault: forbidden, reason: "a rebase is unfinished in " + r.tree.Dir, advice: "Finish or abort it."}
	}
	if err := r.tree.Rejoin(ctx); err != nil {
		return err
	}
	h, err := r.observeHistory(ctx)
	if err != nil {
		return err
	}
	d, err := r.observeDraft(ctx, h)
	if err != nil {
		return err
	}
	if planFold(d) {
		lost, err := r.lostInRebase(ctx, h)
		if err != nil {
			return err
		}
		if h, err = r.fold(ctx, h); err != nil {
			return err
		}
		if err := r.reportLost(lost); err != nil {
			return err
		}
	}
	if err := r.requireResolved(ctx, h); err != nil {
		return err
	}
	if err := r.tree.Commit(ctx, r.commitMessage(ctx, h)); err != nil {
		return fmt.Errorf("commit the work: %w", err)
	}
	if err := r.tree.ForgetConflicts(ctx); err != nil || !d.refused {
		return err
	}
	return r.state.repaired()
}

// fold takes back the unpublished commits, and returns the new history.
func (r *Round) fold(ctx context.Context, h worktree.History) (worktree.History, error) {
	if h.Rewritten && len(h.Commits) > 0 && !r.tree.Includes(ctx, h, r.tree.State.Shared) {
		if err := r.state.reworded(); err != nil {
			return h, err
		}
	}
	if err := r.tree.Fold(ctx, h, h.Floor); err != nil {
		return h, err
	}
	if r.record.Repairing != "" {
		if err := r.tree.Restage(ctx, r.record.Repairing, h.Floor); err != nil {
			return h, err
		}
	}
	return r.observeHistory(ctx)
}

// requireResolved returns an error if a conflict remains.
func (r *Round) requireResolved(ctx context.Context, h worktree.History) error {
	c, err := r.tree.Conflicts(ctx, h)
	merge := r.tree.State.Merge
	switch {
	case err != nil:
		return err
	case len(c.Marked) > 0:
		reason := fmt.Sprintf("conflict markers are left in %s. The work stays in %s", worktree.List(c.Marked), r.tree.Dir)
		return &refusal{fault: forbidden, reason: reason, advice: "Resolve the conflicts, so that the changes of both sides work."}
	case c.Aborted:
		aborted := fmt.Errorf("the merge of %s was aborted, so the conflict remains. A retry merges it again", merge.Base)
		return errors.Join(aborted, r.state.reopen(), r.tree.ForgetConflicts(ctx))
	case len(c.Untouched) > 0 && r.result.Allowed[untouchedConflict] == "":
		files := quoteEnd("These files are as git left them:", describeUnmarked(merge, c.Untouched))
		said := quoteEnd("The run's result:", r.result.Text)
		return &refusal{fault: untouchedConflict, reason: "a conflict in " + worktree.List(c.Untouched) + " is not resolved", detail: paragraphs(files, said)}
	}
	return nil
}

// describeUnmarked returns a line for each of some conflicts without markers.
func describeUnmarked(m *worktree.Merge, paths []string) string {
	var lines []string
	for _, path := range paths {
		lines = append(lines, fmt.Sprintf("%q: %s", path, m.Unmarked[path].How))
	}
	return strings.Join(lines, "\n")
}

// squash replaces all commits of the branch by one.
func (r *Round) squash(ctx context.Context, h worktree.History) error {
	if h.Base == "" {
		return errors.New("squash: the branch has no commit in common with its base: run `git fetch --unshallow` in the runner's clone")
	}
	if err := r.tree.Fold(ctx, h, []string{h.Base}); err != nil {
		return err
	}
	return r.tree.Commit(ctx, r.cleanMessage(r.record.Change.CommitMessage))
}
