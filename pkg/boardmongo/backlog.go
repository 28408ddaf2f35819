package boardmongo

import (
	"context"
	"fmt"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// backlogVersionRows is how many pending rows a version can cover.
const backlogVersionRows = 50_000

// BacklogVersion implements storeports.BacklogIndex. It reads only index keys.
func (s *Store) BacklogVersion(ctx context.Context, tenantID string) (rows int, version int64, err error) {
	milliseconds := bson.D{{Key: "$convert", Value: bson.D{{Key: "input", Value: "$not_before"}, {Key: "to", Value: "long"}, {Key: "onError", Value: 0}}}}
	found, err := aggregate[tally](ctx, s, collEffects, indexLive, mongo.Pipeline{
		{{Key: "$match", Value: bson.D{{Key: "tenant_id", Value: tenantID}, {Key: "state", Value: trigger.StatePending}}}},
		{{Key: "$limit", Value: backlogVersionRows}},
		{{Key: "$group", Value: bson.D{
			{Key: "_id", Value: nil},
			{Key: "n", Value: bson.D{{Key: "$sum", Value: 1}}},
			{Key: "sum", Value: bson.D{{Key: "$sum", Value: milliseconds}}},
		}}},
	})
	switch {
	case err != nil:
		return 0, 0, fmt.Errorf("count the pending rows of %s: %w", tenantID, err)
	case len(found) == 0:
		return 0, 0, nil
	case found[0].N == backlogVersionRows:
		return backlogVersionRows, 0, nil
	}
	return int(found[0].N), found[0].Sum, nil
}
