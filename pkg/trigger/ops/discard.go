package ops

import (
	"context"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// SubscriptionDiscard ends the subscription's pause and discards everything that is due and has not
// launched for events up to now: held, pending and waiting rows, and matches that the tail has yet
// to find. Timers that are not due stay, except those of a storm that has caused the pause.
//
// It returns how many waiting and held rows that concerns. Of the held ones, it counts those that it discarded
// within some seconds; the lane sweeper discards the rest.
func (dl *DeadLetters) SubscriptionDiscard(ctx context.Context, tenantID, id, by string) (s *trigger.Subscription, discarded int, err error) {
	return dl.resumeDiscarding(ctx, newResumption(tenantID, by), id)
}

func (dl *DeadLetters) resumeDiscarding(ctx context.Context, r resumption, id string) (s *trigger.Subscription, discarded int, err error) {
	waiting, err := dl.waitingRows(ctx, r.tenantID, id)
	if err != nil {
		return nil, 0, fmt.Errorf("resume trigger %s: %w", id, err)
	}
	var before trigger.Subscription
	s, discarded, err = dl.resume(ctx, r, id, trigger.StateDiscarded, func(s *trigger.Subscription, seq int64) bool {
		before = *s
		s.Guard.FromSeq = seq
		s.Guard.DiscardTo = seq
		s.Guard.DiscardedAt = dl.Clock.Now()
		if !s.Guard.StormFrom.IsZero() && s.Guard.StormTo.IsZero() {
			s.Guard.StormTo = stormEnd(s, waiting)
		}
		s.Schedule.NextAt = time.Time{} // its next time is counted from now on
		return true
	})
	if err != nil {
		return nil, 0, err
	}
	for i := range waiting {
		if row := &waiting[i]; row.Fate(s).State == trigger.StateDiscarded && !row.Fate(&before).State.Over() {
			discarded++
		}
	}
	return s, discarded, nil
}

// waitingRows returns a subscription's waiting rows, with the fields that decide about a discard.
func (dl *DeadLetters) waitingRows(ctx context.Context, tenantID, id string) (waiting []trigger.Effect, _ error) {
	const page = 1000
	filter := trigger.EffectFilter{State: trigger.StateWaiting, SubscriptionID: id}
	q := trigger.EffectQuery{TenantID: tenantID, EffectFilter: filter, Limit: page}.Select(trigger.ViewTile)
	for {
		rows, err := dl.Outbox.EffectList(ctx, q)
		waiting = append(waiting, rows...)
		if err != nil || len(rows) < page {
			return waiting, err
		}
		q.AfterID = rows[page-1].ID
	}
}

// stormEnd returns the end of the first minute after the storm's beginning in which no more timers started than the
// subscription allows.
func stormEnd(s *trigger.Subscription, waiting []trigger.Effect) time.Time {
	limit := trigger.MaxPerMinuteDefault
	if s.MaxPerMinute != nil {
		limit = *s.MaxPerMinute
	}
	started := make(map[int64]int)
	for i := range waiting {
		started[waiting[i].Event.At.Truncate(time.Minute).Unix()]++
	}
	last := s.Guard.StormFrom.Add(time.Minute)
	for started[last.Unix()] > limit {
		last = last.Add(time.Minute)
	}
	return last.Add(time.Minute)
}
