package boardmongo

import (
	"context"
	"fmt"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/pkg/trigger"
)

const indexAnnounce = "announce_at"

// unannounced matches the rows that are due for the announcer.
func unannounced(due time.Time) bson.D {
	return bson.D{{Key: "announce_at", Value: upTo(due)}, {Key: "kind", Value: knownKinds}, {Key: "state", Value: in(trigger.States())}}
}

// EffectsUnannounced implements trigger.EffectOutbox.
func (s *Store) EffectsUnannounced(ctx context.Context, due time.Time, limit int) ([]trigger.Effect, error) {
	rows, err := s.findDistinctRows(ctx, unannounced(due), limit, options.Find().SetProjection(withoutBodies))
	if err != nil {
		return nil, fmt.Errorf("rows to announce: %w", err)
	}
	return rows, nil
}

// EffectsDue implements trigger.DueIndex.
func (s *Store) EffectsDue(ctx context.Context, due time.Time, exceptTenants []string, limit int) ([]trigger.Effect, error) {
	filter := unannounced(due)
	if len(exceptTenants) > 0 {
		filter = append(filter, bson.E{Key: "tenant_id", Value: bson.D{{Key: "$nin", Value: exceptTenants}}})
	}
	rows, err := s.findRows(ctx, filter, options.Find().SetHint(indexAnnounce).SetSort(asc("announce_at")).SetLimit(int64(limit)).SetProjection(asc("tenant_id")))
	if err != nil {
		return nil, fmt.Errorf("list the rows to announce: %w", err)
	}
	return rows, nil
}

// TenantsOverdue implements trigger.DueIndex, with one command.
func (s *Store) TenantsOverdue(ctx context.Context, tenantID string, due time.Time, limit int) ([]trigger.Overdue, error) {
	// A union takes no hint. The server uses no index for $in as an expression, and so keeps to the index of due times.
	ofTenant := bson.E{Key: "$expr", Value: bson.D{{Key: "$in", Value: bson.A{"$tenant_id", bson.D{{Key: "$literal", Value: bson.A{tenantID}}}}}}}
	if tenantID == "" {
		ofTenant.Value = bson.D{{Key: "$eq", Value: bson.A{bson.D{{Key: "$type", Value: "$tenant_id"}}, "string"}}}
	}
	overdue := func(filter bson.D, dueAt string) mongo.Pipeline {
		since := bson.D{{Key: "$max", Value: bson.A{dueAt, "$updated_at"}}}
		return mongo.Pipeline{
			{{Key: "$match", Value: append(filter, ofTenant)}},
			{{Key: "$project", Value: bson.D{{Key: "tenant_id", Value: 1}, {Key: "since", Value: since}}}},
			{{Key: "$match", Value: bson.D{{Key: "since", Value: upTo(due)}}}},
			{{Key: "$limit", Value: limit}},
		}
	}
	schedules := overdue(bson.D{{Key: "schedule.due_at", Value: upTo(due)}}, "$schedule.due_at")
	stages := append(overdue(unannounced(due), "$announce_at"), branch(1, collSubscriptions, schedules)...)
	found, err := aggregate[trigger.Overdue](ctx, s, collEffects, indexAnnounce, append(stages, bson.D{{Key: "$group", Value: bson.D{
		{Key: "_id", Value: "$tenant_id"},
		{Key: "tenant_id", Value: bson.D{{Key: "$first", Value: "$tenant_id"}}},
		{Key: "count", Value: bson.D{{Key: "$sum", Value: 1}}},
		{Key: "since", Value: bson.D{{Key: "$min", Value: "$since"}}},
	}}}))
	if err != nil {
		return nil, fmt.Errorf("count overdue rows and schedules: %w", err)
	}
	return found, nil
}
