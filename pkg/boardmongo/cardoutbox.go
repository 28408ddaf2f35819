package boardmongo

import (
	"context"
	"slices"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
)

const (
	collCardOutbox = "card_outbox"
	// indexChangesDue keeps new, waiting and rejected documents apart, so that a poll reads only those that are due.
	indexChangesDue    = "rejected_waiting_tenant"
	indexChangesOfCard = "tenant_key_version"

	// boardProbeMax is how many board changes a read of card changes looks at. If there are more, any tenant may have one.
	boardProbeMax = 16
)

var _ cardoutbox.Store = (*Store)(nil)

// changesDue matches the new documents, or the waiting ones that are due. A wrong mark hides no document.
func (s *Store) changesDue(waiting bool) bson.D {
	marks := bson.A{waitsBehind, waitsFirst}
	if !waiting {
		return bson.D{notRejected, {Key: fieldWaiting, Value: bson.D{{Key: "$nin", Value: marks}}}}
	}
	return bson.D{notRejected, {Key: fieldWaiting, Value: bson.D{{Key: "$in", Value: marks}}}, s.notLater()}
}

// OutboxesDue implements cardoutbox.Store.
func (s *Store) OutboxesDue(ctx context.Context) (due cardoutbox.Due, err error) {
	queries := []struct {
		coll   string
		filter bson.D
		found  *bool
	}{
		{collOutbox, bson.D{notRejected}, &due.Events},
		{collCardOutbox, s.changesDue(false), &due.NewChanges},
		{collCardOutbox, s.changesDue(true), &due.WaitingChanges},
		{collBoardOutbox, s.boardsDue(), &due.BoardChanges},
	}
	var stages mongo.Pipeline
	for i, q := range queries {
		stages = append(stages, branch(i, q.coll, anyMatch(q.filter))...)
	}
	docs, err := readOutbox(ctx, s, collOutbox, "", rawOf, stages)
	for _, doc := range docs {
		*queries[branchOf(doc, len(queries))].found = true
	}
	return due, err
}

// readChanges returns the first changes that match, with summaries in place of the large ones. The same command then
// looks for board changes that match boards, so it finds each one that was committed before a card's change and that
// is not yet applied. That stage can take no hint, but only one index of board_outbox fits it.
func (s *Store) readChanges(ctx context.Context, read sizedRead, boards bson.D) ([]cardoutbox.Entry, error) {
	read.coll = collCardOutbox
	read.inlineMax = cardoutbox.InlineMax
	read.summary = bounded("tenant_id", "key", "version", "delete", fieldWaiting, fieldSince, fieldRetryAt, fieldCause)
	read.summary = append(read.summary, bson.E{Key: "import", Value: bson.D{{Key: "$gt", Value: bson.A{"$import.board", nil}}}})
	read.probe = mongo.Pipeline{unionWith(collBoardOutbox, mongo.Pipeline{
		{{Key: "$match", Value: boards}},
		{{Key: "$limit", Value: boardProbeMax}},
		{{Key: "$project", Value: append(bounded("tenant_id"), bson.E{Key: "_id", Value: 0})}},
	})}
	entries, found, err := readProbed(ctx, s, read, changeEntry)
	for i := range entries {
		isOwn := func(board bson.Raw) bool { return outboxTenant(board) == entries[i].TenantID }
		entries[i].BoardsFirst = len(found) == boardProbeMax || slices.ContainsFunc(found, isOwn)
	}
	return entries, err
}

// CardOutboxPage implements cardoutbox.Store.
func (s *Store) CardOutboxPage(ctx context.Context, waiting bool, after *string, except []string) ([]cardoutbox.Entry, error) {
	page := sizedRead{index: indexChangesDue, filter: s.changesDue(waiting), units: outboxPage}
	read := func(r sizedRead) ([]cardoutbox.Entry, error) { return s.readChanges(ctx, r, bson.D{notRejected}) }
	return readPage(page, after, except, read, (*cardoutbox.Entry).Units)
}

// CardOutboxCount implements cardoutbox.Store.
func (s *Store) CardOutboxCount(ctx context.Context, tenantID string) (int, error) {
	return s.countOutbox(ctx, collCardOutbox, indexChangesDue, s.changesDue(false), tenantID)
}

// CardOutboxOfCard implements cardoutbox.Store.
func (s *Store) CardOutboxOfCard(ctx context.Context, tenantID, key string, after int64, limit int) ([]cardoutbox.Entry, error) {
	filter := bson.D{onlyOfTenant(tenantID), keyForms(key), {Key: "version", Value: bson.D{{Key: "$gt", Value: after}}}, notRejected}
	read := sizedRead{index: indexChangesOfCard, filter: filter, sort: asc("version"), units: limit}
	return s.readChanges(ctx, read, bson.D{notRejected, ofTenant(tenantID)})
}

// CardOutboxLoad implements cardoutbox.Store.
func (s *Store) CardOutboxLoad(ctx context.Context, summary *cardoutbox.Entry) (cardoutbox.Entry, error) {
	doc, err := s.loadSummarized(ctx, collCardOutbox, summary.Stored, summary.Size)
	if err != nil {
		return cardoutbox.Entry{}, err
	}
	entry := changeEntry(doc)
	if !summarizes(summary, &entry) {
		return cardoutbox.Entry{}, tracker.ErrNotFound
	}
	return entry, nil
}

// summarizes reports whether a document has the place among its card's changes that its summary had.
func summarizes(summary, doc *cardoutbox.Entry) bool {
	if doc.TenantID != summary.TenantID {
		return false
	}
	samePlace := doc.Change.Key == summary.Change.Key && doc.Change.Version == summary.Change.Version
	return samePlace || doc.Invalid != nil
}

// CardOutboxDelete implements cardoutbox.Store.
func (s *Store) CardOutboxDelete(ctx context.Context, entries []cardoutbox.Entry) (int, error) {
	docs := make([]bson.Raw, len(entries))
	for i := range entries {
		docs[i] = entries[i].Stored
	}
	return s.deleteAsRead(ctx, collCardOutbox, docs)
}

// CardOutboxDeleteBelow implements cardoutbox.Store.
func (s *Store) CardOutboxDeleteBelow(ctx context.Context, tenantID, key string, version int64) error {
	return s.deleteMany(ctx, collCardOutbox, bson.D{ofTenant(tenantID), keyForms(key), versionBelow(version)})
}

// CardOutboxPostpone implements cardoutbox.Store.
func (s *Store) CardOutboxPostpone(ctx context.Context, entries []cardoutbox.Entry) error {
	return postponeAsRead(ctx, s, collCardOutbox, entries, func(e *cardoutbox.Entry) (bson.Raw, cardoutbox.Wait) { return e.Stored, e.Wait })
}

// CardOutboxReject implements cardoutbox.Store.
func (s *Store) CardOutboxReject(ctx context.Context, entry *cardoutbox.Entry, tenantID, cause string) error {
	return s.rejectAsRead(ctx, collCardOutbox, entry.Stored, tenantID, cause)
}

// CardOutboxStuck implements cardoutbox.Store.
func (s *Store) CardOutboxStuck(ctx context.Context, tenantIDs []string, before time.Time) ([]cardoutbox.Stuck, error) {
	return s.readStuck(ctx, changeOutbox{coll: collCardOutbox, index: indexChangesDue, keyField: "key", tooLarge: errChangeTooLarge}, tenantIDs, before)
}
