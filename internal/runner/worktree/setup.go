package worktree

import (
	"context"
	"errors"
)

// SetUpAgain calls setup in a worktree that has work. As in Prepare, its new files stay without counting as
// changes, and its other changes are undone.
func (w *Worktree) SetUpAgain(ctx context.Context, setup func()) error {
	ctx = context.WithoutCancel(ctx)
	if w.State.Leftovers == nil {
		w.State.Leftovers = make(map[string]string)
	}
	var inner error
	err := w.Borrow(ctx, func() {
		setup()
		inner = w.noteLeftovers(ctx)
	})
	return errors.Join(inner, err)
}
