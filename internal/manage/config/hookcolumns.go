package config

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// MarkTerminals makes each column of a board terminal that has closed issues of one of the hooks. It saves nothing.
func (w BoardWriter) MarkTerminals(ctx context.Context, board *tracker.Board, hooks ...trigger.Hook) error {
	for i := range hooks {
		hook := &hooks[i]
		if hook.BoardID != board.ID {
			continue
		}
		state, err := trigger.HookStateOf(ctx, w.Store, hook.TenantID, trigger.HookFollowID(hook.ID))
		if err != nil {
			return err
		}
		board.Columns = editplan.Connection{Hook: hook, Board: board, Follow: state.Follow}.WithTerminals()
	}
	return nil
}

// SaveTerminals applies MarkTerminals to the stored board of a hook that is about to be saved.
func (w BoardWriter) SaveTerminals(ctx context.Context, hook *trigger.Hook) error {
	if hook.BoardID == "" {
		return nil
	}
	was, err := w.Store.Boards().Get(ctx, hook.TenantID, hook.BoardID)
	if err != nil {
		return err
	}
	next := *was
	if err := w.MarkTerminals(ctx, &next, *hook); err != nil || slices.Equal(was.Columns, next.Columns) {
		return err
	}
	Boards.Edited(&next, w.Store.Now())
	return w.Save(ctx, was, &next)
}

// proposeNotPlanned gives a hook a column for abandoned work, unless it has one, or the column can't serve for that.
func (r *References) proposeNotPlanned(h *trigger.Hook, columnID string) {
	board := r.Board(h.BoardID)
	if h.Columns.NotPlanned != "" || board == nil || board.Column(columnID) == nil {
		return
	}
	h.Columns.NotPlanned = columnID
	if r.checkNotPlanned(h) != nil {
		h.Columns.NotPlanned = ""
	}
}
