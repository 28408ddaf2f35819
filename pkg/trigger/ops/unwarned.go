package ops

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// unwarnedNamed is how many cards the trouble names.
const unwarnedNamed = 10

// unwarned reports, as one trouble, the issues that stay open because they lack their warning.
func (h *health) unwarned(ctx context.Context, tenantID string, subs []trigger.Subscription) error {
	if !slices.ContainsFunc(subs, func(s trigger.Subscription) bool { return s.Do != nil }) {
		return nil
	}
	rows, err := h.EffectList(ctx, trigger.EffectQuery{
		TenantID: tenantID, EffectFilter: trigger.EffectFilter{State: trigger.StateWaiting, Reason: trigger.ReasonUnwarned}, Limit: causeRows,
	}.Select(trigger.ViewStatus))
	var cards []string
	for i := range rows {
		// Until then, the write may merely be waiting for its turn.
		lasting := h.now.Sub(rows[i].ClaimedAt) > healthPatience
		if name := rows[i].Event.Card; lasting && !slices.Contains(cards, name) {
			cards = append(cards, name)
		}
	}
	if err != nil || len(cards) == 0 {
		return err
	}
	named := strings.Join(cards[:min(len(cards), unwarnedNamed)], ", ")
	if more := len(cards) - unwarnedNamed; more > 0 {
		named += fmt.Sprintf(" and %d more", more)
	}
	h.out.Troubles = append(h.out.Troubles, Trouble{
		Kind: TroubleUnwarned, Tenant: tenantID, Count: len(cards), AtLeast: len(rows) == causeRows,
		Cause: named + ". Retry the failed writes, or remove the warning's label from each card",
	})
	return nil
}
