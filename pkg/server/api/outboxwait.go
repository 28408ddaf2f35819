package api

import (
	"context"

	"github.com/triggerd/triggerd/internal/service/outboxwait"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// outboxes returns the waiter for all places in which a tenant's changes wait. A call waits outside its turn, so that
// it holds up no other call.
func (a *API) outboxes() *outboxwait.Waiter {
	w := outboxwait.For(a.Store)
	// Without the URL, only a warning is possible. That costs a command, which a server without PostgreSQL saves.
	mayBeFed := a.As != nil || (a.UsesPostgres != nil && a.UsesPostgres())
	if a.Postgres != nil || mayBeFed {
		w.Sources = append(w.Sources, outboxwait.Postgres{Database: a.Postgres, Tenants: a.Store.Tenants()})
	}
	w.Logger = a.Logger
	w.Aside = outsideTurn
	return w
}

// behindKey marks the context of a save that has not outwaited the tenant's earlier changes.
type behindKey struct{}

// awaitOutboxes precedes the saving of a trigger (T7, new triggers). Continue with the context that it returns.
func (a *API) awaitOutboxes(ctx context.Context, tenantID string, edits bool) (context.Context, error) {
	result, err := a.outboxes().Await(ctx, outboxwait.Tenant{ID: tenantID, Edits: edits})
	if err != nil {
		return ctx, a.fail(err)
	}
	return context.WithValue(ctx, behindKey{}, len(result.Behind) > 0), nil
}

// warnOfOutboxes adds a warning to a saved trigger if awaitOutboxes has left changes behind.
func warnOfOutboxes(ctx context.Context, s *trigger.Subscription, body *Subscription) {
	if behind, _ := ctx.Value(behindKey{}).(bool); behind && !s.Disabled {
		body.Warnings = append(body.Warnings, outboxwait.Warning())
	}
}
