package boardmongo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
)

const foreignAdvice = "Give triggerd a database of its own with --database (TRIGGERD_DATABASE, or Params.Database in Go)."

// foreignCollection returns the first of cards, boards and tenants that another program uses, or "". triggerd's unique
// indexes would reject that program's writes. A database that any release has initialized has no such collection.
func (s *Store) foreignCollection(ctx context.Context) (name string, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("check whether another program uses the database %s: %w", s.db.Name(), err)
		}
	}()
	if initialized, err := s.isInitialized(ctx); initialized || err != nil {
		return "", err
	}
	for _, coll := range []string{collCards, collBoards, collTenants} {
		foreign, err := s.isForeign(ctx, coll)
		if err != nil {
			return "", err
		}
		if !foreign {
			continue
		}
		// A replica of a later version may have started meanwhile, and created what this one does not know.
		if initialized, err := s.isInitialized(ctx); initialized || err != nil {
			return "", err
		}
		return coll, nil
	}
	return "", nil
}

// isInitialized reports whether the database has a marker, or the log's index of a version that wrote no marker.
func (s *Store) isInitialized(ctx context.Context) (bool, error) {
	marked, err := s.contains(ctx, s.db, collSchema, bson.D{{Key: "_id", Value: in([]string{formatKey, format1Key})}})
	if marked || err != nil {
		return marked, err
	}
	ofLog := index{coll: collEvents, name: indexEventID}
	there, err := s.indexNames(ctx, schema{indexes: []index{ofLog}})
	return there[ofLog.id()], err
}

// isForeign judges a collection by its first document, or if it has none, by its options and indexes.
func (s *Store) isForeign(ctx context.Context, coll string) (bool, error) {
	ctx, cancel := s.op(ctx)
	defer cancel()
	specs, err := s.db.ListCollectionSpecifications(ctx, bson.D{{Key: "name", Value: coll}})
	if err != nil || len(specs) == 0 {
		return false, err
	}
	if specs[0].Type != "collection" { // a view or a time series
		return true, nil
	}
	doc, err := s.db.Collection(coll).FindOne(ctx, bson.D{}, options.FindOne().SetProjection(asc("tenant_id"))).Raw()
	if err == nil {
		return !strings.HasPrefix(textOf(doc, "_id"), docKey(textOf(doc, "tenant_id"), "")), nil
	}
	if !errors.Is(err, mongo.ErrNoDocuments) {
		return false, err
	}
	if !specs[0].Options.Lookup("validator").IsZero() || !specs[0].Options.Lookup("capped").IsZero() {
		return true, nil
	}
	listed, err := s.db.Collection(coll).Indexes().ListSpecifications(ctx)
	own := slices.Concat(shardedSchema().indexes, []index{{coll: coll, name: indexID}})
	isUnknown := func(found mongo.IndexSpecification) bool {
		return !slices.ContainsFunc(own, func(ix index) bool { return ix.coll == coll && ix.name == found.Name })
	}
	return slices.ContainsFunc(listed, isUnknown), err
}
