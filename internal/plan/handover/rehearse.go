package handover

import (
	"context"
	"maps"
	"slices"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Leaves reports whether a trigger's rows are handed over. h may be nil.
func (h *Handover) Leaves(subscriptionID string) bool {
	return h != nil && slices.ContainsFunc(h.leaving, func(s *trigger.Subscription) bool { return s.ID == subscriptionID })
}

// Rehearse does what Collect and Settle do, for a plan. box is a private store, and unmatched has the events that await
// its tail. Rehearse releases no row, and returns the events that Collect would append.
func (h *Handover) Rehearse(ctx context.Context, box trigger.Store, unmatched []trigger.Event) (events []trigger.Event, _ error) {
	private := *h
	private.store = box
	private.rehearsed = make(map[string]trigger.Event)
	if err := private.matchEvents(ctx, unmatched); err != nil {
		return nil, err
	}
	for _, s := range h.leaving {
		if _, err := private.holdQueued(ctx, s); err != nil {
			return nil, err
		}
		if err := private.passTimers(ctx, s); err != nil {
			return nil, err
		}
	}
	for _, s := range h.leaving {
		if err := private.settle(ctx, s, h.successors(s)); err != nil {
			return nil, err
		}
	}
	for _, eid := range slices.Sorted(maps.Keys(private.rehearsed)) {
		events = append(events, private.rehearsed[eid])
	}
	return events, nil
}
