package cardoutbox

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// BoardStore has the collection board_outbox. Its writes skip the documents that have changed since they were read.
type BoardStore interface {
	// BoardOutboxPage returns a page of the new documents, and of the waiting ones whose RetryAt has come. after and
	// except are as in CardOutboxPage.
	BoardOutboxPage(ctx context.Context, after *string, except []string) ([]BoardEntry, error)
	// BoardOutboxOfTenant returns a page of the documents that must precede a tenant's card changes: those that are due,
	// and those whose wait is Transient. more is set if there may be others.
	BoardOutboxOfTenant(ctx context.Context, tenantID string) (page []BoardEntry, more bool, err error)
	// BoardOutboxLoad is CardOutboxLoad for a board's change.
	BoardOutboxLoad(ctx context.Context, summary *BoardEntry) (BoardEntry, error)
	// BoardOutboxDelete deletes documents, and returns their number.
	BoardOutboxDelete(ctx context.Context, entries []BoardEntry) (int, error)
	// BoardOutboxDeleteRejected deletes a board's rejected documents with a lower version, or with none.
	BoardOutboxDeleteRejected(ctx context.Context, tenantID, boardID string, version int64) error
	// BoardOutboxPostpone stores the Wait of each entry.
	BoardOutboxPostpone(ctx context.Context, entries []BoardEntry) error
	// BoardOutboxReject is trigger.EventOutbox.OutboxReject for a board's change.
	BoardOutboxReject(ctx context.Context, entry *BoardEntry, tenantID, cause string) error
	// BoardOutboxStuck is CardOutboxStuck for the changes of boards. Key is the board's id.
	BoardOutboxStuck(ctx context.Context, tenantIDs []string, before time.Time) ([]Stuck, error)
}

// BoardEntry is a document of board_outbox. Its fields are those of an Entry.
type BoardEntry struct {
	TenantID string
	// Change has only the board and the version if the entry is a summary.
	Change  tracker.BoardChange
	Invalid error
	Wait    Wait
	Stored  []byte
	Size    int
}

// IsSummary reports whether the entry stands for a large document that was not read.
func (e *BoardEntry) IsSummary() bool { return e.Size > 0 }

// Units returns how much of a read's limit the entry has used.
func (e *BoardEntry) Units() int { return Units(len(e.Stored), e.Size) }
