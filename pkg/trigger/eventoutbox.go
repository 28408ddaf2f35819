package trigger

import (
	"context"
	"time"
)

// EventOutbox is implemented by a store into which other programs insert custom events, within their own
// transactions (ADR 39).
type EventOutbox interface {
	// OutboxWaiting returns a page of the committed documents that are not rejected, by tenant and id. It leaves
	// out the tenants in except. If after is set, the page begins behind that tenant.
	OutboxWaiting(ctx context.Context, after *string, except []string) ([]OutboxEntry, error)
	// OutboxDelete deletes the documents that are still as they were read, and returns their number.
	OutboxDelete(ctx context.Context, entries []OutboxEntry) (int, error)
	// OutboxReject marks a document as rejected, if it is still as it was read. tenantID is the tenant that
	// may see it. If that is empty, only admins may.
	OutboxReject(ctx context.Context, entry *OutboxEntry, tenantID, cause string) error
	// OutboxRejected counts the rejected documents of some tenants, or with nil of all. It omits no tenant, and its cost
	// for each has a limit.
	OutboxRejected(ctx context.Context, tenantIDs []string) ([]OutboxRejection, error)
}

// OutboxCounter lets the storm guard tell a backlog in an EventOutbox from documents that have just been inserted.
type OutboxCounter interface {
	// OutboxCount counts a tenant's documents that are not rejected.
	OutboxCount(ctx context.Context, tenantID string) (int, error)
}

// OutboxEntry is a document of an EventOutbox.
type OutboxEntry struct {
	// TenantID is the tenant that the document names, which may not exist. It is empty if it names none.
	TenantID string
	Event    CustomEvent
	// Scope separates ids of different types, such as 1 and "1".
	Scope string
	// CreatedAt is when the sender created the document; zero if it does not say.
	CreatedAt time.Time
	// Invalid says why the document is no event.
	Invalid error
	// Stored is the document as it was read.
	Stored []byte
}

// OutboxRejection stands for a tenant's rejected documents with the same cause.
type OutboxRejection struct {
	TenantID, Cause string
	// FirstID is the id of one of them, for people.
	FirstID string
	Count   int
	// AtLeast says that there may be more than Count.
	AtLeast bool
}
