package worktree

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// unfinishedWork is the message of a commit that keeps an earlier run's changes out of the way of others.
const unfinishedWork = "Keep the uncommitted work of an earlier run"

// Unlock removes the lock files of a git that was killed in the worktree. No process of a run may be left.
func (w *Worktree) Unlock() {
	w.set.Repo.UnlockRefs("refs/heads/"+w.Branch, 0)
	entries, _ := os.ReadDir(w.GitDir)
	for _, entry := range entries {
		if strings.HasSuffix(entry.Name(), ".lock") {
			_ = os.Remove(filepath.Join(w.GitDir, entry.Name()))
		}
	}
}

// IsNew reports whether the worktree needs Prepare.
func (w *Worktree) IsNew() bool { return !w.Exists() || w.State.Preparing }

// Prepare creates the worktree at a commit, without hooks, and calls setup. Untracked files that setup leaves
// don't count as changes, and Switch, which has to follow, undoes the others.
func (w *Worktree) Prepare(ctx context.Context, commit string, setup func() error) (err error) {
	if files, _ := os.ReadDir(w.Dir); len(files) > 0 && !w.Exists() {
		_, err = w.set.Repo.Worktree(w.Dir) // it says what to do
		return err
	}
	w.State.Preparing = true
	w.State.Merge = nil
	w.State.Undo = nil
	w.State.Submodules = nil
	w.State.Leftovers = make(map[string]string)
	if err := w.SaveState(); err != nil {
		return err
	}
	if !w.Exists() {
		if err := w.add(ctx, w.set.Repo.WithoutHooks(), "--no-checkout", "--detach", w.Dir, commit); err != nil {
			return err
		}
	}
	if _, err := w.Run(ctx, "checkout", "--quiet", "--force", "--detach", commit); err != nil {
		return err
	}
	if err := w.UpdateSubmodules(ctx); err != nil {
		return err
	}
	setupErr := setup() // even if it fails, its output may have the secrets of its files
	return cmp.Or(setupErr, w.noteLeftovers(context.WithoutCancel(ctx)))
}

// Switch makes a branch the worktree's, and creates it at start if it is missing. Uncommitted changes move
// along. If they are in the way, they are committed to the former branch, whose name is then returned.
func (w *Worktree) Switch(ctx context.Context, branch, start string) (keptOn string, err error) {
	ctx = context.WithoutCancel(ctx)
	w.set.Repo.UnlockRefs("refs/heads/"+branch, 0)
	args := []string{"switch", "--quiet", branch}
	if w.Resolve(ctx, "refs/heads/"+branch) == "" {
		args = []string{"switch", "--quiet", "--no-track", "--create", branch, start}
	}
	switchTo := func(options ...string) error {
		if _, err := w.Run(ctx, slices.Concat(args, options)...); err != nil {
			return err
		}
		if branch != w.State.Branch {
			w.State = State{Leftovers: w.State.Leftovers, Submodules: w.State.Submodules, Branch: branch, Start: w.Resolve(ctx, start)}
		}
		w.Branch = branch
		w.State.Preparing = false
		return nil
	}
	if w.State.Preparing {
		if err := switchTo("--discard-changes"); err != nil {
			return "", err
		}
		return "", w.SaveState()
	}
	if w.State.Merge != nil || w.Unfinished() { // its markers belong on no branch
		if keptOn, err = w.SetAside(ctx, w.CleanAt(w.Resolve(ctx, "refs/heads/"+w.Branch))); err != nil {
			return "", err
		}
	}
	if w.step(ctx, func(Checkpoint) error { return switchTo() }) == nil {
		return keptOn, nil
	}
	keptOn = w.Branch
	return keptOn, w.step(ctx, func(Checkpoint) error {
		if err := w.Commit(ctx, unfinishedWork); err != nil {
			return err
		}
		return switchTo()
	})
}

// Rejoin returns to the worktree's branch, with the work that the agent has done on another or on none. That
// other branch, which may be the user's, stays as it is.
func (w *Worktree) Rejoin(ctx context.Context) error {
	ctx = context.WithoutCancel(ctx)
	ref := "refs/heads/" + w.Branch
	if current, _ := w.Run(ctx, "symbolic-ref", "--quiet", "HEAD"); current == ref || w.Rebasing() {
		return nil
	}
	head := w.Resolve(ctx, "HEAD")
	tip := w.Resolve(ctx, ref)
	if tip == "" || w.Contains(ctx, head, tip) {
		return w.place(ctx, head, w.mergeHeads()...)
	}
	return w.step(ctx, func(was Checkpoint) error {
		if err := w.combine(ctx, w.Branch, head, tip); err != nil {
			return err
		}
		return w.placeOn(ctx, append([]string{tip, head}, was.Merging...))
	})
}

// place puts the branch and HEAD at a commit, and names the further parents of the next commit. It changes no file.
func (w *Worktree) place(ctx context.Context, commit string, merging ...string) error {
	if err := w.setMergeHeads(merging); err != nil {
		return err
	}
	if _, err := w.Run(ctx, "update-ref", "refs/heads/"+w.Branch, commit); err != nil {
		return err
	}
	_, err := w.Run(ctx, "symbolic-ref", "HEAD", "refs/heads/"+w.Branch)
	return err
}

// placeOn is place for the commits that the next one has to contain.
func (w *Worktree) placeOn(ctx context.Context, ancestors []string) error {
	parents, err := w.independent(ctx, ancestors...)
	if err != nil {
		return err
	}
	return w.place(ctx, parents[0], parents[1:]...)
}

// independent returns those of some commits that none of the others contains, in order. It ignores empty names.
func (w *Worktree) independent(ctx context.Context, commits ...string) ([]string, error) {
	commits = slices.Compact(strings.Fields(strings.Join(commits, " ")))
	switch len(commits) {
	case 0:
		return nil, fmt.Errorf("the branch %s has no commit in common with its base", w.Branch)
	case 1:
		return commits, nil
	}
	out, err := w.Run(ctx, append([]string{"merge-base", "--independent"}, commits...)...)
	kept := strings.Fields(out)
	slices.SortFunc(kept, func(a, b string) int { return slices.Index(commits, a) - slices.Index(commits, b) })
	return kept, err
}
