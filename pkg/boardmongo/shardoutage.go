package boardmongo

import (
	"context"
	"fmt"
	"sync"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/store/shards"
)

// codeDuplicateField rejects a command that has a field twice.
const codeDuplicateField = 40413

// Routed implements shards.Cluster.
func (p internalPorts) Routed() bool { return p.router.Load() }

// ShardDown implements shards.Cluster. It asks each shard of each sharded collection for a key that no document has.
func (p internalPorts) ShardDown(ctx context.Context) bool {
	if !p.Routed() {
		return false
	}
	ctx, omission := shards.AllowPartial(ctx)
	var probes sync.WaitGroup
	for _, coll := range shardedColls {
		probes.Go(task.Guard(nil, func() { _, _ = findEach(ctx, p.Store, coll, bson.D{{Key: "_id", Value: ""}}, rawOf) }))
	}
	probes.Wait()
	return omission.Happened()
}

// findAvailable is Collection.Find without the shards that don't respond within half of the store's timeout.
// It returns one batch.
//
// By itself, a router waits for a missing shard for longer than the store does. Only maxTimeMS shortens that, and the
// driver's Find has no such option.
func (s *Store) findAvailable(ctx context.Context, c *mongo.Collection, filter bson.D, opts []options.Lister[options.FindOptions], omission *shards.Omission) (*mongo.Cursor, error) {
	command, err := s.partialFind(c.Name(), filter, opts)
	if err != nil {
		return nil, err
	}
	// With a deadline, the driver would add a second maxTimeMS.
	withoutDeadline, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(ctx, cancel)()
	var reply struct {
		Cursor struct {
			Batch   []bson.Raw `bson:"firstBatch"`
			Partial bool       `bson:"partialResultsReturned"`
		} `bson:"cursor"`
	}
	switch err := s.db.RunCommand(withoutDeadline, command).Decode(&reply); {
	case hasCode(err, codeDuplicateField): // the client has a timeout of its own
		return c.Find(ctx, filter, opts...)
	case err != nil && ctx.Err() != nil:
		return nil, ctx.Err()
	case err != nil:
		return nil, err
	}
	if reply.Cursor.Partial {
		omission.Record()
	}
	docs := make([]any, len(reply.Cursor.Batch))
	for i, raw := range reply.Cursor.Batch {
		docs[i] = raw
	}
	return mongo.NewCursorFromDocuments(docs, nil, nil)
}

func (s *Store) partialFind(coll string, filter bson.D, opts []options.Lister[options.FindOptions]) (bson.D, error) {
	var o options.FindOptions
	for _, list := range opts {
		for _, set := range list.List() {
			if err := set(&o); err != nil {
				return nil, fmt.Errorf("set the options of a search: %w", err)
			}
		}
	}
	concern := bson.D{{Key: "level", Value: "majority"}}
	if after := s.seen.latest.Load(); after != nil { // as in readOp
		concern = append(concern, bson.E{Key: "afterClusterTime", Value: *after})
	}
	command := bson.D{
		{Key: "find", Value: coll},
		{Key: "filter", Value: filter},
		{Key: "batchSize", Value: findBatch},
		{Key: "singleBatch", Value: true},
		{Key: "readConcern", Value: concern},
		{Key: "allowPartialResults", Value: true},
		{Key: "maxTimeMS", Value: max(1, (s.timeout / 2).Milliseconds())},
	}
	for _, field := range []bson.E{{Key: "sort", Value: o.Sort}, {Key: "projection", Value: o.Projection}, {Key: "hint", Value: o.Hint}, {Key: "min", Value: o.Min}} {
		if field.Value != nil {
			command = append(command, field)
		}
	}
	if o.Limit != nil && *o.Limit > 0 {
		command = append(command, bson.E{Key: "limit", Value: *o.Limit})
	}
	return command, nil
}
