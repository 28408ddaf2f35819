package pgoutbox

import (
	"context"
	"time"
)

// Tickets has the launches for the application's handler, and says what the handler has committed.
type Tickets interface {
	// OpenTicket begins an attempt. It first closes the ticket of an earlier attempt, and opens none if that has a mark.
	OpenTicket(ctx context.Context, t *Ticket) (TicketState, error)
	// CloseTicket ends an attempt, unless a handler's transaction is running. It doesn't wait for that transaction.
	CloseTicket(ctx context.Context, t *Ticket) (TicketState, error)
	// IsStored reports whether the handler of a signed feed has committed a result, or had nothing to store.
	IsStored(ctx context.Context, r Result) (bool, error)
}

// Ticket is one attempt to deliver a launch.
type Ticket struct {
	// Key is the launch's idempotency key.
	Key string
	// TenantID is empty for a probe, which changes nothing.
	TenantID string
	// Hash is the SHA-256 of the text that the handler gets.
	Hash []byte
	// Launch is the JSON of a result or an action.
	Launch []byte
	// Lasts is the time within which the handler has to commit.
	Lasts time.Duration
	// RetriedAt is when a person has last retried the launch. An action that was declined before is sent again.
	RetriedAt time.Time
}

// TicketState is what has become of a ticket.
type TicketState struct {
	Outcome Outcome
	// Message is the handler's, if it has declined the action.
	Message string
}

// Outcome names the state of a ticket.
type Outcome string

// The outcomes of OpenTicket and CloseTicket.
const (
	// Open means that the handler may get the ticket now.
	Open Outcome = "open"
	// Locked means that a handler has received the ticket, and its transaction is running.
	Locked Outcome = "locked"
	// Stored and Declined mean that a handler has committed.
	Stored   Outcome = "stored"
	Declined Outcome = "declined"
	// RolledBack means that a handler has received the ticket without committing, and Unused that none has received it.
	RolledBack Outcome = "rolled_back"
	Unused     Outcome = "unused"
	// NotCopied means that the schema doesn't copy the tenant, and NotOffered that it doesn't offer the action.
	NotCopied  Outcome = "not_copied"
	NotOffered Outcome = "not_offered"
)

// Result identifies what a launch of the feed asks the application to store.
type Result struct {
	TenantID, Key string
	Version, Rev  int64
	// CommentID is empty if the launch has no comment.
	CommentID string
}
