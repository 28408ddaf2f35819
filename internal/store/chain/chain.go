// Package chain is the optional port of a store that can send dependent writes in one command (ADR 31).
//
// A chain is no transaction. The store applies its writes in order, each only after the previous one, and others
// can see each state in between. So a chain that stops leaves what a crash between separate writes leaves.
//
// A chain returns no error, but how far it has certainly come. Its later writes may have been applied too, or may
// still be. The caller continues with the store's ordinary methods, which report the errors.
package chain

import (
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ErrStopped says that a chain has not confirmed a write. It is no conflict: the write may have been applied.
var ErrStopped = errors.New("the chained write was not confirmed")

// Provider is an extra of the MongoDB store. storeports.Chains finds it.
type Provider interface {
	// Chained returns nil if chains are impossible or would save nothing now. It also returns nil if outer is
	// not the provider itself but embeds it, because chains would bypass the methods of outer.
	Chained(outer Provider) Store
}

// Store has the chain of a move, and the combined reads before and after it.
type Store interface {
	// MoveRead is trigger.CombinedReader.CardAndBoardGet that also reads the tenant's head.
	MoveRead(ctx context.Context, tenantID, cardID, boardID string) (MoveState, error)
	// MoveWrite inserts the audit entry and writes the card. With an event, it then allocates the event's seq,
	// provided that this is the next one, and inserts the event. It sets the event's LoggedAt.
	MoveWrite(ctx context.Context, w MoveWrite) Progress
	// BatchRead is trigger.CombinedReader.MatchConfigGet that also reads the tenant, which is nil if it is
	// missing or can't be decoded.
	BatchRead(ctx context.Context, q trigger.MatchConfigQuery) (trigger.MatchConfig, *trigger.Tenant, error)
}

// MoveState is what a move reads. A field is nil if its document is missing or can't be decoded.
type MoveState struct {
	Card  *tracker.Card
	Board *tracker.Board
	Head  *trigger.Head
}

// MoveWrite is what a move writes.
type MoveWrite struct {
	Entry *trigger.AuditEntry
	Card  tracker.CardWrite // of an existing card
	Event *trigger.Event    // or nil
	Hold  time.Duration     // as for trigger.SeqReserver
}

// Progress counts the writes of a move that are certainly durable.
type Progress int

// These are the writes of a move, in order.
const (
	Audited Progress = iota + 1
	CardWritten
	SeqAllocated
	Logged
)

// Reserver is the log of a relay whose replica matches its own events.
type Reserver interface {
	// Reserve returns the hold for an allocation, and a function to call with its result. cursor is 0 if it is
	// unknown. Reserve returns 0 and nil while the replica's tail does not run.
	Reserve(tenantID string) (hold time.Duration, allocated func(first, last, cursor int64))
}
