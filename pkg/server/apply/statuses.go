package apply

import (
	"context"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// keepStatuses adds to next the columns of was that the file lacks and that stand for a status on a
// tracker, each after its previous neighbor. A connection adds such columns, so the file can't know them.
func (t *tenantPlan) keepStatuses(ctx context.Context, was, next *tracker.Board) (kept []match.Warning, err error) {
	hooks, err := t.Store.Hooks().List(ctx, was.TenantID)
	if err != nil {
		return nil, err
	}
	hookOf := make(map[string]*trigger.Hook) // by the id of a column
	for i := range hooks {
		if hooks[i].BoardID != was.ID {
			continue
		}
		state, err := trigger.HookStateOf(ctx, t.Store, was.TenantID, trigger.HookFollowID(hooks[i].ID))
		if err != nil {
			return nil, err
		}
		if state.Follow == nil {
			continue
		}
		for _, status := range state.Follow.Statuses {
			hookOf[status.Column] = &hooks[i]
		}
	}
	next.Columns = slices.Clone(next.Columns) // the file's own list never changes
	at := 0
	for _, column := range was.Columns {
		if i := slices.IndexFunc(next.Columns, func(c tracker.Column) bool { return c.ID == column.ID }); i >= 0 {
			at = i + 1
		} else if hook := hookOf[column.ID]; hook != nil && hasRoom(next, column) {
			next.Columns = slices.Insert(next.Columns, at, column)
			at++
			kept = append(kept, match.Warning{Field: "columns", Message: fmt.Sprintf("the column %s is not in the file, and is kept because it stands for a status on %s", show(column.ID), hook.Title())})
		}
	}
	return kept, nil
}

// hasRoom reports whether a board can get a column. One with the same name takes over its status.
func hasRoom(board *tracker.Board, column tracker.Column) bool {
	same, _ := board.FindColumn("", column.Title()) // nil if there is none
	return same == nil && len(board.Columns) < tracker.ColumnsMax
}
