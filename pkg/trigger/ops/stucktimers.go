package ops

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// keptOpenNamed is how many cards a trouble names.
const keptOpenNamed = 10

// keptOpen has the troubles of the issues that a check before closing keeps open.
var keptOpen = []struct {
	reason trigger.Reason
	kind   TroubleKind
	// patience is how long a row may wait without being named.
	patience time.Duration
	advice   string
}{
	// At first, the write may merely be waiting for its turn.
	{trigger.ReasonUnwarned, TroubleUnwarned, healthPatience, "Retry the failed writes, or remove the warning's label from each card"},
	{trigger.ReasonAnswered, TroubleAnswered, 0, "Resume the trigger that removes the warning's label, release its held actions, or remove the label from each card"},
}

// notClosed reports the issues that stay open, as one trouble for each reason.
func (h *health) notClosed(ctx context.Context, tenantID string, subs []trigger.Subscription) error {
	if !slices.ContainsFunc(subs, func(s trigger.Subscription) bool { return s.Do != nil }) {
		return nil
	}
	for _, kept := range keptOpen {
		rows, err := h.EffectList(ctx, trigger.EffectQuery{
			TenantID: tenantID, EffectFilter: trigger.EffectFilter{State: trigger.StateWaiting, Reason: kept.reason}, Limit: causeRows,
		}.Select(trigger.ViewStatus))
		if err != nil {
			return err
		}
		if len(rows) > 0 && kept.kind == TroubleUnwarned {
			h.mayChangeAnyTime()
		}
		var cards []string
		for i := range rows {
			lasting := h.now.Sub(rows[i].ClaimedAt) >= kept.patience
			if name := rows[i].Event.Card; lasting && !slices.Contains(cards, name) {
				cards = append(cards, name)
			}
		}
		if len(cards) == 0 {
			continue
		}
		named := strings.Join(cards[:min(len(cards), keptOpenNamed)], ", ")
		if more := len(cards) - keptOpenNamed; more > 0 {
			named += fmt.Sprintf(" and %d more", more)
		}
		h.out.Troubles = append(h.out.Troubles, Trouble{
			Kind: kept.kind, Tenant: tenantID, Count: len(cards), AtLeast: len(rows) == causeRows, Cause: named + ". " + kept.advice,
		})
	}
	return nil
}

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
