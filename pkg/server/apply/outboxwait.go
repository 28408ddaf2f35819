package apply

import (
	"context"
	"errors"

	"github.com/triggerd/triggerd/internal/app/outboxwait"
	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/plan/handover"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// planAfterOutboxes is newPlan for an apply's first try. It lists and awaits the changes in the outboxes of the tenants
// whose triggers the file changes (T7, new triggers).
func planAfterOutboxes(ctx context.Context, f *File, p Params, c *checked) (*plan, error) {
	pl, err := newPlan(ctx, f, p, c)
	_, invalid := errors.AsType[Errors](err) // the file may name a board that is still in an outbox
	if pl == nil || p.DryRun {
		return pl, err
	}
	tenants := pl.tenantsWithSavedTriggers()
	if len(tenants) == 0 || len(p.Outboxes.Sources) == 0 {
		return pl, err
	}
	for _, tenant := range tenants {
		c.listings[tenant.ID] = p.Outboxes.List(ctx, tenant.ID)
	}
	waited, waitErr := p.Outboxes.Await(ctx, tenants...)
	if waitErr != nil {
		return nil, waitErr
	}
	// A board that the plan has missed may have been applied just before the wait began.
	if waited || invalid {
		return newPlan(ctx, f, p, c)
	}
	return pl, err
}

// excludeWaiting keeps a trigger that is being enabled from firing for the changes in the tenant's outboxes. A renamed
// trigger gets them, because its former self will be disabled when they arrive (A6, policies).
func (t *tenantPlan) excludeWaiting(ctx context.Context, s *trigger.Subscription) (err error) {
	for _, old := range t.policy.dropped {
		if !old.Disabled && handover.MayReplace(old, s) {
			s.Waited = old.Waited
			return nil
		}
	}
	listings := t.checked.listings
	if listings[s.TenantID] == nil { // the tenant is new
		listings[s.TenantID] = t.Outboxes.List(ctx, s.TenantID)
	}
	s.Waited, err = listings[s.TenantID].Save(ctx, t.Store)
	return err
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
