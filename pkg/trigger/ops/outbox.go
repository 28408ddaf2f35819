package ops

import (
	"context"
	"fmt"

	"github.com/triggerd/triggerd/internal/service/capability"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// OutboxTroubles returns the rejected documents of the event outbox, by cause, and the cards whose changes are stuck:
// a tenant's or, if tenantID is empty, all. An admin also gets those that belong to no tenant.
func OutboxTroubles(ctx context.Context, store trigger.Store, tenantID string, admin bool) (out []Trouble, err error) {
	outbox := capability.Of(store).Outbox
	if outbox == nil {
		return nil, nil
	}
	var tenants []string
	if tenantID != "" {
		tenants = []string{tenantID}
		if admin {
			tenants = append(tenants, "")
		}
	}
	rejected, err := outbox.OutboxRejected(ctx, tenants)
	if err != nil {
		return nil, fmt.Errorf("read the rejected documents of the outbox: %w", err)
	}
	for _, r := range rejected {
		out = append(out, Trouble{
			Kind: TroubleOutbox, Severity: SeverityWarning, Tenant: r.TenantID, Cause: r.Cause, Count: r.Count, AtLeast: r.AtLeast, Document: r.FirstID,
			Next: "In MongoDB, fix each document and unset its field `_rejected`, or delete it.",
		})
	}
	cards, err := stuckCardTroubles(ctx, store, tenants)
	return append(out, cards...), err
}
