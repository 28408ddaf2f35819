package ops

import (
	"context"
	"fmt"
)

// Misconfigured reports whether Incidents would find a problem in a tenant's configuration, connections, budgets or usage.
// It costs little if it is called for many tenants at once, because a store can combine their reads.
func (c *Health) Misconfigured(ctx context.Context, tenantID string) (bool, error) {
	troubles, err := c.Config(ctx, tenantID)
	if err == nil && len(troubles) == 0 {
		troubles, err = c.newHealth().uncountedBudgets(ctx, tenantID)
	}
	if err == nil && len(troubles) == 0 {
		troubles, err = c.newHealth().screenRunLimit(ctx, tenantID)
	}
	if err != nil {
		return false, fmt.Errorf("check the configuration of %s: %w", tenantID, err)
	}
	return len(troubles) > 0, nil
}
