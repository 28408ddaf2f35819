package rows

import (
	"context"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// UpdateInPages is UpdateEach for a query with any number of rows. It holds one page at a time.
func UpdateInPages(ctx context.Context, outbox trigger.EffectOutbox, q trigger.EffectQuery, step trigger.Step, applies func(*trigger.Effect) bool) error {
	for q.Limit = PageSize; ; {
		next, err := updatePage(ctx, outbox, q, step, applies)
		if err != nil || next == "" {
			return err
		}
		q.AfterID = next
	}
}

// updatePage repeats until no row has changed between the read and the write. next is empty after the last page.
func updatePage(ctx context.Context, outbox trigger.EffectOutbox, q trigger.EffectQuery, step trigger.Step, applies func(*trigger.Effect) bool) (next string, _ error) {
	for range retry.Attempts(ctx) {
		page, err := outbox.EffectList(ctx, q)
		if err != nil {
			return "", err
		}
		next = ""
		if len(page) >= q.Limit {
			next = page[len(page)-1].ID
		}
		page = slices.DeleteFunc(page, func(row trigger.Effect) bool { return !applies(&row) })
		if len(page) == 0 {
			return next, nil
		}
		if n, err := outbox.EffectUpdateMany(ctx, page, step); err != nil || n == len(page) {
			return next, err
		}
	}
	return "", fmt.Errorf("rows keep changing: %w", tracker.ErrConflict)
}
