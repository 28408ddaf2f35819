package ops

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// unconnected reports, as one trouble, the cards whose timers and sweeps wait for a connection.
func (h *health) unconnected(ctx context.Context, tenantID string, subs []trigger.Subscription) error {
	mayWait := func(s trigger.Subscription) bool { return s.Timed() || s.Sweeps() || s.Schedule.Sweep.ID != "" }
	if !slices.ContainsFunc(subs, mayWait) {
		return nil
	}
	rows, err := h.EffectList(ctx, trigger.EffectQuery{
		TenantID: tenantID, EffectFilter: trigger.EffectFilter{State: trigger.StateWaiting, Reason: trigger.ReasonUnconnected}, Limit: causeRows,
	}.Select(trigger.ViewStatus))
	if err != nil || len(rows) == 0 {
		return err
	}
	cards := make(map[string]bool)
	for i := range rows {
		cards[rows[i].CardID] = true
	}
	h.out.Troubles = append(h.out.Troubles, Trouble{
		Kind: TroubleUnconnected, Tenant: tenantID, Count: len(cards), AtLeast: len(rows) == causeRows,
		Cause: "no connection follows the tracker of " + rows[0].Event.Card + ". Connect it again, or delete its cards",
	})
	return nil
}
