package ops

import (
	"context"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// TroubleOverdue means that timers, schedules or run events have been due for longer than trigger.OverdueAfter.
const TroubleOverdue TroubleKind = "overdue"

// overdueMax is where counting them stops.
const overdueMax = 10_000

// overdue reports the tenants for which the announcer or the scheduler is far behind. The periodic checks save this
// read: the metrics take the problem from the fleet's counts, and it opens no incident.
func (h *health) overdue(ctx context.Context, tenantID string) error {
	periodic := h.forMetrics || h.evidence != nil
	if periodic || !h.running {
		return nil
	}
	tenants, err := h.TenantsOverdue(ctx, tenantID, h.now.Add(-trigger.OverdueAfter), overdueMax)
	total := 0
	for _, t := range tenants {
		total += t.Count
	}
	for _, t := range tenants {
		h.out.Troubles = append(h.out.Troubles, Trouble{Kind: TroubleOverdue, Tenant: t.TenantID, Count: t.Count, AtLeast: total >= overdueMax, Since: &t.Since})
	}
	return err
}
