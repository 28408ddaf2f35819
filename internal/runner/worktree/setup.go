package worktree

import (
	"context"
	"errors"
)

// SetUpAgain calls setup in a worktree that has work. As in Prepare, its new files stay without counting as
// changes, and its other changes are undone. If commit is set, setup sees that commit's files instead of the work.
func (w *Worktree) SetUpAgain(ctx context.Context, commit string, setup func()) error {
	ctx = context.WithoutCancel(ctx)
	if w.State.Leftovers == nil {
		w.State.Leftovers = make(map[string]string)
	}
	var inner error
	err := w.Borrow(ctx, func() {
		if commit != "" {
			if _, inner = w.Run(ctx, "read-tree", "--reset", "-u", commit); inner != nil {
				return
			}
		}
		setup()
		inner = w.noteLeftovers(ctx)
	})
	return errors.Join(inner, err)
}
