package boardmongo

import (
	"context"
	"fmt"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// HooksConnected implements trigger.ConnectedHooks. One command reads both indexes.
func (s *Store) HooksConnected(ctx context.Context) ([]trigger.HookRef, error) {
	ref := bson.D{{Key: "$project", Value: append(asc("tenant_id", "id", "revision"), bson.E{Key: "_id", Value: 0})}}
	// A nested pipeline takes no hint: the condition on provider selects its index.
	others := bson.D{{Key: "$match", Value: bson.D{{Key: "provider", Value: bson.D{{Key: "$gt", Value: ""}}}, {Key: "credential", Value: exists}}}}
	refs, err := aggregate[trigger.HookRef](ctx, s, collHooks, indexToken, mongo.Pipeline{
		{{Key: "$match", Value: bson.D{{Key: "token", Value: exists}}}},
		ref,
		{{Key: "$unionWith", Value: bson.D{{Key: "coll", Value: collHooks}, {Key: "pipeline", Value: bson.A{others, ref}}}}},
	})
	if err != nil {
		return nil, fmt.Errorf("list the connected hooks: %w", err)
	}
	return refs, nil
}
