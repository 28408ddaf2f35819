package engine

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/service/chain"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// chainedRowsMax is the most rows in a chain. More would delay the calls of other tenants that share its command (T6).
const chainedRowsMax = 32

// batchEnd is the move of the cursor past a batch, which may share a command with the batch's rows.
type batchEnd struct {
	head *trigger.Head
	// events are those that were matched.
	events []trigger.Event
	batch  *matchedBatch
	full   bool
	moved  bool // the cursor has moved with the rows
}

// materialize is EffectMaterialize. The same command moves the cursor, if the store can do that and nothing has to
// happen between the two. end may be nil.
func (t *Tail) materialize(ctx context.Context, tenantID string, rows []trigger.Effect, end *batchEnd) (refs []trigger.EffectRef, err error) {
	store := chain.Of(t.Outbox)
	if store == nil || chain.Of(t.Heads) == nil || !t.completesBatch(ctx, rows, end) {
		return t.Outbox.EffectMaterialize(ctx, tenantID, rows)
	}
	next := *end.head
	next.Cursor += int64(len(end.events))
	refs, end.moved = store.BatchWrite(ctx, rows, chain.Cursor{Have: end.head, Next: &next, Wait: t.nextTurn(end.head, end.full)})
	if refs == nil {
		return nil, chain.ErrStopped // the rows are preclaimed, so the caller inserts them again
	}
	return refs, nil
}

// completesBatch reports whether inserting the rows is all that a batch still needs. Nobody repeats the batch once
// the cursor has moved, so no further row, lane mark or review may be due (T1, no lost matches).
func (t *Tail) completesBatch(ctx context.Context, rows []trigger.Effect, end *batchEnd) bool {
	if end == nil || len(rows) < len(end.batch.rows) || len(rows) > chainedRowsMax {
		return false
	}
	needsMark := func(row trigger.Effect) bool {
		return row.State != trigger.StateClaimed || row.NotBefore.Sub(t.Clock.Now()) < unmarkedLease
	}
	return !slices.ContainsFunc(rows, needsMark) && !t.needsReview(ctx, end.events, end.batch)
}

// readConfigAndTenant is readConfig. If a launch or the meter would have to read the tenant, the same command
// reads it into the worker's cache.
func (t *Tail) readConfigAndTenant(ctx context.Context, q trigger.MatchConfigQuery) (trigger.MatchConfig, error) {
	store := chain.Of(t.Config)
	subs, _ := t.cache.tenants.Get(q.TenantID)
	needsTenant := len(q.BotIDs) > 0 || (subs != nil && subs.hasMembers)
	if store == nil || t.Worker == nil || !needsTenant {
		return readConfig(ctx, t.Config, q)
	}
	tenants := &t.Worker.Evaluator.root().tenants
	if tenants.lasts(q.TenantID, viewMaxAge.Min) {
		return readConfig(ctx, t.Config, q)
	}
	config, tenant, err := store.BatchRead(ctx, q)
	if tenant != nil {
		tenants.put(q.TenantID, tenant, recentFor)
	}
	return config, err
}
