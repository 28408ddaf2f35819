// Package cardoutbox is the port of a store into which applications insert the changes of their cards and boards,
// within their own transactions (ADR 50).
package cardoutbox

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// Store has the collections card_outbox and board_outbox. Its writes skip the documents that have changed since they were read.
// A read of any outbox that lacks its index returns a *MissingIndexError.
type Store interface {
	BoardStore

	// OutboxPosition returns the value of after at which a page of any outbox begins behind a document's tenant. It differs
	// from the tenant's id if tenant_id is an ObjectId. Pages follow the order of positions.
	OutboxPosition(stored []byte) string
	// OutboxUnits returns how much of a page's PageUnits a document of any outbox has used.
	OutboxUnits(stored []byte) int
	// OutboxIndexesRestore creates the missing indexes of all outboxes, and returns their names once they are ready.
	OutboxIndexesRestore(ctx context.Context) (created []string, err error)
	// OutboxesDue says with one command which pages have documents, so that an idle poll costs no more.
	OutboxesDue(ctx context.Context) (Due, error)
	// CardOutboxPage returns a page of the new documents, or of the waiting ones whose RetryAt has come. after and
	// except are as in trigger.EventOutbox.
	CardOutboxPage(ctx context.Context, waiting bool, after *string, except []string) ([]Entry, error)
	// CardOutboxCount counts a tenant's new documents.
	CardOutboxCount(ctx context.Context, tenantID string) (int, error)
	// CardOutboxCounts counts all documents of some cards, by key. It returns nil if there are too many.
	// Its response has at most UnitBytes for each key.
	CardOutboxCounts(ctx context.Context, tenantID string, keys []string) (map[string]int, error)
	// CardOutboxOfCard returns a card's documents with a version above after, the lowest first, without rejected ones.
	// There may be more if their Units add up to limit.
	CardOutboxOfCard(ctx context.Context, tenantID, key string, after int64, limit int) ([]Entry, error)
	// CardOutboxLoad reads the document of a summary. It returns tracker.ErrNotFound if the document was deleted,
	// rejected or replaced.
	CardOutboxLoad(ctx context.Context, summary *Entry) (Entry, error)
	// CardOutboxDelete deletes documents, and returns their number. That may be too low if a concurrent call has missed some.
	CardOutboxDelete(ctx context.Context, entries []Entry) (int, error)
	// CardOutboxDeleteBelow deletes a card's documents with a lower version, or with none. That includes rejected ones.
	CardOutboxDeleteBelow(ctx context.Context, tenantID, key string, version int64) error
	// CardOutboxPostpone stores the Wait of each entry. A zero Wait makes the document new again.
	CardOutboxPostpone(ctx context.Context, entries []Entry) error
	// CardOutboxReject is trigger.EventOutbox.OutboxReject for a change.
	CardOutboxReject(ctx context.Context, entry *Entry, tenantID, cause string) error
	// CardMayHaveEvents returns false only if the log has no event of a card. Concurrent calls share a command.
	CardMayHaveEvents(ctx context.Context, tenantID, cardID string) (bool, error)
	// CardOutboxStuck returns the rejected documents, and then each card's first document that began to wait before
	// a time. tenantIDs is nil for all tenants. It reads a limited number for each.
	CardOutboxStuck(ctx context.Context, tenantIDs []string, before time.Time) ([]Stuck, error)
}

// MissingIndexError says that an index of an outbox was dropped, is hidden, or is still being built.
type MissingIndexError struct {
	Collection, Index string
}

func (e *MissingIndexError) Error() string {
	return "the index " + e.Index + " of " + e.Collection + " is missing or not ready"
}

// Due says where a poll would find documents.
type Due struct {
	// Events is for event_outbox.
	Events, NewChanges, WaitingChanges, BoardChanges bool
}

// Entry is a document of card_outbox.
type Entry struct {
	// ID is equal for two readings of one document.
	ID string
	// TenantID is the tenant that the document names, which may not exist.
	TenantID string
	// Change has the key and the version even if the document is invalid, as far as they can be read.
	Change tracker.CardChange
	// CreatedAt is when the sender created the document; zero if it does not say.
	CreatedAt time.Time
	// Invalid says why the change can never apply.
	Invalid error
	Wait    Wait
	// Stored is the document as it was read, or its summary.
	Stored []byte
	// Size is the size of the document if Stored is only its summary, and otherwise 0.
	Size int
	// BoardsFirst is set on all of a tenant's entries in a read if board_outbox may have an earlier change of that tenant.
	BoardsFirst bool
}

// Wait says why and how long a change waits. It is zero for a new document.
type Wait struct {
	// Since is zero for a document of a backlog that only waits for its turn.
	Since, RetryAt time.Time
	// Cause is empty if the change only waits for its turn, or behind an earlier document of its card.
	Cause string
	// Transient is set while the cause is expected to end by itself. The document then never counts as stuck.
	Transient bool
}

// Stuck is a document that needs a person.
type Stuck struct {
	// TenantID is empty if the tenant does not exist, and Key if the document has no valid one.
	TenantID, Key string
	// ID is the document's id, for people.
	ID, Cause string
	// Version is 0 for a rejected document.
	Version int64
	// Since is zero for a rejected document.
	Since time.Time
	// More says that the tenant may have further ones that were not read.
	More bool
}
