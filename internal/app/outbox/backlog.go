package outbox

import (
	"context"
	"hash/fnv"
	"time"
)

const (
	// outageMin is how long a replica must have been unable to send a tenant's documents for them to be a backlog.
	outageMin = 15 * time.Second
	// A replica leaves a document to its tenant's preferred replica for as long as takeOverPages of its own pages take,
	// within these limits.
	takeOverPages = 3
	takeOverMin   = 5 * time.Second
	takeOverMax   = 30 * time.Second
	// backlogBulk is the tracker.BoardEvent.Bulk of a backlog's documents that have no time.
	backlogBulk = "event_outbox"
)

// backlog tells the documents that waited during an outage from new ones, for the storm guard. It exists while
// its tenant has documents, and only the sender of that tenant's page uses it.
type backlog struct {
	// servedAt is when the tenant last had no documents, or a page was sent. It is zero after a start.
	servedAt time.Time
	// left is how many more documents belong to the backlog. It ends the backlog even if a loop keeps the
	// outbox from ever being empty.
	left int
	// countFailed is set if the latest count has failed.
	countFailed bool
	// first is a hash of the first document of the latest page that was left to another replica, and firstAt is when that
	// document was first seen there. They are zero if no page was left.
	first   uint64
	firstAt time.Time
	// takenOver is set once that replica has made no progress.
	takenOver bool
}

// counter counts the documents that a tenant has yet to send.
type counter func(ctx context.Context, tenantID string) (int, error)

// measure counts the tenant's documents if an outage has ended at readAt. count may be nil. It returns only the first
// of several errors in a row, so that a backlog that is too large to count is still sent.
func (b *backlog) measure(ctx context.Context, count counter, tenantID string, readAt time.Time) (err error) {
	if count == nil || readAt.Sub(b.servedAt) < outageMin {
		return nil
	}
	failedBefore := b.countFailed
	b.left, err = count(ctx, tenantID)
	b.countFailed = err != nil
	if failedBefore {
		return nil
	}
	return err
}

// isLeft reports whether a page is left to the tenant's preferred replica. That begins in a backlog, or while
// pages are slow. It lasts until the tenant has no documents, or until that replica makes no progress: it may be dead,
// or too old to know the outbox.
func (b *backlog) isLeft(firstStored []byte, inBacklog bool, pageTook time.Duration, now time.Time) bool {
	divided := inBacklog || pageTook > slowPage
	if b.takenOver || (!divided && b.firstAt.IsZero()) {
		return false
	}
	hash := fnv.New64a()
	_, _ = hash.Write(firstStored)
	if hash.Sum64() != b.first {
		b.first = hash.Sum64()
		b.firstAt = now
	}
	b.takenOver = now.Sub(b.firstAt) >= min(max(takeOverPages*pageTook, takeOverMin), takeOverMax)
	return !b.takenOver
}

// date says how the storm guard counts the event of the document at an index of its page. A new document's own
// time is ignored: its _id may be that of an old order.
func (b *backlog) date(index int, createdAt, now time.Time) (occurredAt time.Time, bulk string) {
	if index >= b.left {
		return now, ""
	}
	return dateInBacklog(createdAt, now)
}

// dateInBacklog is date for a document that belongs to a backlog.
func dateInBacklog(createdAt, now time.Time) (occurredAt time.Time, bulk string) {
	if createdAt.Unix() > 0 && createdAt.Before(now.Add(time.Minute)) {
		return createdAt, ""
	}
	return now, backlogBulk
}
