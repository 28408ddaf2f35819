package worktree

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Checkpoint is a state of the worktree to which it can return.
type Checkpoint struct {
	// Tip is the branch's commit. Head differs from it if the agent has left the branch.
	Tip     string   `json:"tip"`
	Head    string   `json:"head"`
	Merging []string `json:"merging,omitempty"`
	// Files is a tree or a commit with the files, including the uncommitted ones.
	Files string `json:"files"`
	// These are the fields of State that describe the work.
	Start    string   `json:"start,omitempty"`
	Shared   string   `json:"shared,omitempty"`
	Settled  string   `json:"settled,omitempty"`
	Messages []string `json:"messages,omitempty"`
	Merge    *Merge   `json:"merge,omitempty"`
}

// Checkpoint returns the current state. It stages the changes.
func (w *Worktree) Checkpoint(ctx context.Context) (Checkpoint, error) {
	c := w.CleanAt(w.Resolve(ctx, "refs/heads/"+w.Branch))
	c.Head = w.Resolve(ctx, "HEAD")
	c.Merging = w.mergeHeads()
	c.Messages = w.State.Messages
	c.Merge = w.State.Merge
	var err error
	c.Files, err = w.stage(ctx)
	return c, err
}

// CleanAt returns the state in which the branch is at a commit, and nothing is uncommitted.
func (w *Worktree) CleanAt(commit string) Checkpoint {
	return Checkpoint{Tip: commit, Head: commit, Files: commit, Start: w.State.Start, Shared: w.State.Shared, Settled: w.State.Settled}
}

// Has reports whether git still has the objects of a checkpoint, which may be nil.
func (w *Worktree) Has(ctx context.Context, c *Checkpoint) bool {
	return c != nil && w.Resolve(ctx, c.Head) != "" && w.Succeeds(ctx, "cat-file", "-e", c.Files)
}

// step lets do change the worktree's files and State: either completely, or not at all. After a crash, Recover
// undoes it.
func (w *Worktree) step(ctx context.Context, do func(was Checkpoint) error) error {
	was, err := w.begin(ctx)
	if err != nil {
		return err
	}
	if err := do(was); err != nil {
		return errors.Join(err, w.restore(ctx, was))
	}
	w.State.Undo = nil
	return w.SaveState()
}

// begin stores the current state as the one to return to.
func (w *Worktree) begin(ctx context.Context) (Checkpoint, error) {
	if err := w.Recover(ctx); err != nil {
		return Checkpoint{}, err
	}
	was, err := w.Checkpoint(ctx)
	if err != nil {
		return was, err
	}
	w.State.Undo = &was
	return was, w.SaveState()
}

// Borrow calls use, and then undoes what that has changed in the worktree. Ignored files stay.
func (w *Worktree) Borrow(ctx context.Context, use func()) error {
	ctx = context.WithoutCancel(ctx)
	was, err := w.begin(ctx)
	if err != nil {
		return err
	}
	edited := w.EditedSubmodules(ctx)
	use()
	return errors.Join(w.restore(ctx, was), w.cleanSubmodules(ctx, edited))
}

// Recover undoes a step that was interrupted. What that has half written is nobody's work.
func (w *Worktree) Recover(ctx context.Context) error {
	ctx = context.WithoutCancel(ctx)
	if w.IsNew() {
		return nil
	}
	if err := w.upgradeMerge(ctx); err != nil || w.State.Undo == nil {
		return err
	}
	_, _ = w.keep(ctx, "interrupted") // in case a person has edited a file since
	return w.restore(ctx, *w.State.Undo)
}

// SetAside moves all work since a checkpoint to a local ref, and returns its name; "" if there is no such work.
func (w *Worktree) SetAside(ctx context.Context, since Checkpoint) (ref string, err error) {
	ctx = context.WithoutCancel(ctx)
	files, err := w.stage(ctx)
	if err != nil {
		return "", err
	}
	changed, err := w.Changed(ctx, since.Files, files)
	if err != nil {
		return "", err
	}
	if len(changed) > 0 {
		if ref, err = w.keep(ctx, "aside"); err != nil {
			return "", err
		}
	}
	w.State.Undo = &since
	if err := w.SaveState(); err != nil {
		return "", err
	}
	return ref, w.restore(ctx, since)
}

// keep commits the worktree's files to a new ref outside the branches, and returns its name.
func (w *Worktree) keep(ctx context.Context, kind string) (string, error) {
	commit, err := w.snapshot(ctx, "HEAD")
	if err != nil {
		return "", err
	}
	ref := strings.Join([]string{"refs/triggerd", kind, w.set.bot, filepath.Base(w.Dir), commit[:8]}, "/")
	_, err = w.Run(ctx, "update-ref", ref, commit)
	return ref, err
}

// snapshot returns a new commit with the worktree's files, which is on no branch.
func (w *Worktree) snapshot(ctx context.Context, parent string) (string, error) {
	files, err := w.stage(ctx)
	if err != nil {
		return "", err
	}
	return w.Scratch(ctx, files, parent)
}

// Scratch returns a new commit with the files of a tree or commit, which is on no branch.
func (w *Worktree) Scratch(ctx context.Context, files string, parents ...string) (string, error) {
	args := []string{"commit-tree", "--no-gpg-sign", "-m", unfinishedWork, files + "^{tree}"}
	for _, parent := range parents {
		args = append(args, "-p", parent)
	}
	return w.Run(ctx, args...)
}

// restore returns to a checkpoint. It can be repeated.
func (w *Worktree) restore(ctx context.Context, c Checkpoint) error {
	w.Unlock()
	for _, operation := range []string{"rebase-merge", "rebase-apply", "sequencer", "CHERRY_PICK_HEAD", "REVERT_HEAD"} {
		_ = os.RemoveAll(filepath.Join(w.GitDir, operation))
		_ = os.RemoveAll(filepath.Join(w.privateDir(), operation))
	}
	if err := w.restoreFiles(ctx, c.Files); err != nil {
		return err
	}
	if err := w.place(ctx, cmp.Or(c.Tip, c.Head), c.Merging...); err != nil {
		return err
	}
	if c.Head != c.Tip {
		if _, err := w.Run(ctx, "update-ref", "--no-deref", "HEAD", c.Head); err != nil {
			return err
		}
	}
	w.disownSubmoduleMoves(ctx)
	w.State.Start = cmp.Or(c.Start, w.State.Start) // versions up to 0.5.0 stored none
	w.State.Shared = c.Shared
	w.State.Settled = c.Settled
	w.State.Messages = c.Messages
	w.State.Merge = c.Merge
	w.State.Undo = nil
	return w.SaveState()
}

// restoreFiles leaves the files of a tree, and those that no commit would get.
func (w *Worktree) restoreFiles(ctx context.Context, files string) error {
	ofSetup := slices.DeleteFunc(slices.Collect(maps.Keys(w.State.Leftovers)), w.isNewWork)
	if err := w.updateIndex(ctx, ofSetup, "--force-remove"); err != nil {
		return err
	}
	if _, err := w.Run(ctx, "read-tree", "--reset", "-u", files); err != nil {
		return err
	}
	for removed := true; removed; { // a removed .gitignore uncovers more
		removed = false
		untracked, err := w.untracked(ctx)
		if err != nil {
			return err
		}
		for _, path := range untracked {
			if _, left := w.State.Leftovers[path]; left {
				w.State.Leftovers[path] = w.fingerprint(path)
			} else if w.isNewWork(path) {
				if err := os.Remove(filepath.Join(w.Dir, path)); err != nil {
					return err
				}
				removed = true
			}
		}
	}
	return nil
}
