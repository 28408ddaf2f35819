package boardmem

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/bbolt"

	group "github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// store is the implementation of Store.
type store struct {
	// mu guards all that follows. Calls take it by lock.
	mu sync.Mutex

	cards cardDocs
	// comments are stored beside their cards, since reads of cards leave them out.
	comments *docs[comments]
	events   eventDocs
	heads    *docs[trigger.Head]
	effects  effectDocs
	outputs  *docs[trigger.RunOutput]
	lanes    *docs[trigger.Lane]
	tables

	dirtyHeads *index[trigger.Head]
	dueLanes   *index[trigger.Lane]
	marks      int64 // the latest version of a lane
	visited    int64 // counts lookups and scanned index entries, so that a test can detect scans

	// These are for the file. db is nil if there is none.

	db     *bbolt.DB
	stored []interface {
		load(tx *bbolt.Tx, whole bool) error
	}
	cache  cache
	latest *batch
	needed *batch // the batch that the current call has to wait for

	// mu does not guard these.

	writing sync.Mutex // held while a batch is written
	writes  group.Load
	touched atomic.Int64
}

func newStore() *store {
	s := &store{cache: cache{limit: cacheBytes}, latest: &batch{closed: true}}
	s.latest.write.Do(func() {}) // it is empty
	s.cards = newCardDocs(s)
	s.comments = newDocs[comments](s, "comments").onDemand()
	s.events = newEventDocs(s)
	s.heads = newDocs[trigger.Head](s, "tenant_heads")
	s.dirtyHeads = s.heads.index(func(h *trigger.Head) []string { return termIf(h.Dirty, instant(h.DrainAfter)) })
	s.effects = newEffectDocs(s)
	s.outputs = newDocs[trigger.RunOutput](s, "run_outputs").onDemand()
	s.lanes = newDocs[trigger.Lane](s, "lanes")
	s.dueLanes = s.lanes.index(func(l *trigger.Lane) []string { return []string{term(instant(l.DueAt))} })
	s.tables = newTables(s)
	return s
}

// Now implements trigger.Clock: this process is the database.
func (s *store) Now() time.Time { return time.Now().UTC().Truncate(time.Millisecond) }

// Epoch implements trigger.Epochs: there is one primary for ever.
func (s *store) Epoch() int64 { return 0 }

// ClockSync implements trigger.Epochs: the clock is this machine's.
func (s *store) ClockSync(context.Context) error { return nil }
