package boardmongo

import (
	"context"
	"fmt"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
)

// purged are the collections with documents of tenants, in the order of TenantPurge.
var purged = []string{
	collHooks, collCards, collEvents, collEffects, collOutputs, collLanes, collBulks, collBulkRows, collReceipts, collUsage, collInstances, collHookStates, collSubscriptions, collProjections, collBots,
	collBoards, collTokens, collAudit, collHeads,
}

// TenantPurge implements trigger.Store.
func (s *Store) TenantPurge(ctx context.Context, tenantID string, limit int) (total int, err error) {
	for _, coll := range purged {
		if total == limit {
			break
		}
		n, err := s.purge(ctx, coll, tenantID, limit-total)
		if err != nil {
			return total, fmt.Errorf("purge %s of tenant %s: %w", coll, tenantID, err)
		}
		total += n
	}
	return total, nil
}

// purge finds documents by _id and deletes these, so that each command has a bounded
// amount of work.
func (s *Store) purge(ctx context.Context, coll, tenantID string, limit int) (int, error) {
	filter := idsAfter(tenantID, "")
	switch coll {
	case collHeads:
		filter = bson.D{{Key: "_id", Value: tenantID}}
	case collTokens: // there are few
		filter = bson.D{{Key: "tenant_id", Value: tenantID}}
	}
	octx, cancel := s.op(ctx)
	defer cancel()
	cur, err := s.db.Collection(coll).Find(octx, filter, options.Find().SetLimit(int64(limit)).SetProjection(asc("_id")).SetBatchSize(findBatch))
	if err != nil {
		return 0, err
	}
	var refs []struct {
		Key string `bson:"_id"`
	}
	if err := cur.All(octx, &refs); err != nil || len(refs) == 0 {
		return 0, err
	}
	keys := make([]string, len(refs))
	for i, r := range refs {
		keys[i] = r.Key
	}
	octx, cancel = s.op(ctx)
	defer cancel()
	_, err = s.db.Collection(coll).DeleteMany(octx, bson.D{{Key: "_id", Value: in(keys)}})
	return len(keys), err
}
