package apply

import (
	"context"
	"errors"
	"slices"

	"github.com/triggerd/triggerd/internal/service/outboxwait"
	"github.com/triggerd/triggerd/pkg/server/config"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// planAfterOutboxes is newPlan for an apply's first try. It waits for the changes in the outboxes of the tenants whose
// triggers the file changes (T7, new triggers). behind has the tenants that still have some.
func planAfterOutboxes(ctx context.Context, f *File, p Params, c *checked) (_ *plan, behind []string, _ error) {
	pl, err := newPlan(ctx, f, p, c)
	_, invalid := errors.AsType[Errors](err) // the file may name a board that is still in an outbox
	if pl == nil || p.DryRun {
		return pl, nil, err
	}
	waiter := p.Outboxes
	if waiter == nil {
		waiter = outboxwait.For(p.Store)
	}
	tenants := pl.tenantsWithSavedTriggers()
	if len(tenants) == 0 || len(waiter.Sources) == 0 {
		return pl, nil, err
	}
	result, waitErr := waiter.Await(ctx, tenants...)
	if waitErr != nil {
		return nil, nil, waitErr
	}
	// A board that the plan has missed may have been applied just before the wait began.
	if result.Waited || invalid {
		pl, err = newPlan(ctx, f, p, c)
	}
	return pl, result.Behind, err
}

// savesTrigger reports whether the change creates or edits one of the file's triggers.
func (c *Change) savesTrigger() bool {
	return c.Kind == config.Subscriptions.Name && !c.Dropped && (c.Action == Created || c.Action == Updated)
}

// tenantsWithSavedTriggers returns the existing tenants in which the plan saves a trigger. A tenant's own change
// precedes those of its resources.
func (pl *plan) tenantsWithSavedTriggers() (tenants []outboxwait.Tenant) {
	isNew := false
	for _, c := range pl.changes {
		if c.Kind == "tenant" {
			isNew = c.Action == Created
		}
		if isNew || !c.savesTrigger() {
			continue
		}
		if len(tenants) == 0 || tenants[len(tenants)-1].ID != c.Tenant {
			tenants = append(tenants, outboxwait.Tenant{ID: c.Tenant})
		}
		if c.Action == Updated {
			tenants[len(tenants)-1].Edits = true
		}
	}
	return tenants
}

// warnOfOutboxes adds a warning to the enabled triggers that were saved in some tenants.
func (r Result) warnOfOutboxes(behind []string) Result {
	for i := range r.Changes {
		c := &r.Changes[i]
		saved, _ := c.After.(*trigger.Subscription)
		if c.savesTrigger() && saved != nil && !saved.Disabled && slices.Contains(behind, c.Tenant) {
			c.Warnings = append(c.Warnings, outboxwait.Warning())
		}
	}
	return r
}
