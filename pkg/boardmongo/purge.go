package boardmongo

import (
	"context"
	"errors"
	"fmt"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
)

// purged are the collections with documents of tenants, in the order of TenantPurge.
var purged = []string{
	collHooks, collCards, collEvents, collEffects, collOutputs, collLanes, collBulks, collBulkRows, collReceipts, collUsage, collInstances, collHookStates, collSubscriptions, collProjections, collBots,
	collBoards, collBoardLists, collTokens, collAudit, collHeads,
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
	// These are not counted, so that a program that keeps inserting can't keep its tenant from being removed.
	return total, errors.Join(s.purgeOutbox(ctx, tenantID), s.purgeChanges(ctx, collCardOutbox, tenantID), s.purgeChanges(ctx, collBoardOutbox, tenantID))
}

// purge finds documents by _id and deletes these, so that each command has a bounded
// amount of work.
func (s *Store) purge(ctx context.Context, coll, tenantID string, limit int) (int, error) {
	filter := s.byID(coll, tenantID, withPrefix(docKey(tenantID, "")))
	switch coll {
	case collHeads:
		filter = bson.D{{Key: "_id", Value: tenantID}}
	case collTokens: // there are few
		filter = bson.D{{Key: "tenant_id", Value: tenantID}}
	}
	keys, err := s.findKeys(ctx, coll, filter, options.Find().SetLimit(int64(limit)))
	if err != nil || len(keys) == 0 {
		return 0, err
	}
	return len(keys), s.deleteMany(ctx, coll, s.byID(coll, tenantID, in(keys)))
}
