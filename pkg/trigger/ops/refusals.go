package ops

import (
	"context"
	"fmt"

	"github.com/triggerd/triggerd/internal/engine/writestate"
	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// refusingTrackers returns a trouble for each connection whose pending bulk actions wait, because its tracker rejects every write.
func (h *health) refusingTrackers(ctx context.Context, tenantID string, pending []trigger.Effect) (out []Trouble, _ error) {
	checked := make(map[string]bool)
	for i := range pending {
		lane := bulkwork.ParseLane(pending[i].Lane)
		if lane.Kind != bulkwork.Actions || lane.HookID == "" || checked[lane.HookID] {
			continue
		}
		checked[lane.HookID] = true
		outage, err := writestate.ReadOutage(ctx, h.Store, tenantID, lane.HookID)
		if err != nil {
			return nil, err
		}
		if outage == nil {
			continue
		}
		out = append(out, Trouble{
			Kind: TroubleHook, Tenant: tenantID, Hook: tracker.NameOf(lane.HookID), Since: &outage.Since,
			Cause: fmt.Sprintf("bulk actions wait, because the tracker rejected the writes to %d issues in a row. One more issue is tried every %s. The latest error: %s",
				writestate.RefusalsMax, wording.Span(writestate.ProbeEvery), outage.Latest.Text()),
		})
	}
	return out, nil
}

// outageWait returns the wait of a bulk action whose tracker rejects every write. It is zero for any other row.
func outageWait(ctx context.Context, store trigger.Store, row *trigger.Effect) (wording.Wait, error) {
	lane := bulkwork.ParseLane(row.Lane)
	if lane.Kind != bulkwork.Actions || lane.HookID == "" {
		return wording.Wait{}, nil
	}
	outage, err := writestate.ReadOutage(ctx, store, row.TenantID, lane.HookID)
	if outage == nil {
		return wording.Wait{}, err
	}
	return wording.NewWait(waitcause.Rejected, "every", wording.Span(writestate.ProbeEvery), "error", outage.Latest.Text()), nil
}
