package chain

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ErrUnaudited says that a move must not write, because its audit entry could not be saved.
var ErrUnaudited = errors.New("the call could not be recorded in the audit log")

// Move is a request whose audit entry is saved with its first write of a card, instead of before it runs. The
// request must change nothing else, and must not write concurrently.
type Move struct {
	Audit trigger.Table[trigger.AuditEntry]
	Entry *trigger.AuditEntry
	// Head is the tenant's head, if it was read with the card.
	Head *trigger.Head

	began   bool
	audited bool
	logged  bool
}

// MoveKey is the context's key of a *Move.
type MoveKey struct{}

// MoveOf returns the move of a request, or nil.
func MoveOf(ctx context.Context) *Move {
	move, _ := ctx.Value(MoveKey{}).(*Move)
	return move
}

// Began reports whether the move has sent a write. A chain must be its first.
func (m *Move) Began() bool { return m.began }

// Audited reports whether the store has confirmed the audit entry.
func (m *Move) Audited() bool { return m.audited }

// Write sends the audit entry and w as a chain. Only the store's timeout ends it: canceling it could leave a seq
// without its event (T3, holes).
func (m *Move) Write(ctx context.Context, store Store, w MoveWrite) Progress {
	m.began = true
	w.Entry = m.Entry
	progress := store.MoveWrite(context.WithoutCancel(ctx), w)
	m.audited = progress >= Audited
	m.logged = progress == Logged
	return progress
}

// SaveEntry saves the audit entry, unless it is saved already.
func (m *Move) SaveEntry(ctx context.Context) error {
	if m.audited {
		return nil
	}
	m.began = true
	// The id is unique, so a conflict is with an earlier attempt whose response was lost.
	if err := m.Audit.Save(ctx, m.Entry); err != nil && !errors.Is(err, tracker.ErrConflict) {
		return fmt.Errorf("%w: %w", ErrUnaudited, err)
	}
	m.audited = true
	return nil
}

// outcomePatience is how long the outcome of a move, and so its response, waits for the tail's write.
const outcomePatience = 20 * time.Millisecond

// SaveOutcome saves the audit entry's second revision, after the first if the move has written no card. If the chain
// has logged the event, the tail is about to insert rows or to move the cursor, and the outcome shares that command.
func (m *Move) SaveOutcome(ctx context.Context, ended *trigger.AuditEntry) error {
	if err := m.SaveEntry(ctx); err != nil {
		return err
	}
	if m.logged {
		ctx = batch.WithPatience(ctx, outcomePatience)
	}
	return m.Audit.Save(ctx, ended)
}
