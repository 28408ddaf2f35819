package boardmongo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/event"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
	"go.mongodb.org/mongo-driver/v2/mongo/writeconcern"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/store/bsondoc"
	"github.com/triggerd/triggerd/internal/store/shards"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Params says which database to use and how.
type Params struct {
	URI string
	// Client, if set, is used in place of a URI. The store applies its own concerns and encoding to its
	// commands, never joins the caller's transactions, and leaves the client open.
	Client *mongo.Client
	// Database defaults to the URI's database. It defaults to "triggerd" if the URI names none, or
	// admin, or if "triggerd" has an installation from version 0.5.0 or earlier and the URI's database has none.
	Database string
	Timeout  time.Duration // of one operation; trigger.StoreTimeoutDefault if 0
	// Monitor, if set, receives the events of every command.
	Monitor *event.CommandMonitor
	// Quiet is for callers that report Store.Warnings themselves. Otherwise Connect logs them with log/slog.
	Quiet bool

	// command is the command whose unfinished database may be opened (formatMarker.Unfinished).
	command string
}

// Store implements trigger.Store on one database. Safe for concurrent use.
type Store struct {
	client  *mongo.Client
	db      *mongo.Database
	hosts   string
	timeout time.Duration
	clock   clock
	epoch   primaryWatch
	// borrowed is set if the client is the caller's. It has none of the store's monitors.
	borrowed bool
	// plaintext is set if the URI does not enable TLS, and tls if it names TLS files.
	plaintext bool
	tls       *tlsDialer
	// warnings are set by Connect alone.
	warnings []Problem
	// replicaSet is set if the server belongs to a replica set.
	replicaSet atomic.Bool
	observer   atomic.Pointer[func(name string, took time.Duration, ok bool)]
	// router is set if the server is a mongos, hasBulkWrite if it has that command (MongoDB 8.0).
	router, hasBulkWrite atomic.Bool
	// seen is advanced only behind a router, and with a borrowed client.
	seen operationTime
	// tenantSlots is set once a query has found the slots' index of the sharded layout.
	tenantSlots atomic.Bool

	reads, tokenReads batch.Group[[]query, [][]bson.Raw]
	writes            batch.Group[write, bool]
	outboxCalls       outboxCalls
	cardRows          batch.Group[trigger.EffectQuery, []bson.Raw]
	headChecks        batch.Group[*trigger.Head, bool]
	lines             lineReads
	chainsInFlight    atomic.Int32
	seqs              seqGuesses
	refs              refsCache

	tables
}

var _ trigger.Store = (*Store)(nil)

// Connect opens a store and waits until the database answers, at most for the timeout of
// one operation. It rejects a database of an unsupported format, and writes nothing. Its errors
// never contain credentials.
func Connect(ctx context.Context, p Params) (*Store, error) {
	s := &Store{timeout: cmp.Or(p.Timeout, trigger.StoreTimeoutDefault), clock: clock{machine: time.Now}}
	s.tables = tables{s}
	s.pace()
	connect := s.dial
	if p.Client != nil {
		connect = s.borrow
	}
	err := connect(ctx, p)
	if err == nil {
		err = s.openDatabase(ctx, p)
	}
	if err != nil {
		cctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		_ = s.Close(cctx)
		return nil, err
	}
	if !p.Quiet {
		for _, w := range s.warnings {
			slog.WarnContext(ctx, "triggerd: "+w.What+" "+w.Do)
		}
	}
	return s, nil
}

// Warnings returns what Connect noticed about the database that an operator should know.
func (s *Store) Warnings() []Problem { return s.warnings }

// heartbeatFor returns how often the driver checks the servers: twice within an operation's timeout.
// An operation that waits for a server can miss the news of it, and then waits for the next check: the
// driver's Topology.Subscribe reads the topology before it subscribes (v2.10 and v2.11).
func heartbeatFor(timeout time.Duration) time.Duration {
	const driverMin, driverDefault = 500 * time.Millisecond, 10 * time.Second
	return min(max(timeout/2, driverMin), driverDefault)
}

// durable returns the write concern: a majority has the write in its journal. The journal
// has to be requested for a standalone server, which could otherwise lose the last 100 ms
// in a crash.
func durable() *writeconcern.WriteConcern {
	wc, journal := writeconcern.Majority(), true
	wc.Journal = &journal
	return wc
}

// Database returns the database, for tests and tools that need more than the ports.
func (s *Store) Database() *mongo.Database { return s.db }

// Hosts returns the hosts of the URI.
func (s *Store) Hosts() string { return s.hosts }

// op returns a context with the timeout of one operation.
func (s *Store) op(ctx context.Context) (context.Context, context.CancelFunc) {
	if s.borrowed {
		return s.borrowedOp(ctx)
	}
	return context.WithTimeout(ctx, s.timeout)
}

// doc is a value as it is stored. Its key is docKey.
type doc[T any] struct {
	Key string `bson:"_id"`
	V   T      `bson:",inline"`
}

func docKey(tenantID, id string) string { return tenantID + "/" + id }

// isSharded reports whether a command for the collection must name its tenants to reach only their shards.
func (s *Store) isSharded(coll string) bool {
	return s.router.Load() && slices.Contains(shardedColls, coll)
}

// byID returns the filter for a tenant's documents whose _id matches id, which is a key or a condition.
// It names the tenant only behind a router, because a server plans no query that has the key alone.
func (s *Store) byID(coll, tenantID string, id any) bson.D {
	filter := bson.D{{Key: "_id", Value: id}}
	if s.isSharded(coll) {
		filter = append(filter, bson.E{Key: "tenant_id", Value: tenantID})
	}
	return filter
}

// byKeys returns the filter for some documents, which may belong to several tenants. Behind a router it names those.
func (s *Store) byKeys(coll string, keys []string) bson.D {
	filter := bson.D{{Key: "_id", Value: oneOf(keys)}}
	if !s.isSharded(coll) {
		return filter
	}
	tenantIDs := make([]string, len(keys))
	for i, key := range keys {
		tenantIDs[i], _, _ = strings.Cut(key, "/")
	}
	return append(filter, bson.E{Key: "tenant_id", Value: oneOf(sortedSet(tenantIDs))})
}

// findOne returns the document that the filter names, or tracker.ErrNotFound.
func findOne[T any](ctx context.Context, s *Store, coll string, filter bson.D, opts ...options.Lister[options.FindOptions]) (*T, error) {
	docs, err := findEach(ctx, s, coll, filter, rawOf, append(opts, options.Find().SetLimit(1))...)
	return decodeOne[T](coll, docs, err)
}

// findBatch is the number of documents in one answer. By default the first answer has only
// 101, and the others need another round trip.
const findBatch = 10_000

// findAll returns all documents that match the filter. Their number must be limited.
func findAll[T any](ctx context.Context, s *Store, coll string, filter bson.D, opts ...options.Lister[options.FindOptions]) ([]T, error) {
	return findEach(ctx, s, coll, filter, decodeDoc[T], opts...)
}

func decodeDoc[T any](cur *mongo.Cursor) (T, error) {
	var d doc[T]
	err := bsondoc.Unmarshal(cur.Current, &d) // the cursor of findAvailable lacks the client's options
	return d.V, err
}

// findEach is findAll with a function that decodes the cursor's current document.
func findEach[T any](ctx context.Context, s *Store, coll string, filter bson.D, decode func(*mongo.Cursor) (T, error), opts ...options.Lister[options.FindOptions]) ([]T, error) {
	opts = append([]options.Lister[options.FindOptions]{options.Find().SetBatchSize(findBatch)}, opts...)
	return readEach(ctx, s, coll, decode, func(ctx context.Context, c *mongo.Collection) (*mongo.Cursor, error) {
		if omission := shards.OmissionOf(ctx); omission != nil && s.isSharded(coll) {
			return s.findAvailable(ctx, c, filter, opts, omission)
		}
		return c.Find(ctx, filter, opts...)
	})
}

// aggregate returns the results of a pipeline, which uses the named index.
func aggregate[T any](ctx context.Context, s *Store, coll, index string, stages mongo.Pipeline) ([]T, error) {
	return decodeAll[T](readEach(ctx, s, coll, rawOf, func(ctx context.Context, c *mongo.Collection) (*mongo.Cursor, error) {
		return c.Aggregate(ctx, stages, options.Aggregate().SetBatchSize(findBatch).SetHint(index))
	}))
}

// readEach sends a read of a collection, and decodes the documents of its cursor until decode returns errEnough.
func readEach[T any](ctx context.Context, s *Store, coll string, decode func(*mongo.Cursor) (T, error), send func(context.Context, *mongo.Collection) (*mongo.Cursor, error)) ([]T, error) {
	ctx, cancel, err := s.readOp(ctx)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", coll, err)
	}
	defer cancel()
	cur, err := send(ctx, s.db.Collection(coll))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", coll, err)
	}
	defer func() { _ = cur.Close(context.WithoutCancel(ctx)) }()
	out := make([]T, 0, cur.RemainingBatchLength())
	for cur.Next(ctx) {
		v, err := decode(cur)
		if errors.Is(err, errEnough) {
			return out, nil
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", coll, err)
		}
		out = append(out, v)
	}
	if err := cur.Err(); err != nil {
		return nil, fmt.Errorf("%s: %w", coll, err)
	}
	return out, nil
}

// findKeys returns the _id of the documents that match the filter, even of damaged ones.
func (s *Store) findKeys(ctx context.Context, coll string, filter bson.D, opts *options.FindOptionsBuilder) ([]string, error) {
	return findEach(ctx, s, coll, filter, func(cur *mongo.Cursor) (string, error) {
		var d doc[struct{}]
		err := cur.Decode(&d)
		return d.Key, err
	}, opts.SetProjection(asc("_id")))
}

// deleteMany deletes the documents that match the filter.
func (s *Store) deleteMany(ctx context.Context, coll string, filter bson.D) error {
	ctx, cancel := s.op(ctx)
	defer cancel()
	_, err := s.db.Collection(coll).DeleteMany(ctx, filter)
	return err
}

// bulkWrite sends the writes in one command. A write that fails does not stop the others.
func (s *Store) bulkWrite(ctx context.Context, coll string, models []mongo.WriteModel) (*mongo.BulkWriteResult, error) {
	ctx, cancel := s.op(ctx)
	defer cancel()
	return s.db.Collection(coll).BulkWrite(ctx, models, options.BulkWrite().SetOrdered(false))
}

// updateOne updates a document by its key, and reports whether it matched the filter.
func (s *Store) updateOne(ctx context.Context, coll string, filter, update any) (bool, error) {
	res, err := s.bulkWrite(ctx, coll, []mongo.WriteModel{mongo.NewUpdateOneModel().SetFilter(filter).SetUpdate(update).SetHint(indexID)})
	if err != nil {
		return false, fmt.Errorf("%s: %w", coll, err)
	}
	return res.MatchedCount > 0, nil
}
