package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/store/bsondoc"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A batch of writes is sent when it reaches one of these limits.
const (
	batchDocuments = 500
	batchBytes     = 8 << 20
)

// progressEvery is the number of documents between two progress lines.
const progressEvery = 100_000

var byKey = bson.D{{Key: "_id", Value: 1}}

// ofTenant matches the documents whose _id begins with the tenant. '0' follows '/' in ASCII.
func ofTenant(tenantID string) bson.M {
	return bson.M{"_id": bson.M{"$gt": tenantID + "/", "$lt": tenantID + "0"}}
}

func keyOf(raw bson.Raw) string {
	key, _ := raw.Lookup("_id").StringValueOK()
	return key
}

// findOne decodes the first matching document into v, and reports whether there is one.
func findOne(ctx context.Context, m *migration, coll string, filter bson.M, sort bson.D, v any) (bool, error) {
	opts := options.FindOne()
	if sort != nil {
		opts.SetSort(sort)
	}
	err := m.db.Collection(coll).FindOne(ctx, filter, opts).Decode(v)
	if errors.Is(err, mongo.ErrNoDocuments) {
		return false, nil
	}
	return err == nil, err
}

// stream calls f for each matching document, with one batch in memory. It skips documents that
// cannot be decoded, and passes those to damaged, which may be nil.
func stream[T any](ctx context.Context, coll *mongo.Collection, filter bson.M, sort bson.D, f func(bson.Raw, *T) error, damaged func(key string, err error)) error {
	cursor, err := coll.Find(ctx, filter, options.Find().SetSort(sort).SetBatchSize(batchDocuments))
	if err != nil {
		return err
	}
	defer func() { _ = cursor.Close(context.WithoutCancel(ctx)) }()
	for cursor.Next(ctx) {
		var v T
		if err := bsondoc.Unmarshal(cursor.Current, &v); err != nil {
			if damaged != nil {
				damaged(keyOf(cursor.Current), err)
			}
			continue
		}
		if err := f(slices.Clone(cursor.Current), &v); err != nil {
			return err
		}
	}
	return cursor.Err()
}

// each calls f for each matching document and its tenant, in the order of their keys.
func each[T any](ctx context.Context, m *migration, coll string, filter bson.M, f func(*tenant, bson.Raw, *T) error) error {
	return stream(ctx, m.db.Collection(coll), filter, byKey, func(raw bson.Raw, v *T) error {
		tenantID, _ := raw.Lookup("tenant_id").StringValueOK()
		t, err := m.tenant(ctx, tenantID)
		if err != nil {
			return err
		}
		if err := f(t, raw, v); err != nil {
			return err
		}
		return m.writer.flushIfFull(ctx)
	}, func(key string, err error) {
		m.warnf("%s %s is damaged, and stays as it is: %v", coll, key, err)
	})
}

// stored is a document of a trigger.Table.
type stored[T any] struct {
	Key      string    `bson:"_id"`
	ExpireAt time.Time `bson:"expire_at,omitempty"`
	V        T         `bson:",inline"`
}

func asStored[T any](v *T) stored[T] {
	k := trigger.KeyOf(v)
	return stored[T]{Key: k.TenantID + "/" + trigger.PlaceOf[T](k.ID), ExpireAt: k.ExpireAt, V: *v}
}

// writer batches the writes of a step. Those to the step's own collection are sent last and in
// order, so a document only looks converted when all that derives from it is written.
type writer struct {
	db *mongo.Database
	Params
	step        string
	queued      map[string][]mongo.WriteModel
	deletions   []mongo.WriteModel // of moved documents, sent after their copies
	count, size int                // of what is queued
	converted   map[string]int     // by collection
}

func newWriter(db *mongo.Database, p Params) *writer {
	return &writer{db: db, Params: p, queued: map[string][]mongo.WriteModel{}, converted: map[string]int{}}
}

func (w *writer) begin(coll string) { w.step = coll }

func (w *writer) end(ctx context.Context) error {
	if err := w.flush(ctx); err != nil {
		return err
	}
	w.Progress(fmt.Sprintf("%s: %d", w.step, w.converted[w.step]))
	return nil
}

func (w *writer) queue(coll string, model mongo.WriteModel, size int) {
	w.queued[coll] = append(w.queued[coll], model)
	w.count++
	w.size += size
}

// counted counts a converted document.
func (w *writer) counted(coll string) {
	w.converted[coll]++
	if n := w.converted[coll]; n%progressEvery == 0 {
		w.Progress(fmt.Sprintf("%s: %d so far", coll, n))
	}
}

// replace replaces a document, on condition that it is still as it was read. So a second migration
// that lags behind cannot undo what a server has written since the first one finished.
func (w *writer) replace(coll string, old bson.Raw, doc any) {
	unchanged := bson.M{"_id": keyOf(old), "$expr": bson.M{"$eq": bson.A{"$$ROOT", bson.M{"$literal": old}}}}
	w.queue(coll, mongo.NewReplaceOneModel().SetFilter(unchanged).SetReplacement(doc), 2*len(old))
	w.counted(coll)
}

// replaceIfChanged replaces a document if doc, which was decoded from it, has changed since.
func replaceIfChanged[T any](w *writer, coll string, old bson.Raw, doc *T) error {
	var was T
	if err := bsondoc.Unmarshal(old, &was); err != nil {
		return err
	}
	if !reflect.DeepEqual(&was, doc) {
		w.replace(coll, old, doc)
	}
	return nil
}

// insert inserts a document, unless its key is taken.
func (w *writer) insert(coll, key string, doc any, size int) {
	w.queue(coll, mongo.NewUpdateOneModel().SetFilter(bson.M{"_id": key}).SetUpdate(bson.M{"$setOnInsert": doc}).SetUpsert(true), size)
}

// move stores a document of the step's collection under another key: first the copy, then the deletion.
func (w *writer) move(old bson.Raw, key string, doc any) {
	if key == keyOf(old) {
		w.replace(w.step, old, doc)
		return
	}
	w.insert(w.step, key, doc, len(old))
	w.deletions = append(w.deletions, mongo.NewDeleteOneModel().SetFilter(bson.M{"_id": keyOf(old)}))
	w.counted(w.step)
}

// save stores v in place of a document of the step's collection.
func save[T any](w *writer, old bson.Raw, v *T) {
	doc := asStored(v)
	w.move(old, doc.Key, doc)
}

// add stores v in another collection than the step's.
func add[T any](w *writer, coll string, v *T, size int) {
	doc := asStored(v)
	w.insert(coll, doc.Key, doc, size)
}

func (w *writer) flushIfFull(ctx context.Context) error {
	if w.count < cmp.Or(w.batch, batchDocuments) && w.size < batchBytes {
		return nil
	}
	return w.flush(ctx)
}

func (w *writer) flush(ctx context.Context) error {
	others := slices.DeleteFunc(slices.Sorted(maps.Keys(w.queued)), func(coll string) bool { return coll == w.step })
	w.queued[w.step] = append(w.queued[w.step], w.deletions...)
	w.deletions = nil
	for _, coll := range append(others, w.step) {
		if err := w.send(ctx, coll, w.queued[coll]); err != nil {
			return fmt.Errorf("write to %s: %w", coll, err)
		}
	}
	clear(w.queued)
	w.count = 0
	w.size = 0
	return nil
}

func (w *writer) send(ctx context.Context, coll string, models []mongo.WriteModel) error {
	if w.DryRun || len(models) == 0 {
		return nil
	}
	res, err := w.db.Collection(coll).BulkWrite(ctx, models)
	if err == nil && res.MatchedCount+res.UpsertedCount+res.DeletedCount < int64(len(models)) {
		return errors.New("another process has changed a document meanwhile")
	}
	return err
}
