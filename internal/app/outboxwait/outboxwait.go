// Package outboxwait keeps a new trigger from firing for the changes that are in an outbox (T7, new triggers). A change
// gets its place in the log only when it is applied. So saving lists those changes, and then waits a while for them,
// which lets the trigger name a board that was just sent.
package outboxwait

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// Limit is the longest wait of one save, or of one apply.
	Limit = 10 * time.Second
	// The pause between two checks grows with the wait, within these limits.
	pauseMin = 20 * time.Millisecond
	pauseMax = 250 * time.Millisecond
)

// HeadReader is a part of trigger.Store.
type HeadReader interface {
	HeadGet(ctx context.Context, tenantID string) (*trigger.Head, error)
}

// Waiter waits for the changes in outboxes. All fields are optional.
type Waiter struct {
	Sources []cardoutbox.BacklogReader
	Heads   HeadReader
	Logger  zerolog.Logger
	// Aside must call wait. It lets the caller give up its turn meanwhile, and is not called if there is nothing to wait for.
	Aside func(ctx context.Context, wait func()) error
}

// For returns the waiter for a store's own outboxes, if it has any.
func For(store trigger.Store) *Waiter {
	w := &Waiter{Heads: store}
	if source := storeports.Of(store).OutboxBacklog; source != nil {
		w.Sources = append(w.Sources, source)
	}
	return w
}

// Tenant is a tenant whose triggers are about to be saved.
type Tenant struct {
	ID string
	// Edits is set if one of those triggers exists. Its new version would get the events that have yet to be matched, so
	// the wait includes the matching of the changes.
	Edits bool
}

// Await waits up to Limit for the changes that the tenants have now, and reports whether there were any. What the caller
// has read before is then outdated. Beside empty outboxes, it asks each source once for each tenant. It fails only if ctx
// ends, or Aside fails.
func (w *Waiter) Await(ctx context.Context, tenants ...Tenant) (waited bool, _ error) {
	limited, cancel := context.WithTimeout(ctx, Limit)
	defer cancel()
	var waits []*tenantWait
	for _, tenant := range tenants {
		wait := &tenantWait{Tenant: tenant}
		if err := wait.begin(limited, w.Sources); err != nil {
			w.Logger.Warn().Err(err).Str("tenant", tenant.ID).Msg("a trigger is saved without waiting for an outbox that can't be read")
		}
		if len(wait.backlogs) > 0 {
			waits = append(waits, wait)
		}
	}
	if len(waits) == 0 {
		return false, ctx.Err()
	}
	poll := func() { w.poll(limited, waits) }
	if w.Aside == nil {
		poll()
	} else if err := w.Aside(ctx, poll); err != nil {
		return true, err
	}
	return true, ctx.Err()
}

// poll checks the waits until all are over or ctx ends. A failed check is repeated.
func (w *Waiter) poll(ctx context.Context, waits []*tenantWait) {
	began := time.Now()
	for len(waits) > 0 && retry.Sleep(ctx, min(max(time.Since(began)/4, pauseMin), pauseMax)) == nil {
		waits = slices.DeleteFunc(waits, func(wait *tenantWait) bool {
			over, err := wait.isOver(ctx, w.Heads)
			return over && err == nil
		})
	}
}

// tenantWait is the wait for one tenant's changes.
type tenantWait struct {
	Tenant
	// backlogs has those that remained at the latest check.
	backlogs []cardoutbox.Backlog
	// logEnd is the end of the tenant's log once the changes were applied; nil until it has been read.
	logEnd *int64
}

// begin asks all sources, even if one fails.
func (t *tenantWait) begin(ctx context.Context, sources []cardoutbox.BacklogReader) error {
	var errs []error
	for _, source := range sources {
		backlog, err := source.Backlog(ctx, t.ID)
		if err == nil && backlog != nil {
			t.backlogs = append(t.backlogs, backlog)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

func (t *tenantWait) isOver(ctx context.Context, heads HeadReader) (bool, error) {
	for len(t.backlogs) > 0 {
		if remains, err := t.backlogs[0].Remains(ctx); remains || err != nil {
			return false, err
		}
		t.backlogs = t.backlogs[1:]
	}
	if !t.Edits || heads == nil {
		return true, nil
	}
	head, err := heads.HeadGet(ctx, t.ID)
	switch {
	case errors.Is(err, tracker.ErrNotFound): // the tenant has no events
		return true, nil
	case err != nil:
		return false, err
	case t.logEnd == nil:
		t.logEnd = &head.Seq
	}
	return head.Cursor >= *t.logEnd, nil
}
