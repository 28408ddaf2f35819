package api

import (
	"context"

	"github.com/triggerd/triggerd/internal/app/outboxwait"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// outboxes returns the waiter for all places in which a tenant's changes wait. A call waits outside its turn, so that
// it holds up no other call.
func (a *API) outboxes() *outboxwait.Waiter {
	w := outboxwait.For(a.Store)
	// Without the URL, only the clock can decide. That costs a command, which a server without PostgreSQL saves.
	mayBeFed := a.As != nil || (a.UsesPostgres != nil && a.UsesPostgres())
	if a.Postgres != nil || mayBeFed {
		w.Sources = append(w.Sources, outboxwait.Postgres{Database: a.Postgres, Store: a.Store})
	}
	w.Logger = a.Logger
	w.Aside = outsideTurn
	return w
}

// listingKey has the *outboxwait.Listing of a call that saves a trigger.
type listingKey struct{}

// awaitOutboxes precedes the saving of a trigger (T7, new triggers). Continue with the context that it returns.
func (a *API) awaitOutboxes(ctx context.Context, tenantID string, edits bool) (context.Context, error) {
	outboxes := a.outboxes()
	listing := outboxes.List(ctx, tenantID)
	if _, err := outboxes.Await(ctx, outboxwait.Tenant{ID: tenantID, Edits: edits}); err != nil {
		return ctx, a.fail(err)
	}
	return context.WithValue(ctx, listingKey{}, listing), nil
}

// excludeWaiting keeps a trigger that is being enabled from firing for the changes that awaitOutboxes has listed.
func excludeWaiting[T any](ctx context.Context, store trigger.Store, resource *T) (err error) {
	if s, isTrigger := any(resource).(*trigger.Subscription); isTrigger {
		listing, _ := ctx.Value(listingKey{}).(*outboxwait.Listing)
		s.Waited, err = listing.Save(ctx, store)
	}
	return err
}
