package waiting

import (
	"context"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// The announcer of version 0.6.0 ends the rows of an earlier timer. So the scheduler and the tail, which deny a card
// a new row because it keeps its old one, give that row to the current timer themselves (W17, waits).

// takeOver retimes the waiting rows of a query that belong to an earlier timer of the subscription.
func (w *Waits) takeOver(ctx context.Context, sub *trigger.Subscription, q trigger.EffectQuery) error {
	if sub.Timer.First == "" {
		return nil
	}
	var earlier []trigger.Effect
	for row, err := range rows.Each(ctx, w.Store, q) {
		if err != nil {
			return fmt.Errorf("read the timers of trigger %s: %w", sub.ID, err)
		}
		if row.State == trigger.StateWaiting && row.SubscriptionID == sub.ID && awaitsRetiming(row, sub) {
			earlier = append(earlier, *row)
		}
	}
	for page := range slices.Chunk(earlier, rows.PageSize) {
		if err := w.Decide(ctx, page); err != nil {
			return fmt.Errorf("retime the timers of trigger %s: %w", sub.ID, err)
		}
	}
	return nil
}

// takeOverBackfilled is takeOver for the cards for which some of the events start another timer.
func (w *Waits) takeOverBackfilled(ctx context.Context, events []trigger.Event, subs []*match.Matcher) error {
	cardIDs := make(map[string][]string) // by subscription
	for i := range events {
		if e := &events[i]; e.Kind == trigger.KindTimerStarted {
			cardIDs[e.Fires] = append(cardIDs[e.Fires], e.CardID)
		}
	}
	for _, m := range subs {
		sub := m.Subscription()
		slices.Sort(cardIDs[sub.ID])
		for page := range slices.Chunk(slices.Compact(cardIDs[sub.ID]), rows.PageSize) {
			q := trigger.EffectQuery{TenantID: sub.TenantID, CardIDs: page, States: []trigger.State{trigger.StateWaiting}}
			if err := w.takeOver(ctx, sub, q); err != nil {
				return err
			}
		}
	}
	return nil
}
