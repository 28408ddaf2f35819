package cardoutbox

import (
	"context"
	"time"
)

// VersionReader finds the changes that cards have in an outbox, including rejected ones. A change is deleted only
// after it was applied, so a caller that reads the card afterwards misses none.
type VersionReader interface {
	// PendingVersions returns the versions of some cards' documents, by key. It reads no content of a change.
	PendingVersions(ctx context.Context, tenantID string, keys []string) (map[string]Pending, error)
}

// PendingReader is the VersionReader of card_outbox.
type PendingReader interface {
	VersionReader
	// PendingDocument describes a card's document with a version. 0 stands for a version that can't be read.
	PendingDocument(ctx context.Context, tenantID, key string, version int64) (doc PendingDocument, found bool, err error)
}

// Pending has the versions of one card's documents.
type Pending struct {
	// Versions may be in any order, and repeat.
	Versions []int64
	// Unversioned is set if the version of a document can't be read.
	Unversioned bool
	// Truncated is set if the card may have further documents.
	Truncated bool
	// FirstNote is the lowest number of the notes that may concern the card; 0 if there are none. A note is a change
	// that has yet to get its version. Later notes have numbers above LastNote, which is 0 in a source without notes.
	FirstNote, LastNote int64
}

// Next returns the lowest version above a card's own; 0 if there is none.
func (p Pending) Next(cardVersion int64) (next int64) {
	for _, version := range p.Versions {
		if version > cardVersion && (next == 0 || version < next) {
			next = version
		}
	}
	return next
}

// PendingDocument says why a document is still in the outbox.
type PendingDocument struct {
	// ID is the document's id, for people.
	ID string
	// Cause is empty unless the document is rejected, or is its card's first one that waits.
	Cause    string
	Rejected bool
	// Since is when the document began to wait; zero if it has not.
	Since time.Time
}
