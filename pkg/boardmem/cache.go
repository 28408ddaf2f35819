package boardmem

import (
	"container/list"
	"errors"
	"fmt"
	"reflect"

	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
)

// cacheBytes is about how much memory the cached documents take.
const cacheBytes = 8 << 20

// cache lists the documents that were last read from the file or written to it, oldest first.
type cache struct {
	limit, size int
	queue       list.List // of *cached
}

type cached struct {
	docs interface{ evict(key) }
	key  key
	size int
}

// evict takes a document out of memory.
func (d *docs[T]) evict(k key) {
	if r := d.records[k]; r != nil && r.cached != nil {
		d.s.cache.size -= d.s.cache.queue.Remove(r.cached).(*cached).size
	}
	delete(d.records, k)
}

// cache adds a document of size bytes in the file to the cache, and evicts the oldest ones.
func (d *docs[T]) cache(k key, r *record[T], size int) {
	c := &d.s.cache
	size += int(reflect.TypeFor[T]().Size())
	r.cached = c.queue.PushBack(&cached{d, k, size})
	c.size += size
	for c.size > c.limit {
		oldest := c.queue.Front().Value.(*cached)
		oldest.docs.evict(oldest.key)
	}
}

// read returns a document that exists.
func (d *docs[T]) read(k key) *T { return d.readFields(k, nil) }

// readFields returns a document with at least some of its fields, or with all if fields is nil.
// Only whole documents are cached.
func (d *docs[T]) readFields(k key, fields fieldSet) *T {
	if r := d.records[k]; r != nil {
		return r.doc
	}
	doc, size := new(T), 0
	err := d.s.db.View(func(tx *bbolt.Tx) error {
		d.s.touch(tx)
		raw := tx.Bucket([]byte(d.name)).Get([]byte(k.String()))
		size = len(raw)
		return decode(raw, fields, doc)
	})
	if errors.Is(err, bolterrors.ErrDatabaseNotOpen) {
		d.s.mu.Unlock()
		select {} // Close was called
	}
	if err != nil {
		d.s.exit(fmt.Sprintf("read %s: %s %q: %v (%v). Exiting.", d.s.db.Path(), d.name, k, ErrDamaged, err))
	}
	if fields == nil {
		d.records[k] = &record[T]{doc: doc}
		d.cache(k, d.records[k], size)
	}
	return doc
}

// releaseEvery is the number of accesses to the file after which its mapped pages are released.
const releaseEvery = 1024

// touch counts an access to a document in the file. bbolt maps the file into memory, where each
// page that was ever read would count as resident, so the pages are released regularly.
func (s *store) touch(tx *bbolt.Tx) {
	if s.touched.Add(1)%releaseEvery == 0 {
		releasePages(tx)
	}
}
