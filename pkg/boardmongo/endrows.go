package boardmongo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// sharesEnding reports whether a step ends a few unfinished rows while other tenants end their own, as the review of
// timers does. Such a step can't be applied twice, and the row's new state and time are its proof.
func (s *Store) sharesEnding(ctx context.Context, rows []trigger.Effect, step trigger.Step) bool {
	ends := step.To().Over() && step.Set["updated_at"] != nil
	unfinished := !slices.ContainsFunc(rows, func(row trigger.Effect) bool { return row.State.Over() })
	canShare := len(rows) <= maxShared && s.hasBulkWrite.Load() && batch.InCohort(ctx)
	return ends && unfinished && canShare
}

// endRowsShared is EffectUpdateMany for such a step, in a command that the caller's cohort shares.
func (s *Store) endRowsShared(ctx context.Context, rows []trigger.Effect, step trigger.Step) (int, error) {
	proof := bson.D{{Key: "state", Value: step.To()}, {Key: "updated_at", Value: step.Set["updated_at"]}}
	errs := make([]error, len(rows))
	var taken, ended atomic.Int64
	batch.Fork(ctx, len(rows), func(ctx context.Context) {
		i := taken.Add(1) - 1
		row := &rows[i]
		w := write{tenantID: row.TenantID, coll: collEffects, keys: []string{row.ID}, conditions: rowAsRead(row, step), proof: proof}
		if !s.isSharded(collEffects) { // otherwise the write adds the tenant as the shard key
			w.conditions = append(w.conditions, bson.E{Key: "tenant_id", Value: row.TenantID})
		}
		var applied bool
		if applied, errs[i] = s.updateShared(ctx, w, update(step)); applied {
			ended.Add(1)
		}
	})
	if err := errors.Join(errs...); err != nil {
		return 0, fmt.Errorf("update %d rows: %w", len(rows), err)
	}
	return int(ended.Load()), nil
}
