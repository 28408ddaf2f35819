package poll

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// leaseMax is how long a dead replica keeps a hook from being polled.
	leaseMax = 8 * time.Second
	// silenceMax ends the lease of a replica that has stored nothing for so long. Version 0.4.0 takes it for minutes.
	silenceMax = 20 * time.Second
)

// leaseEnd returns when other replicas may take over.
func leaseEnd(state *trigger.HookState) time.Time {
	if silent := state.At.Add(silenceMax); silent.Before(state.Follow.Until) {
		return silent
	}
	return state.Follow.Until
}

// keepLease extends the lease until ctx ends, because one request can take longer than the lease. That outlasts
// one extension that times out.
func (t *Turn) keepLease(ctx context.Context) {
	ticker := time.NewTicker(t.Timing.Lease / 4)
	defer ticker.Stop()
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-ticker.C:
			// The turn's next save reports a lost lease or a failing store.
			_ = task.Run(&t.scheduler.Logger, func() error { return t.extendLease(ctx) })
		}
	}
}

// extendLease changes only the end of the stored lease. It does not store Follow, which the Poller is changing.
func (t *Turn) extendLease(ctx context.Context) error {
	t.saving.Lock()
	defer t.saving.Unlock()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), t.Timing.Lease/2)
	defer cancel()
	stored, err := t.reload(ctx)
	if err != nil || stored.Revision != t.state.Revision {
		return err
	}
	if stored.Follow.By != t.scheduler.Name { // a failed save has counted the revision of another replica
		return nil
	}
	store := t.scheduler.Store
	t.extendedFrom = stored.Follow.Until
	stored.Revision++
	stored.At = store.Now()
	stored.Follow.Until = stored.At.Add(t.Timing.Lease)
	if err := store.HookStates().Save(ctx, stored); err != nil {
		return err
	}
	t.state.Revision = stored.Revision
	t.extendedFrom = time.Time{}
	return nil
}

// reload returns the stored state, and adopts its revision if that is an extension whose response was lost. The
// caller holds t.saving.
func (t *Turn) reload(ctx context.Context) (*trigger.HookState, error) {
	stored, err := t.scheduler.Store.HookStates().Get(ctx, t.state.TenantID, t.state.ID)
	if err != nil || t.extendedFrom.IsZero() {
		return stored, err
	}
	extended := stored.Follow.By == t.scheduler.Name && stored.Follow.Until.After(t.extendedFrom)
	if extended && stored.Revision == t.state.Revision+1 {
		t.state.Revision = stored.Revision
		t.extendedFrom = time.Time{}
	}
	return stored, nil
}
