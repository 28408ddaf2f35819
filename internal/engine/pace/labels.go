package pace

import (
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A replica has labelTimeout to create a label. If it dies, or the response is lost, others wait for the end of its lease.
const (
	labelTimeout = 20 * time.Second
	labelLease   = labelTimeout + 5*time.Second
)

// CreateLabel calls create while no replica creates another label through the connection. create has to look for the
// label first.
func (p *Pacer) CreateLabel(ctx context.Context, create func(context.Context) error) error {
	if p == nil {
		return create(ctx)
	}
	ctx, cancel := context.WithTimeout(ctx, labelTimeout)
	defer cancel()
	lease, err := p.leaseLabels(ctx)
	if err != nil {
		return err
	}
	err = create(ctx)
	if failure, ok := errors.AsType[*trigger.LaunchError](err); ok && !failure.Definite {
		return err // the tracker may still be creating it
	}
	until := lease.quota.NotBefore
	// After an error, the lease ends by itself.
	_ = lease.change(ctx, func(q *trigger.HookQuota, _ time.Time) bool {
		own := q.NotBefore.Equal(until)
		q.NotBefore = time.Time{}
		return own
	})
	return err
}

// leaseLabels returns a quota whose NotBefore is the end of the caller's lease.
func (p *Pacer) leaseLabels(ctx context.Context) (*shared, error) {
	for began := time.Now(); time.Since(began) < patience; {
		lease := &shared{store: p.store, tenantID: p.tenantID, id: p.hookID + "/labels"}
		free := false
		err := lease.change(ctx, func(q *trigger.HookQuota, now time.Time) bool {
			free = !q.NotBefore.After(now)
			q.NotBefore = now.Add(labelLease)
			return free
		})
		if err != nil {
			return nil, notShared(err)
		}
		if free {
			return lease, nil
		}
		if err := retry.Sleep(ctx, recheckEvery); err != nil {
			return nil, notSent(err)
		}
	}
	return nil, Busy(time.Second, "another write is creating a label")
}
