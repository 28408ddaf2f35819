package boardmongo

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"
)

// shardedColls are the collections that Shard shards.
var shardedColls = []string{collEffects, collCards, collEvents}

// byTenant is the shard key. Each tenant has one value, so no chunk boundary divides a tenant.
var byTenant = bson.D{{Key: "tenant_id", Value: "hashed"}}

// The indexes that only the sharded layout has.
const (
	indexShardKey   = "tenant_id_hashed"
	indexTenantSlot = "tenant_slot"
)

// shardedSchema is the layout of a sharded database, in which each unique index begins with the shard key.
func shardedSchema() schema {
	sc := currentSchema()
	slot := &sc.indexes[slices.IndexFunc(sc.indexes, func(ix index) bool { return ix.name == indexSlot })]
	slot.name = indexTenantSlot
	slot.keys = asc("tenant_id", "slot")
	for _, coll := range shardedColls {
		sc.indexes = append(sc.indexes, index{coll: coll, name: indexShardKey, keys: byTenant})
	}
	return sc
}

// layout returns the schema that the database has. It is the sharded one from the first index that Shard builds.
func (s *Store) layout(ctx context.Context) (schema, error) {
	own := []index{{coll: collEffects, name: indexTenantSlot}, {coll: collEffects, name: indexShardKey}}
	there, err := s.indexNames(ctx, schema{indexes: own})
	if slices.ContainsFunc(own, func(ix index) bool { return there[ix.id()] }) {
		return shardedSchema(), err
	}
	return currentSchema(), err
}

// Shard shards cards, events and rows by tenant, while replicas may run. It can be repeated, and continues
// after an interruption. tell receives progress messages.
func (s *Store) Shard(ctx context.Context, tell func(string)) error {
	if err := s.shard(ctx, tell); err != nil {
		if hasCode(err, codeUnauthorized) || hasCode(err, codeAtlasError) {
			return fmt.Errorf("shard the database %s: %w. Use a user with the roles readWrite on it and clusterManager on admin", s.db.Name(), err)
		}
		return fmt.Errorf("shard the database %s: %w", s.db.Name(), err)
	}
	return nil
}

// shard sends its admin commands without the timeout of an operation: they wait for other changes of the cluster.
func (s *Store) shard(ctx context.Context, tell func(string)) error {
	if !s.router.Load() {
		return errors.New("the server is not a mongos: set --mongo-uri to the routers of a sharded cluster")
	}
	if err := s.checkShardable(ctx); err != nil {
		return err
	}
	admin := s.database("admin")
	// This needs the same privilege as shardCollection, so a user without it changes no index.
	if err := admin.RunCommand(ctx, bson.D{{Key: "enableSharding", Value: s.db.Name()}}).Err(); err != nil {
		return err
	}
	if err := s.applyShardedSchema(ctx, tell); err != nil {
		return err
	}
	for _, coll := range shardedColls {
		command := bson.D{{Key: "shardCollection", Value: s.db.Name() + "." + coll}, {Key: "key", Value: byTenant}}
		if err := admin.RunCommand(ctx, command).Err(); err != nil {
			return fmt.Errorf("%s: %w", coll, err)
		}
		tell(coll + " is sharded by tenant")
	}
	return nil
}

// applyShardedSchema drops the index on slots only after its successor is ready, so one of them always guards them.
func (s *Store) applyShardedSchema(ctx context.Context, tell func(string)) error {
	sc := shardedSchema()
	sc.retired = append(slices.Clone(sc.retired), index{coll: collEffects, name: indexSlot})
	return s.schemaApply(ctx, sc, tell)
}

// checkShardable fails while there is data whose writes do not name the shard key.
func (s *Store) checkShardable(ctx context.Context) error {
	unmigrated, err := s.contains(ctx, s.db, collSchema, bson.D{{Key: "_id", Value: format1Key}})
	if unmigrated {
		return errors.New("it has data of format 1: run `triggerd migrate` first")
	}
	return err
}

// hasShardKey reports whether a sharded collection has the key that Shard gives it. The role readWrite can't
// read the key. For such a user the key's index, which MongoDB requires, stands in for it.
func (s *Store) hasShardKey(ctx context.Context, coll string, indexSizes bson.M) (bool, error) {
	if !slices.Contains(shardedColls, coll) || indexSizes[indexShardKey] == nil {
		return false, nil
	}
	found, err := s.contains(ctx, s.database("config"), "collections",
		bson.D{{Key: "_id", Value: s.db.Name() + "." + coll}, {Key: "key", Value: byTenant}})
	if hasCode(err, codeUnauthorized) || hasCode(err, codeAtlasError) {
		return true, nil
	}
	return found, err
}
