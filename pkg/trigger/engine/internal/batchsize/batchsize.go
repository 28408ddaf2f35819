package engine

import (
	"context"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Any drain may build a small batch, and only a few at a time may build a large one. So memory doesn't grow with the
// number of tenants that have a backlog, and ordinary events wait for none of them (T6, fair between tenants).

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
	largeBatch    = batchSize{rows: 3000, bytes: bytelimit.Page}
)

const (
	largeBatchesMax = 4
	// matchingMax is the time after which a batch takes no further event.
	matchingMax = time.Second
	// rowBytes is about what a row takes without its event. reviewBytes stands for a row that the review may read.
	rowBytes    = 512
	reviewBytes = 1024
	// unknownEventBytes is the size that a small batch expects of a tenant's events at first.
	unknownEventBytes = 32 << 10
	// rowsPerInsert and bytesPerInsert bound what is encoded at once.
	rowsPerInsert  = 1000
	bytesPerInsert = 2 << 20
)

// batchLimits is what the batches of a tail share. The zero value is ready.
type batchLimits struct {
	once  sync.Once
	large chan struct{} // has an element for each large batch
	// eventBytes has, by tenant, the bytes that an average event has added to the latest batch.
	eventBytes cache.Map[string, int]
}

// batchRoom measures one batch. A nil room has no limit.
type batchRoom struct {
	limits   *batchLimits
	tenantID string
	canceled <-chan struct{}
	large    bool

	size       batchSize
	events     int
	eventBytes int // of the latest event
}

// begin returns the room of a new batch. The caller must call its end.
func (l *batchLimits) begin(ctx context.Context, tenantID string) *batchRoom {
	l.once.Do(func() { l.large = make(chan struct{}, largeBatchesMax) })
	return &batchRoom{limits: l, tenantID: tenantID, canceled: ctx.Done()}
}

func (r *batchRoom) end() {
	if r.large {
		<-r.limits.large
	}
	if r.events > 0 {
		r.limits.eventBytes.Put(r.tenantID, max(1, r.size.bytes/r.events), tenantsMax)
	}
}

// tryLarge makes the batch a large one, unless it would have to wait for that.
func (r *batchRoom) tryLarge() bool {
	if !r.large {
		select {
		case r.limits.large <- struct{}{}:
			r.large = true
		default:
		}
	}
	return r.large
}

// readLimit returns how many of n events to read, and after how many bytes the store should end the read. The number
// matters too, because MongoDB responds with up to 16 MiB before the store can count them.
func (r *batchRoom) readLimit(n int64) (events int64, bytes int) {
	expected, known := r.limits.eventBytes.Get(r.tenantID)
	if !known {
		expected = unknownEventBytes
	}
	if fit := int64(smallBatch.bytes/expected + 1); n <= fit || !r.tryLarge() {
		return min(n, fit), smallBatch.bytes
	}
	if known {
		n = min(n, int64(largeBatch.bytes/expected+1))
	}
	return n, largeBatch.bytes
}

// full reports whether the batch takes no further event.
func (r *batchRoom) full() bool {
	return r.size.reaches(largeBatch) || (r.size.reaches(smallBatch) && !r.tryLarge())
}

// addEvent counts an event, with what the later steps of the batch may build for it: a row for each idle timer that
// it restarts, and the review of existing rows.
func (r *batchRoom) addEvent(e *trigger.Event, subs *compiledSet) {
	r.events++
	r.eventBytes = bytelimit.Size(e)
	r.size.bytes += r.eventBytes
	if e.CardID != "" {
		r.size.bytes += reviewBytes * len(subs.reviewed)
		r.addRows(len(subs.idle))
	}
}

// addRows counts rows of the latest event. A batch can't end inside an event, so it may have to wait.
func (r *batchRoom) addRows(n int) {
	if r == nil {
		return
	}
	r.size.rows += n
	r.size.bytes += n * (rowBytes + r.eventBytes)
	if r.large || !r.size.reaches(smallBatchMax) {
		return
	}
	select {
	case r.limits.large <- struct{}{}:
		r.large = true
	case <-r.canceled:
	}
}

// insertSize returns how many rows, from the first one on, fit into one insert. They are in the order of their events.
func insertSize(rows []trigger.Effect) int {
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
