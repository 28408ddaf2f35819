package boardmongo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
	"golang.org/x/sync/errgroup"
)

// SchemaStatus says whether queries can use an index.
type SchemaStatus string

// The states of an index.
const (
	SchemaReady   SchemaStatus = "ready"
	SchemaMissing SchemaStatus = "missing"
	// SchemaNotReady is an index that is still being built, or that the
	// operator has hidden.
	SchemaNotReady SchemaStatus = "not ready"
)

// SchemaIndex is the state of one index that this version uses.
type SchemaIndex struct {
	Collection string       `json:"collection"`
	Index      string       `json:"index"`
	Status     SchemaStatus `json:"status"`
}

// SchemaApply writes the format marker, creates the indexes that are missing, waits
// until all of them are ready, and drops those that no version uses any more (ADR 12).
// Any number of replicas of any version may call it concurrently. tell, if given,
// receives progress messages. It changes nothing in a new database whose cards, boards
// or tenants belong to another program.
func (s *Store) SchemaApply(ctx context.Context, tell ...func(string)) error {
	sc, err := s.layout(ctx)
	if err == nil {
		err = s.schemaApply(ctx, sc, func(text string) {
			for _, f := range tell {
				f(text)
			}
		})
	}
	if err != nil {
		return fmt.Errorf("apply schema: %w", err)
	}
	return nil
}

func (s *Store) schemaApply(ctx context.Context, sc schema, tell func(string)) error {
	if err := s.markFormat(ctx); err != nil {
		return err
	}
	there, err := s.indexNames(ctx, sc)
	if err != nil {
		return err
	}
	var missing []string
	models := make(map[string][]mongo.IndexModel)
	for _, ix := range sc.indexes {
		// Also those that are listed: the server lists an index while it is
		// still being built, and waits for it if it is asked to create it.
		models[ix.coll] = append(models[ix.coll], ix.model())
		if !there[ix.id()] {
			missing = append(missing, ix.id())
		}
	}
	g, gctx := errgroup.WithContext(ctx)
	g.SetLimit(4)
	for coll, list := range models {
		g.Go(func() error { return s.indexesCreate(gctx, coll, list...) })
	}
	built := make(chan error, 1)
	go func() { built <- g.Wait() }()
	select {
	case err = <-built:
	case <-time.After(sc.patience):
		tell("the server is building indexes, and waits for a majority of its members: " + strings.Join(missing, ", "))
		err = <-built
	}
	if err != nil {
		return err
	}
	if len(missing) > 0 {
		tell("created the indexes " + strings.Join(missing, ", "))
	}
	for _, ix := range sc.retired {
		if !there[ix.id()] {
			continue
		}
		if err := s.indexDrop(ctx, ix); err != nil {
			return err
		}
		tell("dropped the index " + ix.id() + ", which is no longer used")
	}
	return nil
}

// indexesCreate has no timeout: a build takes as long as the data needs.
func (s *Store) indexesCreate(ctx context.Context, coll string, models ...mongo.IndexModel) error {
	opts := options.CreateIndexes()
	if s.replicaSet.Load() || s.router.Load() {
		// By default a build waits for all voting members, so one that is down
		// would hold it up for ever. A standalone refuses the option.
		opts.SetCommitQuorumMajority()
	}
	if _, err := s.db.Collection(coll).Indexes().CreateMany(ctx, models, opts); err != nil {
		return fmt.Errorf("create the indexes of %s: %w", coll, withAdvice(err))
	}
	return nil
}

// OutboxIndexesRestore implements cardoutbox.Store. Applications write to the outboxes, and their object mappers drop
// the indexes that they don't know.
func (s *Store) OutboxIndexesRestore(ctx context.Context) (created []string, err error) {
	wanted := slices.DeleteFunc(indexes(), func(ix index) bool { return !slices.Contains(outboxColls, ix.coll) })
	there, err := s.indexNames(ctx, schema{indexes: wanted})
	if err != nil {
		return nil, err
	}
	for _, ix := range wanted {
		if there[ix.id()] {
			continue
		}
		if failed := s.indexesCreate(ctx, ix.coll, ix.model()); failed != nil {
			err = errors.Join(err, failed)
		} else {
			created = append(created, ix.id())
		}
	}
	return created, err
}

func (s *Store) indexDrop(ctx context.Context, ix index) error {
	ctx, cancel := s.op(ctx)
	defer cancel()
	err := s.db.Collection(ix.coll).Indexes().DropOne(ctx, ix.name)
	if err != nil && !hasCode(err, codeIndexNotFound) { // another replica dropped it
		return fmt.Errorf("drop the index %s: %w", ix.id(), err)
	}
	return nil
}

// Error codes of a server.
const (
	codeBadValue              = 2
	codeUnauthorized          = 13
	codeAuthenticationFailed  = 18
	codeIndexNotFound         = 27
	codeCannotCreateIndex     = 67
	codeIndexOptionsConflict  = 85
	codeIndexKeySpecsConflict = 86
	codeCommandNotSupported   = 115
	codeFeatureNotSupported   = 303  // of Amazon DocumentDB
	codeAtlasError            = 8000 // of Atlas's shared tiers, for failed authentication and missing roles
)

func hasCode(err error, code int) bool {
	var se mongo.ServerError
	return errors.As(err, &se) && se.HasErrorCode(code)
}

// withAdvice adds the next step to an error of createIndexes.
func withAdvice(err error) error {
	switch {
	case hasCode(err, codeIndexOptionsConflict), hasCode(err, codeIndexKeySpecsConflict):
		return fmt.Errorf("%w; drop the conflicting index, and apply the schema again", err)
	case hasCode(err, codeUnauthorized), hasCode(err, codeCannotCreateIndex), hasCode(err, codeBadValue),
		hasCode(err, codeCommandNotSupported), hasCode(err, codeFeatureNotSupported):
		return fmt.Errorf("%w. %s", err, indexAdvice(err))
	}
	return err
}

// indexAdvice returns the next step after a server rejected an index.
func indexAdvice(err error) string {
	if hasCode(err, codeUnauthorized) {
		return "Grant the user the role readWrite."
	}
	return "triggerd needs MongoDB 6.0 or newer: Amazon DocumentDB and Azure Cosmos DB are not supported. " +
		"After an upgrade from MongoDB 5, run db.adminCommand({setFeatureCompatibilityVersion: '6.0'})."
}

// SchemaCheck returns the state of each index that this version uses. It only
// reads.
func (s *Store) SchemaCheck(ctx context.Context) ([]SchemaIndex, error) {
	sc, err := s.layout(ctx)
	if err != nil {
		return nil, fmt.Errorf("check schema: %w", err)
	}
	return s.schemaCheck(ctx, sc)
}

func (s *Store) schemaCheck(ctx context.Context, sc schema) ([]SchemaIndex, error) {
	there, err := s.indexNames(ctx, sc)
	if err != nil {
		return nil, fmt.Errorf("check schema: %w", err)
	}
	out := make([]SchemaIndex, len(sc.indexes))
	for i, ix := range sc.indexes {
		out[i] = SchemaIndex{Collection: ix.coll, Index: ix.name, Status: SchemaMissing}
		if !there[ix.id()] {
			continue
		}
		// A listed index may still be under construction. A query that names
		// it is refused until it is ready. The result is not decoded, because an outbox's ids have any type.
		_, err := findEach(ctx, s, ix.coll, bson.D{}, rawOf, options.Find().SetHint(ix.name).SetLimit(1).SetProjection(asc("_id")))
		switch {
		case hasCode(err, codeBadValue):
			out[i].Status = SchemaNotReady
		case err != nil:
			return nil, fmt.Errorf("check schema: %w", err)
		default:
			out[i].Status = SchemaReady
		}
	}
	return out, nil
}

// indexNames returns which indexes the server lists in the schema's
// collections, by index.id.
func (s *Store) indexNames(ctx context.Context, sc schema) (map[string]bool, error) {
	var colls []string
	for _, ix := range slices.Concat(sc.indexes, sc.retired) {
		if !slices.Contains(colls, ix.coll) {
			colls = append(colls, ix.coll)
		}
	}
	lists := make([][]mongo.IndexSpecification, len(colls))
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(4)
	for i, coll := range colls {
		g.Go(func() error {
			ctx, cancel := s.op(ctx)
			defer cancel()
			list, err := s.db.Collection(coll).Indexes().ListSpecifications(ctx)
			if err != nil {
				return fmt.Errorf("list the indexes of %s: %w", coll, err)
			}
			lists[i] = list
			return nil
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	there := make(map[string]bool)
	for i, list := range lists {
		for _, found := range list {
			there[index{coll: colls[i], name: found.Name}.id()] = true
		}
	}
	return there, nil
}
