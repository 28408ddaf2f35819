package boardmongo

import (
	"context"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
)

const (
	collBoardOutbox = "board_outbox"
	indexBoardsDue  = "rejected_tenant_retry"
)

// boardsDue matches the new documents, and the waiting ones that are due.
func (s *Store) boardsDue() bson.D { return bson.D{notRejected, s.notLater()} }

// readBoardChanges returns a page, with summaries in place of the large changes.
func (s *Store) readBoardChanges(ctx context.Context, read sizedRead) ([]cardoutbox.BoardEntry, error) {
	read.coll = collBoardOutbox
	read.index = indexBoardsDue
	read.inlineMax = cardoutbox.InlineMax
	read.summary = bounded("tenant_id", "board", "version", fieldWaiting, fieldSince, fieldRetryAt, fieldCause)
	return readSized(ctx, s, read, boardEntry)
}

// BoardOutboxPage implements cardoutbox.BoardStore.
func (s *Store) BoardOutboxPage(ctx context.Context, after *string, except []string) ([]cardoutbox.BoardEntry, error) {
	read := func(r sizedRead) ([]cardoutbox.BoardEntry, error) { return s.readBoardChanges(ctx, r) }
	return readPage(sizedRead{filter: s.boardsDue(), units: outboxPage}, after, except, read, (*cardoutbox.BoardEntry).Units)
}

// BoardOutboxOfTenant implements cardoutbox.BoardStore.
func (s *Store) BoardOutboxOfTenant(ctx context.Context, tenantID string) (page []cardoutbox.BoardEntry, more bool, err error) {
	stuck := bson.D{{Key: fieldWaiting, Value: waitsFirst}, {Key: fieldRetryAt, Value: bson.D{{Key: "$gt", Value: s.Now()}}}}
	page, err = s.readBoardChanges(ctx, sizedRead{units: outboxPage, filter: bson.D{notRejected, onlyOfTenant(tenantID), {Key: "$nor", Value: bson.A{stuck}}}})
	units := 0
	for i := range page {
		units += page[i].Units()
	}
	return page, units >= outboxPage, err
}

// BoardOutboxLoad implements cardoutbox.BoardStore.
func (s *Store) BoardOutboxLoad(ctx context.Context, summary *cardoutbox.BoardEntry) (cardoutbox.BoardEntry, error) {
	doc, err := s.loadSummarized(ctx, collBoardOutbox, summary.Stored, summary.Size)
	if err != nil {
		return cardoutbox.BoardEntry{}, err
	}
	if outboxTenant(doc) != summary.TenantID {
		return cardoutbox.BoardEntry{}, tracker.ErrNotFound
	}
	return boardEntry(doc), nil
}

// BoardOutboxDelete implements cardoutbox.BoardStore.
func (s *Store) BoardOutboxDelete(ctx context.Context, entries []cardoutbox.BoardEntry) (int, error) {
	docs := make([]bson.Raw, len(entries))
	for i := range entries {
		docs[i] = entries[i].Stored
	}
	return s.deleteAsRead(ctx, collBoardOutbox, docs)
}

// BoardOutboxDeleteRejected implements cardoutbox.BoardStore.
func (s *Store) BoardOutboxDeleteRejected(ctx context.Context, tenantID, boardID string, version int64) error {
	rejected := bson.E{Key: fieldRejected, Value: in([]string{tenantID, ""})} // "" if the tenant did not exist yet
	board := bson.E{Key: "board", Value: keyForms(boardID).Value}
	return s.deleteMany(ctx, collBoardOutbox, bson.D{rejected, ofTenant(tenantID), board, versionBelow(version)})
}

// BoardOutboxPostpone implements cardoutbox.BoardStore.
func (s *Store) BoardOutboxPostpone(ctx context.Context, entries []cardoutbox.BoardEntry) error {
	return postponeAsRead(ctx, s, collBoardOutbox, entries, func(e *cardoutbox.BoardEntry) (bson.Raw, cardoutbox.Wait) { return e.Stored, e.Wait })
}

// BoardOutboxReject implements cardoutbox.BoardStore.
func (s *Store) BoardOutboxReject(ctx context.Context, entry *cardoutbox.BoardEntry, tenantID, cause string) error {
	return s.rejectAsRead(ctx, collBoardOutbox, entry.Stored, tenantID, cause)
}

// BoardOutboxStuck implements cardoutbox.BoardStore.
func (s *Store) BoardOutboxStuck(ctx context.Context, tenantIDs []string, before time.Time) ([]cardoutbox.Stuck, error) {
	return s.readStuck(ctx, changeOutbox{coll: collBoardOutbox, index: indexBoardsDue, keyField: "board", tooLarge: errBoardChangeTooLarge}, tenantIDs, before)
}
