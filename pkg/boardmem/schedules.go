package boardmem

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// SchedulesDue implements trigger.Schedules.
func (s *store) SchedulesDue(_ context.Context, now time.Time, limit int) ([]trigger.SubscriptionKey, error) {
	defer s.lock()()
	due := s.schedules.list(upTo(now), limit)
	keys := make([]trigger.SubscriptionKey, len(due))
	for i := range keys {
		keys[i] = trigger.SubscriptionKey{TenantID: due[i].TenantID, SubscriptionID: due[i].ID}
	}
	return keys, nil
}

// ScheduleMove implements trigger.Schedules.
func (s *store) ScheduleMove(_ context.Context, sub *trigger.Subscription, to trigger.ScheduleStatus) (bool, error) {
	defer s.lock()()
	have, ok := s.subscriptions.find(sub.TenantID, sub.ID)
	if !ok || have.Revision != sub.Revision || !have.Schedule.NextAt.Equal(sub.Schedule.NextAt) {
		return false, nil
	}
	next := *have
	next.Schedule = to
	s.subscriptions.put(key{sub.TenantID, trigger.PlaceOf[trigger.Subscription](sub.ID)}, next)
	return true, nil
}
