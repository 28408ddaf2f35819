package poll

import (
	"context"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// keepLease extends the lease until ctx ends, because one request can take longer than a short lease.
func (t *Turn) keepLease(ctx context.Context) {
	for retry.Sleep(ctx, t.Timing.Lease/3) == nil {
		_ = t.extendLease(ctx) // the turn's next save reports a lost lease or a failing store
	}
}

// extendLease changes only the end of the stored lease. It does not store Follow, which the Poller is changing.
func (t *Turn) extendLease(ctx context.Context) error {
	t.saving.Lock()
	defer t.saving.Unlock()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), trigger.StoreTimeoutDefault)
	defer cancel()
	store := t.scheduler.Store
	stored, err := store.HookStates().Get(ctx, t.state.TenantID, t.state.ID)
	if err != nil || stored.Revision != t.state.Revision {
		return err
	}
	if stored.Follow.By != t.scheduler.Name { // a failed save has counted the revision of another replica
		return nil
	}
	stored.Revision++
	stored.Follow.Until = store.Now().Add(t.Timing.Lease)
	if err := store.HookStates().Save(ctx, stored); err != nil {
		return err
	}
	t.state.Revision = stored.Revision
	return nil
}
