package rows

import (
	"context"
	"errors"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ReadBoards returns a tenant's boards by id.
func ReadBoards(ctx context.Context, table trigger.Table[tracker.Board], tenantID string) (map[string]*tracker.Board, error) {
	list, err := table.List(ctx, tenantID)
	boards := make(map[string]*tracker.Board, len(list))
	for i := range list {
		boards[list[i].ID] = &list[i]
	}
	return boards, err
}

// IsTerminal reports whether the board has the column, and the column is terminal.
func IsTerminal(board *tracker.Board, columnID string) bool {
	column := board.Column(columnID)
	return column != nil && column.Terminal
}

// ReadColumnNames gives the row's event its board, if the subscription reads card.column_name. sub may be nil.
func ReadColumnNames(ctx context.Context, boards trigger.Table[tracker.Board], row *trigger.Effect, sub *trigger.Subscription) error {
	if sub == nil || !sub.ReadsColumnName() || row.Event.BoardID == "" {
		return nil
	}
	board, err := boards.Get(ctx, row.TenantID, row.Event.BoardID)
	if errors.Is(err, tracker.ErrNotFound) { // the expression yields the column's id
		return nil
	}
	row.Event.CurrentBoard = board
	return Lookup(err)
}
