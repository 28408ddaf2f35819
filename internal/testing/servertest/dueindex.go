package servertest

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// EffectsDue implements trigger.DueIndex.
func (f *Store) EffectsDue(ctx context.Context, due time.Time, exceptTenants []string, limit int) ([]trigger.Effect, error) {
	return f.Store.(trigger.DueIndex).EffectsDue(ctx, due, exceptTenants, limit)
}

// TenantsOverdue implements trigger.DueIndex.
func (f *Store) TenantsOverdue(ctx context.Context, tenantID string, due time.Time, limit int) ([]trigger.Overdue, error) {
	return f.Store.(trigger.DueIndex).TenantsOverdue(ctx, tenantID, due, limit)
}
