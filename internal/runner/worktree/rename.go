package worktree

import (
	"context"
	"fmt"
)

// Rename gives the worktree's branch another name, and changes no file. After a crash, State names a branch that has
// the work, and Rejoin returns to it.
func (w *Worktree) Rename(ctx context.Context, name string) error {
	ctx = context.WithoutCancel(ctx)
	former := "refs/heads/" + w.Branch
	tip := w.Resolve(ctx, former)
	w.set.Repo.UnlockRefs("refs/heads/"+name, 0)
	if w.Resolve(ctx, "refs/heads/"+name) != tip {
		if _, err := w.Run(ctx, "update-ref", "refs/heads/"+name, tip, ""); err != nil { // it replaces no branch
			return fmt.Errorf("rename the branch %s: %w", w.Branch, err)
		}
	}
	w.Branch = name
	w.State.Branch = name
	if err := w.SaveState(); err != nil {
		return err
	}
	if err := w.Rejoin(ctx); err != nil {
		return err
	}
	_, err := w.set.Repo.WithoutHooks().Run(ctx, "update-ref", "-d", former, tip)
	return err
}
