package ops

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// awaitingTurn returns some fields of the tenant's newest rows that wait for an earlier one. If no trigger
// has an order it reads no rows, because many may wait for time or for blockers.
func awaitingTurn(ctx context.Context, store trigger.Store, tenantID string, limit int, fields ...string) ([]trigger.Effect, error) {
	subs, err := store.Subscriptions().List(ctx, tenantID)
	if err != nil || !slices.ContainsFunc(subs, func(s trigger.Subscription) bool { return s.Order != "" }) {
		return nil, err
	}
	filter := trigger.EffectFilter{State: trigger.StateWaiting, Reason: trigger.ReasonOrder}
	return store.EffectList(ctx, trigger.EffectQuery{TenantID: tenantID, EffectFilter: filter, Newest: true, Limit: limit, Fields: fields})
}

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
