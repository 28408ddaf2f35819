package worktree

import (
	"context"
	"fmt"
	"io"
	"path/filepath"

	"github.com/triggerd/triggerd/internal/base/atomicfile"
	"github.com/triggerd/triggerd/internal/runner/git"
)

// BaseMerge is a merge of the base that is not concluded.
type BaseMerge struct {
	// Base names the branch. Theirs is its commit, and Ours that of the worktree before the merge.
	Base   string `json:"base"`
	Ours   string `json:"ours"`
	Theirs string `json:"theirs"`
	// Conflicts are the files to resolve. It is empty until git has finished, and so before any agent has run.
	Conflicts []string `json:"conflicts,omitempty"`
}

// MergeBase merges the commit of a base branch. Conflicts stay in the files, and in State.Merge.
func (w *Worktree) MergeBase(ctx context.Context, base, commit string) error {
	ctx = context.WithoutCancel(ctx)
	if err := w.Commit(ctx, unfinishedWork); err != nil {
		return err
	}
	w.State.Merge = &BaseMerge{Base: base, Ours: w.Resolve(ctx, "HEAD"), Theirs: commit}
	if err := w.SaveState(); err != nil {
		return err
	}
	conflicts, mergeErr := w.startMerge(ctx, base, commit)
	if w.State.Merge.Conflicts = git.Paths(conflicts); conflicts != "" {
		return w.SaveState()
	}
	if mergeErr != nil {
		_, _ = w.Run(ctx, "merge", "--abort") // fails if the merge has not begun
	}
	if err := w.forgetMerge(); err != nil {
		return err
	}
	return mergeErr
}

func (w *Worktree) forgetMerge() error {
	w.State.Merge = nil
	return w.SaveState()
}

// RecoverMerge repairs what a crash or an agent has left of State.Merge, and forgets it if it has to start again.
// With abandon, the conflicts no longer need to be resolved.
func (w *Worktree) RecoverMerge(ctx context.Context, abandon bool) error {
	ctx = context.WithoutCancel(ctx)
	m := w.State.Merge
	switch {
	case m == nil || w.IsNew():
		w.State.Merge = nil
		return nil
	case len(m.Conflicts) == 0 && w.Resolve(ctx, "HEAD") == m.Ours:
		// All work was committed. Going through Theirs removes the new files that git had written.
		for _, args := range [][]string{{"read-tree", "--reset", "-u", m.Theirs}, {"reset", "--quiet", "--hard", m.Ours}} {
			if _, err := w.Run(ctx, args...); err != nil {
				return err
			}
		}
		return w.forgetMerge()
	case len(m.Conflicts) == 0:
		return w.forgetMerge()
	}
	if err := w.uncommitMarkers(ctx); err != nil {
		return err
	}
	if abandon && w.merging() && w.Commit(ctx, unfinishedWork) != nil {
		if _, err := w.Run(ctx, "merge", "--abort"); err != nil {
			return fmt.Errorf("an earlier run has left a merge unfinished: finish it in %s, and retry (%w)", w.Dir, err)
		}
	}
	if !w.merging() && !w.Contains(ctx, "HEAD", m.Theirs) {
		return w.forgetMerge()
	}
	return nil
}

// Conclude is Commit after a run. It also makes sure that the branch has the base of State.Merge.
func (w *Worktree) Conclude(ctx context.Context, message string) error {
	ctx = context.WithoutCancel(ctx)
	m := w.State.Merge
	if m == nil {
		return w.Commit(ctx, message)
	}
	if err := w.uncommitMarkers(ctx); err != nil {
		return err
	}
	if err := w.Commit(ctx, message); err != nil {
		return err
	}
	if !w.Contains(ctx, "HEAD", m.Theirs) {
		if _, err := w.startMerge(ctx, m.Base, m.Theirs); err != nil {
			_, _ = w.Run(ctx, "merge", "--abort")
			return fmt.Errorf("the merge of %s was aborted, so the conflict remains. A retry merges it again", m.Base)
		}
	}
	return w.forgetMerge()
}

// uncommitMarkers takes back the agent's commits since State.Merge began, if one has a conflict marker. Their
// changes stay in the worktree, and the merge is open again.
func (w *Worktree) uncommitMarkers(ctx context.Context) error {
	m, ref := w.State.Merge, "refs/heads/"+w.Branch
	found, err := w.Run(ctx, "log", "--format=%H", "--no-show-signature", "--no-ext-diff", "--no-textconv", "--text", "--diff-merges=first-parent", "--no-patch",
		"-G"+outerMarker+"|"+innerMarker, "--ignore-missing", "HEAD", ref, "--not", m.Ours, m.Theirs, "--")
	if found == "" {
		return err
	}
	if w.Contains(ctx, "HEAD", m.Theirs) {
		err := atomicfile.Write(filepath.Join(w.GitDir, "MERGE_HEAD"), func(out io.Writer) error {
			_, err := fmt.Fprintln(out, m.Theirs)
			return err
		})
		if err != nil {
			return err
		}
	}
	if _, err := w.Run(ctx, "symbolic-ref", "HEAD", ref); err != nil {
		return err
	}
	_, err = w.Run(ctx, "update-ref", ref, m.Ours)
	return err
}
