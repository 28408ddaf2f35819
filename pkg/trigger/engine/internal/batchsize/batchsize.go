// Package batchsize decides where a batch of the tail ends.
//
// Any drain may build a small batch, and only a few at a time may build a large one. So memory doesn't grow with the
// number of tenants that have a backlog, and ordinary events wait for none of them (T6, fair between tenants).
package batchsize

import (
	"context"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// batchSize is the size of a batch, or the size at which a batch ends.
type batchSize struct {
	rows int
	// bytes counts each event once for itself, and once for each row. The rows share its texts only until they are encoded.
	bytes int
}

func (s batchSize) reaches(limit batchSize) bool {
	return s.rows >= limit.rows || s.bytes >= limit.bytes
}

var (
	smallBatch = batchSize{rows: 128, bytes: 256 << 10}
	// smallBatchMax is how far a small batch may grow to complete its last event. Beyond that, it waits to become large.
	smallBatchMax = batchSize{rows: 2 * smallBatch.rows, bytes: 2 * smallBatch.bytes}
	largeBatch    = batchSize{rows: 2000, bytes: bytelimit.Page}
)

const (
	largeBatchesMax = 4
	// tenantsMax bounds the tenants whose events' size is remembered.
	tenantsMax = 10_000
	// MatchingMax is the time after which a batch takes no further event.
	MatchingMax = time.Second
	// rowBytes is about what a row takes without its event. reviewBytes stands for a row that the review may read.
	rowBytes    = 512
	reviewBytes = 1024
	// unknownEventBytes is the size that a small batch expects of a tenant's events at first.
	unknownEventBytes = 32 << 10
	// rowsPerInsert and bytesPerInsert bound what is encoded at once.
	rowsPerInsert  = 1000
	bytesPerInsert = 2 << 20
)

// Limits is what the batches of a tail share. The zero value is ready.
type Limits struct {
	once  sync.Once
	large chan struct{} // has an element for each large batch
	// eventBytes has, by tenant, the bytes that an average event has added to the latest batch.
	eventBytes cache.Map[string, int]
}

// Meter measures one batch. A nil meter has no limit.
type Meter struct {
	limits   *Limits
	tenantID string
	canceled <-chan struct{}
	large    bool

	size       batchSize
	events     int
	eventBytes int // of the latest event
}

// Begin returns the meter of a new batch. The caller must call its End.
func (l *Limits) Begin(ctx context.Context, tenantID string) *Meter {
	l.once.Do(func() { l.large = make(chan struct{}, largeBatchesMax) })
	return &Meter{limits: l, tenantID: tenantID, canceled: ctx.Done()}
}

// End frees the place of a large batch, and remembers the size of the tenant's events.
func (m *Meter) End() {
	if m.large {
		<-m.limits.large
	}
	if m.events > 0 {
		m.limits.eventBytes.Put(m.tenantID, max(1, m.size.bytes/m.events), tenantsMax)
	}
}

// tryLarge makes the batch a large one, unless it would have to wait for that.
func (m *Meter) tryLarge() bool {
	if !m.large {
		select {
		case m.limits.large <- struct{}{}:
			m.large = true
		default:
		}
	}
	return m.large
}

// ReadLimit returns how many of n events to read, and after how many bytes the store should end the read. The number
// matters too, because MongoDB responds with up to 16 MiB before the store can count them.
func (m *Meter) ReadLimit(n int64) (events int64, bytes int) {
	expected, known := m.limits.eventBytes.Get(m.tenantID)
	if !known {
		expected = unknownEventBytes
	}
	if fit := int64(smallBatch.bytes/expected + 1); n <= fit || !m.tryLarge() {
		return min(n, fit), smallBatch.bytes
	}
	if known {
		n = min(n, int64(largeBatch.bytes/expected+1))
	}
	return n, largeBatch.bytes
}

// Full reports whether the batch takes no further event.
func (m *Meter) Full() bool {
	return m.size.reaches(largeBatch) || (m.size.reaches(smallBatch) && !m.tryLarge())
}

// AddEvent counts an event, with what the later steps of the batch may build for it: a row for each of the idle
// triggers, whose timers it restarts, and the review of the rows of the reviewed triggers.
func (m *Meter) AddEvent(e *trigger.Event, idle, reviewed int) {
	m.events++
	m.eventBytes = bytelimit.Size(e)
	m.size.bytes += m.eventBytes
	if e.CardID != "" {
		m.size.bytes += reviewBytes * reviewed
		m.AddRows(idle)
	}
}

// AddRows counts rows of the latest event. A batch can't end inside an event, so it may have to wait.
func (m *Meter) AddRows(n int) {
	if m == nil {
		return
	}
	m.size.rows += n
	m.size.bytes += n * (rowBytes + m.eventBytes)
	if m.large || !m.size.reaches(smallBatchMax) {
		return
	}
	select {
	case m.limits.large <- struct{}{}:
		m.large = true
	case <-m.canceled:
	}
}

// InsertSize returns how many rows, from the first one on, fit into one insert. They are in the order of their events.
func InsertSize(rows []trigger.Effect) int {
	rows = rows[:min(len(rows), rowsPerInsert)]
	bytes, eventBytes := 0, 0
	for i := range rows {
		if bytes >= bytesPerInsert {
			return i
		}
		// The rows of members lack the event's data.
		if i == 0 || rows[i].EventSeq != rows[i-1].EventSeq || rows[i].Members != rows[i-1].Members {
			eventBytes = bytelimit.Size(&rows[i].Event)
		}
		bytes += rowBytes + eventBytes
	}
	return len(rows)
}
