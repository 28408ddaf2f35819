package rows

import (
	"context"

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
