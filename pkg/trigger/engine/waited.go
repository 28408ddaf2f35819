package engine

import (
	"context"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// eventFor names an event together with a subscription.
type eventFor struct {
	seq            int64
	subscriptionID string
}

// findWaited returns the events whose changes were in an outbox when a subscription was enabled (T7, new triggers).
func (t *Tail) findWaited(ctx context.Context, events []trigger.Event, subs *compiledSet) (map[eventFor]bool, error) {
	waited := make(map[eventFor]bool)
	for _, sub := range subs.subs {
		s := sub.Subscription()
		if s.Waited.At.IsZero() {
			continue
		}
		for i := range events {
			switch has, err := t.waited.HasWaited(ctx, t.waits.Store, s, &events[i]); {
			case err != nil:
				return nil, err
			case has:
				waited[eventFor{events[i].Seq, s.ID}] = true
			}
		}
	}
	return waited, nil
}
