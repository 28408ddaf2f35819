package worktree

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/triggerd/triggerd/internal/runner/git"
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
	if err := setup(); err != nil {
		return err
	}
	untracked, err := w.Run(ctx, "ls-files", "-z", "--others", "--exclude-standard")
	for _, path := range git.Paths(untracked) {
		w.State.Leftovers[path] = w.fingerprint(path)
	}
	return err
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
	switch {
	case w.State.Preparing:
		_, err = w.Run(ctx, append(args, "--discard-changes")...)
	case !w.Succeeds(ctx, "symbolic-ref", "--quiet", "HEAD") || !w.Succeeds(ctx, args...):
		keptOn = w.Branch
		if err = w.Commit(ctx, unfinishedWork); err == nil {
			_, err = w.Run(ctx, args...)
		}
	}
	if err != nil {
		return "", err
	}
	if branch != w.State.Branch {
		w.State = State{Leftovers: w.State.Leftovers, Branch: branch, Start: w.Resolve(ctx, start)}
	}
	w.Branch = branch
	w.State.Preparing = false
	return keptOn, w.SaveState()
}

// TakeIn gives the worktree's branch the commits of a ref, which is then among its ancestors. After a
// conflict, it has none of them.
func (w *Worktree) TakeIn(ctx context.Context, ref string) error {
	ctx = context.WithoutCancel(ctx)
	tip := w.Resolve(ctx, ref)
	shared := w.State.Shared
	// With nothing of its own, the branch also follows a person's rebase.
	follows := tip != shared && w.Resolve(ctx, "HEAD") == shared && w.Resolve(ctx, "refs/heads/"+w.Branch) == shared &&
		w.Succeeds(ctx, "switch", "--quiet", "--no-track", "--force-create", w.Branch, tip)
	if !follows && !w.Contains(ctx, "HEAD", tip) {
		if err := w.Commit(ctx, unfinishedWork); err != nil {
			return err
		}
		if w.Resolve(ctx, shared) != "" && !w.Contains(ctx, "HEAD", shared) { // the agent has rewritten it, so its version counts
			if err := w.merge(ctx, shared, "--strategy=ours"); err != nil {
				return err
			}
		}
		if err := w.merge(ctx, ref); err != nil {
			return err
		}
	}
	if tip == shared {
		return nil
	}
	w.State.Shared = tip
	return w.SaveState()
}

// merge merges a ref into a worktree without changes, or leaves it as it was.
func (w *Worktree) merge(ctx context.Context, ref string, options ...string) error {
	name := strings.TrimPrefix(strings.TrimPrefix(ref, "refs/heads/"), "refs/remotes/")
	conflicts, err := w.startMerge(ctx, name, ref, options...)
	if err == nil {
		return nil
	}
	_, _ = w.Run(ctx, "merge", "--abort") // fails if the merge has not begun
	if conflicts == "" {
		return err
	}
	return fmt.Errorf("the work conflicts with %s in %s. Nothing is lost: run `git merge %s` in %s, resolve that, and retry", name, list(conflicts), name, w.Dir)
}

// startMerge merges a ref that people know by a name. After an error, it also returns the files with conflicts.
func (w *Worktree) startMerge(ctx context.Context, name, ref string, options ...string) (conflicts string, err error) {
	_, err = w.withoutSubmodules(ctx).Run(ctx, append([]string{"merge", "--quiet", "--ff", "--no-edit", "--no-log", "--no-stat", "--no-autostash", "-m", "Merge " + name, ref}, options...)...)
	if err != nil {
		conflicts, _ = w.Run(ctx, "diff-index", "--cached", "--name-only", "-z", "--diff-filter=U", "HEAD", "--")
	}
	return conflicts, err
}

// withoutSubmodules returns the tree with settings that override those of .gitmodules. With "ignore = none" there,
// a merge would run `git status` in a submodule, and with it the filters of that submodule's own configuration.
func (w *Worktree) withoutSubmodules(ctx context.Context) git.Tree {
	tree := w.Tree
	keys, _ := w.Run(ctx, "config", "--file=.gitmodules", "--list", "--name-only", "-z") // fails without that file
	for _, key := range git.Paths(keys) {
		if submodule, ok := strings.CutSuffix(key, ".path"); ok && strings.HasPrefix(key, "submodule.") {
			tree = tree.With(submodule+".ignore", "dirty")
		}
	}
	return tree
}
