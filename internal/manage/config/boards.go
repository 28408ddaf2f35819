package config

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/engine/unblock"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// BoardWriter edits and deletes boards. It removes no column that has cards or that a hook uses,
// and returns a *trigger.RefusedError instead. That is checked before the write and again after
// it; if a card or a hook was added in between, the columns are restored. It refuses a declared board.
type BoardWriter struct {
	Store trigger.Store
}

// RemovedColumns returns the columns of was that next lacks.
func RemovedColumns(was, next *tracker.Board) []tracker.Column {
	return slices.DeleteFunc(slices.Clone(was.Columns), func(c tracker.Column) bool { return next.Column(c.ID) != nil })
}

// Save replaces a board by its next revision.
func (w BoardWriter) Save(ctx context.Context, was, next *tracker.Board) error {
	if err := CheckUndeclared(was); err != nil {
		return err
	}
	becomesTerminal := func(c tracker.Column) bool {
		return c.Terminal && was.Column(c.ID) != nil && !was.Column(c.ID).Terminal
	}
	save := func() error {
		return w.saveChecked(ctx, was, next, func() error {
			for _, c := range RemovedColumns(was, next) {
				if err := w.checkUnused(ctx, was, c.ID); err != nil {
					return err
				}
			}
			return nil
		})
	}
	if slices.ContainsFunc(next.Columns, becomesTerminal) {
		return unblock.After(ctx, w.Store, was.TenantID, save)
	}
	return save()
}

// Delete first removes the board's columns, so that no card can be created on it, and then the
// board. If the columns have to be restored, the board still exists.
func (w BoardWriter) Delete(ctx context.Context, was *tracker.Board) error {
	if err := CheckUndeclared(was); err != nil {
		return err
	}
	bare := *was
	bare.Columns = nil
	Boards.Edited(&bare, w.Store.Now())
	if err := w.saveChecked(ctx, was, &bare, func() error { return w.checkUnused(ctx, was, "") }); err != nil {
		return err
	}
	err := w.Store.Boards().Delete(ctx, bare.TenantID, bare.ID, bare.Revision)
	if err != nil && !errors.Is(err, tracker.ErrConflict) {
		// Another call has deleted it, or the response to this deletion was lost.
		if _, gerr := w.Store.Boards().Get(ctx, bare.TenantID, bare.ID); errors.Is(gerr, tracker.ErrNotFound) {
			return nil
		}
	}
	return err
}

// saveChecked saves a board between two checks, and restores its columns if the second fails.
func (w BoardWriter) saveChecked(ctx context.Context, was, next *tracker.Board, check func() error) error {
	if err := check(); err != nil {
		return err
	}
	if err := w.write(ctx, next); err != nil {
		return err
	}
	if err := check(); err != nil {
		return w.restore(ctx, was, RemovedColumns(was, next), err)
	}
	return nil
}

// write saves a board. After an error it reads the board to find out whether the save was applied
// anyway, because the caller has to check and undo an applied save.
func (w BoardWriter) write(ctx context.Context, next *tracker.Board) error {
	err := w.Store.Boards().Save(ctx, next)
	if err == nil || errors.Is(err, tracker.ErrConflict) {
		return err
	}
	there, gerr := w.Store.Boards().Get(ctx, next.TenantID, next.ID)
	if gerr == nil && there.Revision == next.Revision && there.UpdatedAt.Equal(next.UpdatedAt) &&
		slices.Equal(there.Columns, next.Columns) {
		return nil
	}
	return err
}

// checkUnused rejects the removal of a column that has cards or that a hook uses. The column ""
// stands for the whole board.
func (w BoardWriter) checkUnused(ctx context.Context, board *tracker.Board, column string) error {
	hooks, err := w.Store.Hooks().List(ctx, board.TenantID)
	if err != nil {
		return err
	}
	for i := range hooks {
		switch h := &hooks[i]; {
		case h.BoardID != board.ID:
		case column == "":
			return inUse(board, "the board can't be deleted, because the connection %s delivers to it: delete the connection first", h.Name())
		case h.Columns.Open == column || h.Columns.Closed == column || h.Columns.NotPlanned == column:
			return inUse(board, "the column %s can't be removed, because the connection %s uses it: change the connection first", column, h.Name())
		}
	}
	return w.CheckEmpty(ctx, board, column)
}

// CheckEmpty rejects the removal of a column that has cards. The column "" stands for the whole board.
func (w BoardWriter) CheckEmpty(ctx context.Context, board *tracker.Board, column string) error {
	n, err := w.Store.CardCount(ctx, board.TenantID, board.ID, column)
	if n == 0 || err != nil {
		return err
	}
	cards := fmt.Sprintf("%d cards", n)
	switch n {
	case 1:
		cards = "1 card"
	case tracker.CardCountMax:
		cards += " or more"
	}
	if column == "" {
		return inUse(board, "the board can't be deleted, because it has %s: move or delete them first", cards)
	}
	return inUse(board, "the column %s can't be removed, because it has %s: move them first", column, cards)
}

func inUse(board *tracker.Board, format string, args ...any) error {
	return &trigger.RefusedError{Op: "edit board", ID: board.ID, Why: fmt.Sprintf(format, args...)}
}

// restoreTimeout limits restore, which continues if the caller disconnects.
const restoreTimeout = 10 * time.Second

// restore adds removed columns to a board again, at their old places, and returns why. Other
// changes that were made to the board meanwhile stay.
func (w BoardWriter) restore(ctx context.Context, was *tracker.Board, columns []tracker.Column, why error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), restoreTimeout)
	defer cancel()
	for range retry.Attempts(ctx) {
		board, err := w.Store.Boards().Get(ctx, was.TenantID, was.ID)
		if err != nil {
			return notRestored(was, err)
		}
		if board.IsDeclared() { // a board change has replaced the columns meanwhile
			return why
		}
		for _, c := range columns {
			if board.Column(c.ID) == nil {
				board.Columns = slices.Insert(board.Columns, min(slices.Index(was.Columns, c), len(board.Columns)), c)
			}
		}
		Boards.Edited(board, w.Store.Now())
		switch err := w.write(ctx, board); {
		case err == nil:
			return why
		case !errors.Is(err, tracker.ErrConflict):
			return notRestored(was, err)
		}
	}
	return notRestored(was, errors.New("too many concurrent edits"))
}

// notRestored returns an error that does not wrap err: the caller must not take it for
// a conflict or a missing board.
func notRestored(was *tracker.Board, err error) error {
	return errors.New("restore the columns of board " + was.TenantID + "/" + was.ID + ": " + err.Error())
}
