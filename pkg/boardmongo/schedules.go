package boardmongo

import (
	"context"
	"fmt"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// SchedulesDue implements trigger.Schedules.
func (s *Store) SchedulesDue(ctx context.Context, now time.Time, limit int) ([]trigger.SubscriptionKey, error) {
	type storedKey struct {
		TenantID string `json:"tenant_id"`
		ID       string `json:"id"`
	}
	found, err := distinct(limit, func(key *storedKey) storedKey { return *key }, func(limit int) ([]storedKey, error) {
		return findAll[storedKey](ctx, s, collSubscriptions, bson.D{{Key: "schedule.due_at", Value: upTo(now)}},
			options.Find().SetSort(asc("schedule.due_at")).SetLimit(int64(limit)).SetProjection(asc("tenant_id", "id")).SetHint(indexSchedule))
	})
	if err != nil {
		return nil, fmt.Errorf("schedules due: %w", err)
	}
	keys := make([]trigger.SubscriptionKey, len(found))
	for i, f := range found {
		keys[i] = trigger.SubscriptionKey{TenantID: f.TenantID, SubscriptionID: f.ID}
	}
	return keys, nil
}

// ScheduleMove implements trigger.Schedules.
func (s *Store) ScheduleMove(ctx context.Context, sub *trigger.Subscription, to trigger.ScheduleStatus) (bool, error) {
	set, unset, err := edit(struct {
		Schedule trigger.ScheduleStatus `json:"schedule"`
	}{to})
	if err != nil {
		return false, fmt.Errorf("move the schedule of %s/%s: %w", sub.TenantID, sub.ID, err)
	}
	filter := append(table[trigger.Subscription]{}.filter(sub.TenantID, sub.ID), bson.E{Key: "revision", Value: sub.Revision})
	if at := sub.Schedule.NextAt; at.IsZero() {
		filter = append(filter, bson.E{Key: "schedule.next_at", Value: nil})
	} else {
		filter = append(filter, bson.E{Key: "schedule.next_at", Value: at})
	}
	return s.updateOne(ctx, collSubscriptions, filter, setUnset(set, unset))
}
