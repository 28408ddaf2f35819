package outbox

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/service/capability"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/links"
)

const (
	// outageMin is how long a replica must have been unable to send a tenant's documents for them to be a backlog.
	outageMin = 15 * time.Second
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
}

// measure counts the tenant's documents if an outage has ended at readAt.
func (b *backlog) measure(ctx context.Context, outbox trigger.EventOutbox, tenantID string, readAt time.Time) (err error) {
	if counter := capability.Of(outbox).OutboxCounter; counter != nil && readAt.Sub(b.servedAt) >= outageMin {
		b.left, err = counter.OutboxCount(ctx, tenantID)
	}
	return err
}

// date says how the storm guard counts the event of the document at an index of its page. A new document's own
// time is ignored: its _id may be that of an old order.
func (b *backlog) date(event *links.SendParams, index int, createdAt, now time.Time) {
	event.OccurredAt = now
	switch {
	case index >= b.left:
	case createdAt.Unix() > 0 && createdAt.Before(now.Add(time.Minute)):
		event.OccurredAt = createdAt
	default:
		event.Bulk = backlogBulk
	}
}
