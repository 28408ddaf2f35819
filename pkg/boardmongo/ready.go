package boardmongo

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/store/storeformat"
)

// CheckFormat returns an error if the data can no longer be served, because another process has
// changed its format or is replacing it.
func (s *Store) CheckFormat(ctx context.Context) error {
	ctx, cancel := s.op(ctx)
	defer cancel()
	var m formatMarker
	switch err := s.db.Collection(collSchema).FindOne(ctx, bson.D{{Key: "_id", Value: formatKey}}).Decode(&m); {
	case errors.Is(err, mongo.ErrNoDocuments):
		return nil
	case err != nil:
		return fmt.Errorf("read the format marker: %w", err)
	case m.Unfinished != "":
		return fmt.Errorf("%w: `triggerd %s` has not finished", storeformat.ErrUnsupported, m.Unfinished)
	}
	return storeformat.Check(m.Format)
}

// TenantsWithSecrets returns the ids of the tenants that have a bot or hook with a secret, in order.
func (s *Store) TenantsWithSecrets(ctx context.Context) (tenantIDs []string, err error) {
	ctx, cancel := s.op(ctx)
	defer cancel()
	sealed := bson.D{{Key: "$gt", Value: ""}}
	filter := bson.D{{Key: "$or", Value: bson.A{bson.D{{Key: "secret", Value: sealed}}, bson.D{{Key: "token", Value: sealed}}}}}
	for _, coll := range []string{collBots, collHooks} {
		var ids []string
		if err := s.db.Collection(coll).Distinct(ctx, "tenant_id", filter).Decode(&ids); err != nil {
			return nil, fmt.Errorf("find the secrets in %s: %w", coll, err)
		}
		tenantIDs = append(tenantIDs, ids...)
	}
	slices.Sort(tenantIDs)
	return slices.Compact(tenantIDs), nil
}
