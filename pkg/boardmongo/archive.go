package boardmongo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/google/uuid"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/store/storeformat"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// dumpPage and loadBytes limit what one command reads and writes.
	dumpPage  = 1000
	loadBytes = 4 << 20

	commandRestore = "restore"
)

// dumpedLast is the order in which Dump reads collections, after the heads and all that are not listed.
// Work passes from one to the next by a write to the later collection followed by a write to the
// earlier one, so none is missed on its way (docs/reference/restores.md#the-archive-format).
var dumpedLast = []string{collEffects, collCards, collBoardOutbox, collBoardLists, collBoards, collBots, collHooks, collProjections, collSubscriptions, collEvents, collTenants}

// outboxColls are written by applications, which keep running during triggerd's maintenance.
var outboxColls = []string{collOutbox, collCardOutbox, collBoardOutbox}

// Dump calls put for each document of each collection, for `triggerd backup`. It reports whether they
// are from one snapshot. A replica set keeps a snapshot for five minutes by default; after that, and on
// other deployments, Dump reads the current documents.
func (s *Store) Dump(ctx context.Context, put func(collection string, doc []byte) error) (snapshot bool, err error) {
	names, err := s.collections(ctx)
	if err != nil {
		return false, err
	}
	if len(names) == 0 {
		return false, fmt.Errorf("MongoDB at %s has no database %q: check --database", s.hosts, s.db.Name())
	}
	names = slices.DeleteFunc(names, func(name string) bool { return name == collHeads || slices.Contains(dumpedLast, name) })
	d := dump{Store: s}
	// Not behind mongos, whose snapshot may be older than writes that another mongos has acknowledged.
	if err := d.startSession(ctx, s.replicaSet.Load()); err != nil {
		return false, err
	}
	defer func() { d.session.EndSession(ctx) }()
	put = d.withLists(ctx, put)
	for _, coll := range slices.Concat([]string{collHeads}, names, dumpedLast) {
		if err := d.collection(ctx, coll, put); err != nil {
			return false, fmt.Errorf("back up %s: %w", coll, err)
		}
	}
	return d.snapshot, nil
}

// collections returns the names of the database's collections, in order.
func (s *Store) collections(ctx context.Context) ([]string, error) {
	ctx, cancel := s.op(ctx)
	defer cancel()
	names, err := s.db.ListCollectionNames(ctx, bson.D{{Key: "type", Value: "collection"}})
	if err != nil {
		return nil, fmt.Errorf("list the collections of %s: %w", s.db.Name(), err)
	}
	slices.Sort(names)
	return slices.DeleteFunc(names, func(name string) bool { return strings.HasPrefix(name, "system.") }), nil
}

// dump is one call of Dump.
type dump struct {
	*Store
	session  *mongo.Session
	snapshot bool
}

// startSession starts a session in which no read sees an older state than the one before, even after a failover.
func (d *dump) startSession(ctx context.Context, snapshot bool) error {
	session, err := d.client.StartSession(options.Session().SetSnapshot(snapshot).SetCausalConsistency(!snapshot))
	if err != nil {
		return err
	}
	if d.session != nil {
		if at := d.session.OperationTime(); at != nil {
			err = session.AdvanceOperationTime(at)
		}
		d.session.EndSession(ctx)
	}
	d.session = session
	d.snapshot = snapshot
	return err
}

// collection reads pages, not one cursor, which a slow consumer or a failover would end.
func (d *dump) collection(ctx context.Context, coll string, put func(string, []byte) error) error {
	order, beyond := 1, "$gt"
	if coll == collEvents { // the janitor deletes the oldest first, which would leave a gap behind an ascending read
		order, beyond = -1, "$lt"
	}
	for filter := (bson.D{}); ; {
		docs, err := d.page(ctx, coll, filter, order)
		if err != nil && d.snapshot && ctx.Err() == nil {
			if err = d.startSession(ctx, false); err == nil {
				continue
			}
		}
		if err != nil || len(docs) == 0 {
			return err
		}
		for _, doc := range docs {
			if err := put(coll, doc); err != nil {
				return err
			}
		}
		// Unlike a plain comparison, $expr also matches ids of other types.
		last := bson.D{{Key: "$literal", Value: docs[len(docs)-1].Lookup("_id")}}
		filter = bson.D{{Key: "$expr", Value: bson.D{{Key: beyond, Value: bson.A{"$_id", last}}}}}
	}
}

// page returns the documents of one response, which has at most 16 MiB.
func (d *dump) page(ctx context.Context, coll string, filter bson.D, order int) (docs []bson.Raw, err error) {
	ctx, cancel := d.op(mongo.NewSessionContext(ctx, d.session))
	defer cancel()
	opts := options.Find().SetSort(bson.D{{Key: "_id", Value: order}}).SetBatchSize(dumpPage).SetLimit(-dumpPage) // negative: one response
	cursor, err := d.db.Collection(coll).Find(ctx, filter, opts)
	if err != nil {
		return nil, err
	}
	err = cursor.All(ctx, &docs)
	return docs, err
}

// Load fills an empty database with documents that Dump of either store returned, for `triggerd restore`.
// It builds the indexes and calls finish. Until it has succeeded, Connect rejects the database, and
// another Load starts over. The outboxes may have documents: Load keeps them, and adds those that are missing.
func Load(ctx context.Context, p Params, documents func(put func(collection string, doc []byte) error) error, finish func(context.Context, trigger.Store) error) error {
	p.command = commandRestore
	s, err := Connect(ctx, p)
	if err != nil {
		return err
	}
	defer func() { _ = s.Close(context.WithoutCancel(ctx)) }()
	l := load{Store: s, owner: uuid.NewString()}
	if err := l.begin(ctx); err != nil {
		return err
	}
	err = documents(func(coll string, doc []byte) error { return l.put(ctx, coll, doc) })
	if err == nil {
		err = l.flush(ctx)
	}
	if err == nil {
		err = s.SchemaApply(ctx)
	}
	if err == nil {
		err = finish(ctx, s)
	}
	if err == nil {
		err = l.updateMarker(ctx, bson.D{{Key: "$unset", Value: asc("unfinished", "owner")}})
	}
	if err != nil {
		return fmt.Errorf("%w. The database %s is incomplete and won't be served: run the restore again", err, s.db.Name())
	}
	return nil
}

// load is one call of Load.
type load struct {
	*Store
	owner string
	coll  string // of the batch
	batch []bson.Raw
	bytes int
}

// begin marks the database as unfinished if it is empty, and empties it if an earlier Load left it unfinished.
// It ignores the outboxes.
func (l *load) begin(ctx context.Context) error {
	names, err := l.collections(ctx)
	if err != nil {
		return err
	}
	names = slices.DeleteFunc(names, func(name string) bool { return name == collSchema || slices.Contains(outboxColls, name) })
	marker := bson.D{{Key: "_id", Value: formatKey}}
	own := bson.D{{Key: "$set", Value: formatMarker{Key: formatKey, Format: storeformat.Current, Unfinished: commandRestore, Owner: l.owner}}}
	again, err := l.updateOne(ctx, collSchema, append(marker, bson.E{Key: "unfinished", Value: commandRestore}), own)
	if err != nil {
		return err
	}
	for _, coll := range names {
		if again { // without the timeout of an operation; dropping would lose the collection's sharding
			if _, err := l.db.Collection(coll).DeleteMany(ctx, bson.D{}); err != nil {
				return fmt.Errorf("delete what an earlier restore wrote to %s: %w", coll, err)
			}
		} else if found, err := l.contains(ctx, l.db, coll, bson.D{}); err != nil {
			return err
		} else if found {
			return fmt.Errorf("the database %s is not empty: the collection %s has documents. Nothing was changed. Choose another with --database, or drop its collections except the outboxes", l.db.Name(), coll)
		}
	}
	if err := l.markFormat(ctx); err != nil {
		return err
	}
	_, err = l.updateOne(ctx, collSchema, marker, own)
	return err
}

// updateMarker fails if another Load has started over.
func (l *load) updateMarker(ctx context.Context, update bson.D) error {
	own, err := l.updateOne(ctx, collSchema, bson.D{{Key: "_id", Value: formatKey}, {Key: "owner", Value: l.owner}}, update)
	if err == nil && !own {
		return errors.New("another restore into this database has started")
	}
	return err
}

func (l *load) put(ctx context.Context, coll string, doc []byte) error {
	if coll != l.coll || l.bytes >= loadBytes {
		if err := l.flush(ctx); err != nil {
			return err
		}
	}
	l.coll = coll
	l.batch = append(l.batch, slices.Clone(doc))
	l.bytes += len(doc)
	return nil
}

func (l *load) flush(ctx context.Context) error {
	if len(l.batch) == 0 {
		return nil
	}
	if err := l.updateMarker(ctx, bson.D{{Key: "$set", Value: bson.D{{Key: "owner", Value: l.owner}}}}); err != nil {
		return err
	}
	for docs := range slices.Chunk(l.batch, dumpPage) {
		if err := l.insert(ctx, docs); err != nil {
			return fmt.Errorf("restore %s: %w", l.coll, err)
		}
	}
	l.batch = nil
	l.bytes = 0
	return nil
}

// insert skips the documents of an outbox whose ids exist. The existing ones may have been corrected since the backup.
func (l *load) insert(ctx context.Context, docs []bson.Raw) error {
	ctx, cancel := l.op(ctx)
	defer cancel()
	isOutbox := slices.Contains(outboxColls, l.coll)
	_, err := l.db.Collection(l.coll).InsertMany(ctx, docs, options.InsertMany().SetOrdered(!isOutbox))
	if isOutbox && onlyDuplicates(err) {
		return nil
	}
	return err
}
