package plan

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// handOver does to the card's rows what applying the file does about the triggers that it drops or renames.
func (p *play) handOver(ctx context.Context) error {
	leaves := func(row trigger.Effect) bool { return p.handover.Leaves(row.SubscriptionID) }
	hasWork := len(p.unmatched) > 0 || slices.ContainsFunc(p.rows, leaves)
	if p.handover == nil || !hasWork {
		return nil
	}
	events, err := p.handover.Rehearse(ctx, p.box, p.unmatched)
	if err != nil {
		return err
	}
	for i := range events {
		p.box.emit(events[i])
	}
	p.box.created = nil
	for _, row := range p.box.rows {
		switch {
		case p.byID[row.SubscriptionID] != nil:
			p.resume(row)
		case row.Reason == trigger.ReasonDisabled:
			p.recordHold(row)
		case row.State != trigger.StateHeld:
			p.box.update(row.ID, new(trigger.HandoverEndStep(p.now)))
		}
	}
	return nil
}
