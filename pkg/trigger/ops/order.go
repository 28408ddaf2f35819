package ops

import (
	"context"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// nameFirstInLine sets Behind in the rows that await their turn. It reads each line once.
func nameFirstInLine(ctx context.Context, store trigger.Store, tenantID string, rows ...*trigger.Effect) error {
	lines := make(map[string][]trigger.Effect)
	for _, row := range rows {
		if row == nil || !row.AwaitsTurn() {
			continue
		}
		line, read := lines[row.OrderKey]
		if !read {
			var err error
			if line, err = engine.ReadLine(ctx, store, tenantID, row.OrderKey); err != nil {
				return err
			}
			lines[row.OrderKey] = line
		}
		if len(line) > 0 && line[0].ID < row.ID {
			row.Behind = line[0].ID
		}
	}
	return nil
}
