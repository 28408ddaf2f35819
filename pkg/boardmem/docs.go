package boardmem

import (
	"container/list"
	"fmt"
	"iter"
	"math"
	"strings"

	"go.etcd.io/bbolt"

	"github.com/triggerd/triggerd/internal/base/clone"
)

// key finds a document. The tenant is empty for what belongs to the installation.
type key struct{ tenant, id string }

// String returns the key in the file.
func (k key) String() string { return k.tenant + "/" + k.id }

func (k key) compare(other key) int {
	if c := strings.Compare(k.tenant, other.tenant); c != 0 {
		return c
	}
	return strings.Compare(k.id, other.id)
}

// record is a document in memory.
type record[T any] struct {
	doc *T // is replaced, never changed
	// batch has the latest change of the document, until that is in the file.
	batch *batch
	// cached is its place in the cache, if it may leave memory.
	cached *list.Element
}

// docs is a collection of documents. The store's lock guards it.
type docs[T any] struct {
	s    *store
	name string // of the bucket in the file; empty if the file does not have them
	// indexed is set if documents are read from the file on demand. It has the fields that the
	// indexes use: only these are decoded when the file is opened.
	indexed fieldSet
	// byKey has all documents, under the empty term.
	byKey   *index[T]
	indexes []*index[T]
	// records has the documents that are in memory.
	records map[key]*record[T]
	// latest is the latest batch that has changed the collection.
	latest *batch
}

func newDocs[T any](s *store, name string) *docs[T] {
	d := &docs[T]{s: s, name: name, records: make(map[key]*record[T])}
	d.byKey = &index[T]{docs: d}
	if name != "" {
		s.stored = append(s.stored, d)
	}
	return d
}

// onDemand lets documents leave memory once they are in the file.
func (d *docs[T]) onDemand(indexedFields ...string) *docs[T] {
	d.indexed = newFieldSet(indexedFields...)
	return d
}

// index adds an index to the empty collection.
func (d *docs[T]) index(terms func(*T) []string) *index[T] {
	ix := &index[T]{docs: d, terms: terms}
	d.indexes = append(d.indexes, ix)
	return ix
}

// has reports whether a document exists.
func (d *docs[T]) has(k key) bool {
	d.s.visited++
	if r := d.records[k]; r != nil {
		d.s.depend(r.batch)
		return true
	}
	if d.indexed != nil && d.byKey.entries.has(entry("", k)) {
		return true
	}
	d.s.depend(d.latest) // it may have been deleted just now
	return false
}

// get returns a document, which must not be changed, or nil.
func (d *docs[T]) get(k key) *T {
	if d.has(k) {
		return d.read(k)
	}
	return nil
}

// all returns the documents of a tenant, by id.
func (d *docs[T]) all(tenantID string) iter.Seq[*T] { return d.byKey.scan(ofTenant(tenantID), false) }

// put stores a copy of doc, and returns it.
func (d *docs[T]) put(k key, doc T) *T {
	stored := new(clone.Of(doc))
	d.reindex(k, d.get(k), stored)
	d.evict(k)
	r := &record[T]{doc: stored}
	d.records[k] = r
	d.enqueue(k, r)
	return stored
}

// reindex replaces the entries of a document in all indexes. was is nil if it is new, is if it was deleted.
func (d *docs[T]) reindex(k key, was, is *T) {
	switch {
	case was == nil:
		d.byKey.entries.add(entry("", k))
	case is == nil:
		d.byKey.entries.remove(entry("", k))
	}
	for _, ix := range d.indexes {
		ix.update(k, was, is)
	}
}

func (d *docs[T]) delete(k key) {
	if !d.has(k) {
		return
	}
	d.reindex(k, d.readFields(k, d.indexed), nil)
	d.evict(k)
	d.enqueue(k, &record[T]{})
}

// deleteFirst deletes up to limit documents of a span, and returns how many.
func (ix *index[T]) deleteFirst(s span, limit int) int {
	found := take(ix.keys(s, false), limit)
	for _, k := range found {
		ix.docs.delete(k)
	}
	return len(found)
}

// purge deletes up to limit documents of a tenant, and returns how many.
func (d *docs[T]) purge(tenantID string, limit int) int {
	return d.byKey.deleteFirst(ofTenant(tenantID), limit)
}

// load checks and indexes the documents in the file. With whole, all of them stay in memory.
func (d *docs[T]) load(tx *bbolt.Tx, whole bool) error {
	bucket := tx.Bucket([]byte(d.name))
	if bucket == nil {
		return nil
	}
	whole = whole || d.indexed == nil
	checked := shapes{seen: make(map[uint64]bool)}
	return bucket.ForEach(func(k, raw []byte) error {
		d.s.touch(tx)
		known, err := checked.add(raw)
		doc := new(T)
		if err == nil {
			fields := d.indexed
			if whole || !known {
				fields = nil
			}
			err = decode(raw, fields, doc)
		}
		if err != nil {
			return fmt.Errorf("%s %q: %w (%w)", d.name, k, ErrDamaged, err)
		}
		tenant, id, _ := strings.Cut(string(k), "/")
		d.reindex(key{tenant, id}, nil, doc)
		if whole {
			d.records[key{tenant, id}] = &record[T]{doc: doc}
		}
		return nil
	})
}

// unlimited is the limit of a query that has none.
const unlimited = math.MaxInt

// copies returns copies of documents, for a caller.
func copies[T any](stored []*T) (out []T) {
	for _, doc := range stored {
		out = append(out, clone.Of(*doc))
	}
	return out
}
