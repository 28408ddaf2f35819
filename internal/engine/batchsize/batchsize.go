// Package batchsize decides where a batch of the tail ends.
//
// Any drain may build a tiny batch, some at a time a small one, and only a few a large one. So memory doesn't grow with the
// number of tenants that have a backlog, and ordinary events wait for none of them (T6, fair between tenants).
package batchsize

import (
	"context"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/batch"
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

func (s batchSize) times(n int) batchSize { return batchSize{rows: n * s.rows, bytes: n * s.bytes} }

// tier is a size of batches, with the number of batches that may have it at a time.
type tier struct {
	batchSize
	places int
}

// tiers has the tiny, the small and the large batches. Only the number of drains limits the tiny ones.
var tiers = [...]tier{
	{batchSize: batchSize{rows: 8, bytes: 32 << 10}},
	{batchSize: batchSize{rows: 128, bytes: 256 << 10}, places: 64},
	{batchSize: batchSize{rows: 2000, bytes: bytelimit.Page}, places: 4},
}

const (
	// overshoot is the multiple of its tier's size up to which a batch grows to complete its last event. Beyond that, it
	// waits for a place in the next tier.
	overshoot = 2
	// tenantsMax bounds the tenants whose events' size is remembered.
	tenantsMax = 10_000
	// MatchingMax is the time after which a batch takes no further event.
	MatchingMax = time.Second
	// rowBytes is about what a row takes without its event. reviewBytes stands for a row that the review may read.
	rowBytes    = 512
	reviewBytes = 1024
	// unknownEventBytes is the size that a batch expects of a tenant's events at first.
	unknownEventBytes = 32 << 10
	// rowsPerInsert and bytesPerInsert bound what is encoded at once.
	rowsPerInsert  = 1000
	bytesPerInsert = 2 << 20
)

// Limits is what the batches of a tail share. The zero value is ready.
type Limits struct {
	once sync.Once
	// taken has, for each tier but the first, an element for each batch of at least that tier.
	taken [len(tiers)]chan struct{}
	// eventBytes has, by tenant, the bytes that an average event has added to the latest batch.
	eventBytes cache.Map[string, int]
}

// Meter measures one batch. A nil meter has no limit.
type Meter struct {
	limits   *Limits
	tenantID string
	canceled <-chan struct{}
	// idle lets the drain's cohort continue without the drain.
	idle func() (resume func())
	tier int

	size       batchSize
	events     int
	eventBytes int // of the latest event
}

// Begin returns the meter of a new batch. The caller must call its End.
func (l *Limits) Begin(ctx context.Context, tenantID string) *Meter {
	l.once.Do(func() {
		for i := range tiers {
			l.taken[i] = make(chan struct{}, tiers[i].places)
		}
	})
	return &Meter{limits: l, tenantID: tenantID, canceled: ctx.Done(), idle: func() func() { return batch.Idle(ctx) }}
}

// End frees the batch's places, and remembers the size of the tenant's events.
func (m *Meter) End() {
	for ; m.tier > 0; m.tier-- {
		<-m.limits.taken[m.tier]
	}
	if m.events > 0 {
		m.limits.eventBytes.Put(m.tenantID, max(1, m.size.bytes/m.events), tenantsMax)
	}
}

func (m *Meter) isLarge() bool { return m.tier == len(tiers)-1 }

func (m *Meter) limit() batchSize { return tiers[m.tier].batchSize }

// tryGrow moves the batch to the next tier, unless there is none or it would have to wait for a place.
func (m *Meter) tryGrow() bool {
	if m.isLarge() {
		return false
	}
	select {
	case m.limits.taken[m.tier+1] <- struct{}{}:
		m.tier++
		return true
	default:
		return false
	}
}

// grow moves the batch to the next tier. It returns false if the drain is canceled first.
func (m *Meter) grow() bool {
	if m.tryGrow() {
		return true
	}
	defer m.idle()()
	select {
	case m.limits.taken[m.tier+1] <- struct{}{}:
		m.tier++
		return true
	case <-m.canceled:
		return false
	}
}

// ReadLimit returns how many of n events to read, and after how many bytes the store should end the read. The number
// matters too, because MongoDB responds with up to 16 MiB before the store can count them.
func (m *Meter) ReadLimit(n int64) (events int64, bytes int) {
	expected, known := m.limits.eventBytes.Get(m.tenantID)
	if !known {
		expected = unknownEventBytes
	}
	fit := func() int64 { return int64(m.limit().bytes/expected + 1) }
	for n > fit() {
		if !m.tryGrow() {
			break
		}
	}
	if known || !m.isLarge() {
		n = min(n, fit())
	}
	return n, m.limit().bytes
}

// Full reports whether the batch takes no further event.
func (m *Meter) Full() bool {
	for m.size.reaches(m.limit()) {
		if !m.tryGrow() {
			return true
		}
	}
	return false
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
	for !m.isLarge() && m.size.reaches(m.limit().times(overshoot)) {
		if !m.grow() {
			return
		}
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
