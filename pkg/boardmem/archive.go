package boardmem

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.etcd.io/bbolt"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A backup has documents as MongoDB stores them. There they also have an _id, and expire_at if they expire.
// A card also has its address and its comments, and a row has no id beside its _id.

const (
	commentsBucket = "comments"
	// loadBytes is how much Load writes in one transaction.
	loadBytes = 4 << 20
)

// isOutbox reports whether a bucket keeps the documents of one of MongoDB's outboxes as they are, for a later backup.
// Their _id has any type.
func isOutbox(bucket string) bool {
	return bucket == "event_outbox" || bucket == "card_outbox" || bucket == "board_outbox"
}

// idOf returns the _id of the document with a key in a bucket. keyOf is its inverse.
func idOf(bucket, k string) string {
	tenant, id, _ := strings.Cut(k, "/")
	switch bucket {
	case "tenant_heads":
		return tenant
	case "trigger_effects", "run_outputs": // the id of a row begins with its tenant
		return id
	}
	return k
}

func keyOf(bucket, id string) string {
	tenant, _, _ := strings.Cut(id, "/")
	switch bucket {
	case "tenant_heads":
		return id + "/"
	case "trigger_effects", "run_outputs":
		return tenant + "/" + id
	}
	return id
}

// Dump calls put for each document of each collection, for `triggerd backup`. They are from one snapshot:
// a temporary copy of the file, because an open transaction would block writes that make the file grow.
func (s *store) Dump(ctx context.Context, put func(collection string, doc []byte) error) (snapshot bool, err error) {
	if s.db == nil {
		return false, errors.New("a store in memory has no file to back up")
	}
	file, err := os.CreateTemp(filepath.Dir(s.db.Path()), ".triggerd-backup-")
	if err != nil {
		return false, err
	}
	_ = os.Remove(file.Name()) // now, so that a crash leaves nothing behind
	defer func() { _ = file.Close() }()
	err = s.db.View(func(tx *bbolt.Tx) error {
		_, err := tx.WriteTo(file)
		return err
	})
	if err != nil {
		return false, fmt.Errorf("copy %s: %w", s.db.Path(), err)
	}
	db, err := bbolt.Open(file.Name(), 0o600, &bbolt.Options{ReadOnly: true, OpenFile: func(string, int, os.FileMode) (*os.File, error) { return file, nil }})
	if err != nil {
		return false, err
	}
	defer func() { _ = db.Close() }()
	return true, db.View(func(tx *bbolt.Tx) error {
		return tx.ForEach(func(name []byte, bucket *bbolt.Bucket) error {
			collection := string(name)
			if collection == formatBucket || collection == commentsBucket {
				return nil
			}
			return bucket.ForEach(func(k, raw []byte) error {
				doc, err := s.archived(tx, collection, k, raw)
				if err = errors.Join(err, ctx.Err()); err != nil {
					return fmt.Errorf("back up %s %q: %w", collection, k, err)
				}
				return put(collection, doc)
			})
		})
	})
}

// archived returns a document of the file as MongoDB stores it.
func (s *store) archived(tx *bbolt.Tx, collection string, k, raw []byte) ([]byte, error) {
	if isOutbox(collection) && !bson.Raw(raw).Lookup("_id").IsZero() { // an older restore made _id the key
		return raw, nil
	}
	fields, err := fieldsOf(raw)
	if err != nil {
		return nil, err
	}
	fields = slices.Insert(fields, 0, bson.E{Key: "_id", Value: idOf(collection, string(k))})
	for _, t := range []expiring{s.audit, s.bulks, s.bulkRows, s.receipts, s.usage, s.instances, s.hookStates, s.tokens} {
		if at, err := t.expireAt(collection, raw); err != nil {
			return nil, err
		} else if !at.IsZero() {
			fields = append(fields, bson.E{Key: "expire_at", Value: at})
		}
	}
	switch collection {
	case "trigger_effects":
		fields = without(fields, "id")
	case "cards":
		var card tracker.Card
		if err := decode(raw, nil, &card); err != nil {
			return nil, err
		}
		if address := card.Address(); address != "" {
			fields = append(fields, bson.E{Key: "address", Value: address})
		}
		if bucket := tx.Bucket([]byte(commentsBucket)); bucket != nil && bucket.Get(k) != nil {
			fields = append(fields, bson.E{Key: "comments", Value: bson.Raw(bucket.Get(k)).Lookup("comments")})
		}
	}
	return bson.Marshal(fields)
}

// expiring is a table whose documents expire.
type expiring interface {
	// expireAt returns the zero time for a document of another collection.
	expireAt(collection string, raw []byte) (time.Time, error)
}

func (t *table[T]) expireAt(collection string, raw []byte) (time.Time, error) {
	if collection != t.name {
		return time.Time{}, nil
	}
	doc := new(T)
	err := decode(raw, nil, doc)
	return trigger.KeyOf(doc).ExpireAt, err
}

// fieldsOf returns the fields of a document without decoding them, except those that only MongoDB stores.
func fieldsOf(doc bson.Raw) (bson.D, error) {
	elements, err := doc.Elements()
	fields := make(bson.D, 0, len(elements))
	for _, e := range elements {
		fields = append(fields, bson.E{Key: e.Key(), Value: e.Value()})
	}
	return without(fields, "_id", "expire_at"), err
}

func without(fields bson.D, keys ...string) bson.D {
	return slices.DeleteFunc(fields, func(f bson.E) bool { return slices.Contains(keys, f.Key) })
}

// Load creates a file with documents that Dump of either store returned, for `triggerd restore`. It opens
// the store and calls finish. The file gets its name only after that has succeeded.
func Load(ctx context.Context, path string, documents func(put func(collection string, doc []byte) error) error, finish func(context.Context, trigger.Store) error) error {
	if err := checkAbsent(path); err != nil {
		return err
	}
	dir, prefix := filepath.Dir(path), "."+filepath.Base(path)+".restoring-"
	entries, _ := os.ReadDir(dir) // CreateTemp reports a missing directory
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), prefix) { // of an interrupted Load
			_ = os.Remove(filepath.Join(dir, e.Name()))
		}
	}
	file, err := os.CreateTemp(dir, prefix)
	if err != nil {
		return fmt.Errorf("create %s: %w", path, err)
	}
	defer func() { _ = os.Remove(file.Name()) }()
	if err := errors.Join(file.Close(), fill(file.Name(), documents)); err != nil {
		return err
	}
	s, err := Open(file.Name())
	if err != nil {
		return fmt.Errorf("the embedded store can't use the archive's data: %w", err)
	}
	if err := errors.Join(finish(ctx, s), s.Close(), checkAbsent(path)); err != nil {
		return err
	}
	if err := os.Rename(file.Name(), path); err != nil {
		return err
	}
	parent, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(parent.Sync(), parent.Close())
}

func checkAbsent(path string) error {
	if info, err := os.Stat(path); err == nil && (info.Size() > 0 || !info.Mode().IsRegular()) {
		return fmt.Errorf("%s exists and is not empty. Nothing was changed. Move it away, or choose another file with --data", path)
	}
	return nil
}

// fill writes the documents to a new file.
func fill(path string, documents func(put func(string, []byte) error) error) error {
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{NoSync: true})
	if err != nil {
		return err
	}
	defer func() { _ = db.Close() }()
	tx, err := db.Begin(true)
	if err != nil {
		return err
	}
	defer func() {
		if tx != nil {
			_ = tx.Rollback()
		}
	}()
	size := 0
	err = documents(func(collection string, doc []byte) (err error) {
		if err := putArchived(tx, collection, doc); err != nil {
			return fmt.Errorf("restore %s %s: %w", collection, bson.Raw(doc).Lookup("_id"), err)
		}
		if size += len(doc); size < loadBytes {
			return nil
		}
		size = 0
		if err = tx.Commit(); err == nil {
			tx, err = db.Begin(true)
		}
		return err
	})
	if err != nil {
		return err
	}
	return errors.Join(tx.Commit(), db.Sync())
}

// putArchived stores a document that has the form of MongoDB.
func putArchived(tx *bbolt.Tx, collection string, doc bson.Raw) error {
	if isOutbox(collection) {
		return putDocument(tx, collection, fmt.Sprintf("%x", sha256.Sum256(doc)), slices.Clone(doc))
	}
	id, ok := doc.Lookup("_id").StringValueOK()
	if !ok {
		return errors.New("triggerd did not write this document, and only MongoDB can store it")
	}
	fields, err := fieldsOf(doc)
	if err != nil {
		return err
	}
	switch collection {
	case "trigger_effects":
		fields = append(without(fields, "id"), bson.E{Key: "id", Value: id})
	case "cards":
		if comments := doc.Lookup("comments"); !comments.IsZero() {
			if err := putFields(tx, commentsBucket, id, bson.D{{Key: "comments", Value: comments}}); err != nil {
				return err
			}
		}
		fields = without(fields, "address", "comments")
	}
	return putFields(tx, collection, keyOf(collection, id), fields)
}

func putFields(tx *bbolt.Tx, name, k string, fields bson.D) error {
	raw, err := bson.Marshal(fields)
	if err != nil {
		return err
	}
	return putDocument(tx, name, k, raw)
}

func putDocument(tx *bbolt.Tx, name, k string, raw []byte) error {
	bucket, err := tx.CreateBucketIfNotExists([]byte(name))
	if err != nil {
		return err
	}
	return bucket.Put([]byte(k), raw)
}
