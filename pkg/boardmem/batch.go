package boardmem

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"sync"
	"time"

	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	group "github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/store/bsondoc"
)

// pace delays batches under load. Much of a transaction's cost does not depend on its size.
var pace = group.Pace{PerCall: 0.1, Max: 10 * time.Millisecond, Enough: group.MaxCalls}

// batch has the changes that one transaction writes to the file.
//
// A call changes the memory first and records each changed document in the latest batch. It
// returns when the file has all that it changed or read, so nothing is ever shown that a crash
// could take back. While one batch is written, other calls fill the next one, and share its sync.
// Batches are written in order.
type batch struct {
	number  int64
	changes map[fileKey]*change
	calls   int  // that wait for it
	closed  bool // later changes go to the next batch
	write   sync.Once
}

type fileKey struct {
	bucket string
	key    key
}

// change is the latest version of a document in a batch.
type change struct {
	doc  any // nil if it was deleted
	size int // in the file
	// written is called under the store's lock when the file has the change.
	written func()
}

// lock begins a call. The returned function ends it, when the file has all that the call
// changed or read.
func (s *store) lock() (unlock func()) {
	s.mu.Lock()
	s.needed = nil
	return func() {
		b := s.needed
		if b != nil {
			b.calls++
		}
		s.mu.Unlock()
		if b != nil {
			b.write.Do(func() { s.write(b) })
		}
	}
}

// lockLazily begins a call that does not wait for the file. It is for the engine's bookkeeping,
// which is repeated if a crash takes it back. Its changes are written no later than any later
// change, and before another call shows them.
func (s *store) lockLazily() (unlock func()) {
	s.mu.Lock()
	return s.mu.Unlock
}

// depend makes the current call wait for a batch, which may be nil.
func (s *store) depend(b *batch) {
	if b != nil && (s.needed == nil || b.number > s.needed.number) {
		s.needed = b
	}
}

// enqueue records for the file that a document has changed, or was deleted if r has none.
func (d *docs[T]) enqueue(k key, r *record[T]) {
	s := d.s
	if s.db == nil || d.name == "" {
		return
	}
	if s.latest.closed {
		s.latest = &batch{number: s.latest.number + 1, changes: make(map[fileKey]*change)}
	}
	b := s.latest
	c := &change{}
	if r.doc != nil {
		c.doc = r.doc
	}
	c.written = func() {
		r.batch = nil
		if d.indexed != nil && d.records[k] == r { // unless it has changed again
			d.cache(k, r, c.size)
		}
	}
	b.changes[fileKey{d.name, k}] = c
	r.batch = b
	d.latest = b
	s.depend(b)
}

// write writes a batch. If that fails, the process ends, because its memory has changes
// that the file does not have.
func (s *store) write(b *batch) {
	s.writing.Lock()
	defer s.writing.Unlock()
	// Callers that the batch before has just released can join this one.
	time.Sleep(s.writes.Delay(pace))
	runtime.Gosched()
	s.mu.Lock()
	b.closed = true
	s.mu.Unlock()
	began := time.Now()
	// A caller would recover from a panic, such as bbolt's on a damaged page, and the batch would count as saved.
	err := task.Run(nil, func() error { return s.save(b) })
	if errors.Is(err, bolterrors.ErrDatabaseNotOpen) {
		select {} // Close was called
	}
	if err != nil {
		s.exit(fmt.Sprintf("save to %s: %v. Exiting, because the change could not be saved. Fix the cause, then restart triggerd.", s.db.Path(), err))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.writes.Record(b.calls, time.Since(began))
	for _, c := range b.changes {
		c.written()
	}
	b.changes = nil
}

func (s *store) save(b *batch) error {
	return s.db.Update(func(tx *bbolt.Tx) error {
		for k, c := range b.changes {
			s.touch(tx)
			if err := c.apply(tx, k); err != nil {
				return fmt.Errorf("%s %s: %w", k.bucket, k.key, err)
			}
		}
		return nil
	})
}

func (c *change) apply(tx *bbolt.Tx, k fileKey) (err error) {
	bucket := tx.Bucket([]byte(k.bucket))
	if bucket == nil {
		if bucket, err = tx.CreateBucket([]byte(k.bucket)); err != nil {
			return err
		}
	}
	if c.doc == nil {
		return bucket.Delete([]byte(k.key.String()))
	}
	raw, err := bsondoc.Marshal(c.doc)
	if err != nil {
		return err
	}
	c.size = len(raw)
	return bucket.Put([]byte(k.key.String()), raw)
}

func (s *store) exit(message string) {
	fmt.Fprintln(os.Stderr, "triggerd:", message)
	os.Exit(1)
}
