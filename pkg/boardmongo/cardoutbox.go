package boardmongo

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/base/cardoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
)

const (
	collCardOutbox = "card_outbox"
	// indexChangesDue keeps new, waiting and rejected documents apart, so that a poll reads only those that are due.
	indexChangesDue    = "rejected_waiting_tenant"
	indexChangesOfCard = "tenant_key_version"

	// The fields that mark a waiting document, beside fieldCause.
	fieldWaiting = "_waiting"
	fieldSince   = "_since"
	fieldRetryAt = "_retry_at"

	// The values of fieldWaiting.
	waitsFirst  = "first"
	waitsBehind = "behind"

	// changeCountsMax limits the index keys that CardOutboxCounts reads.
	changeCountsMax = 5000
)

var _ cardoutbox.Store = (*Store)(nil)

// changesDue matches the new documents, or the waiting ones that are due. A wrong mark hides no document.
func (s *Store) changesDue(waiting bool) bson.D {
	marks := bson.A{waitsBehind, waitsFirst}
	if !waiting {
		return bson.D{notRejected, {Key: fieldWaiting, Value: bson.D{{Key: "$nin", Value: marks}}}}
	}
	notLater := bson.D{{Key: "$not", Value: bson.D{{Key: "$gt", Value: s.Now()}}}}
	return bson.D{notRejected, {Key: fieldWaiting, Value: bson.D{{Key: "$in", Value: marks}}}, {Key: fieldRetryAt, Value: notLater}}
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
	}
	noFields := bson.D{{Key: "_id", Value: 0}, {Key: "found", Value: bson.D{{Key: "$literal", Value: true}}}}
	var stages mongo.Pipeline
	for i, q := range queries {
		first := mongo.Pipeline{{{Key: "$match", Value: q.filter}}, {{Key: "$limit", Value: 1}}, {{Key: "$project", Value: noFields}}}
		stages = append(stages, branch(i, q.coll, first)...)
	}
	docs, err := readOutbox(ctx, s, collOutbox, "", rawOf, stages)
	for _, doc := range docs {
		*queries[branchOf(doc, len(queries))].found = true
	}
	return due, err
}

// readChanges returns the first changes that match, with summaries in place of the large ones. sort may be nil.
func (s *Store) readChanges(ctx context.Context, index string, filter, sort bson.D, units int) ([]cardoutbox.Entry, error) {
	summary := bounded("tenant_id", "key", "version", "delete", fieldWaiting, fieldSince, fieldRetryAt, fieldCause)
	summary = append(summary, bson.E{Key: "import", Value: bson.D{{Key: "$gt", Value: bson.A{"$import.board", nil}}}})
	read := sizedRead{coll: collCardOutbox, index: index, filter: filter, sort: sort, units: units, inlineMax: cardoutbox.InlineMax, summary: summary}
	return readSized(ctx, s, read, changeEntry)
}

// CardOutboxPage implements cardoutbox.Store.
func (s *Store) CardOutboxPage(ctx context.Context, waiting bool, after *string, except []string) ([]cardoutbox.Entry, error) {
	return s.readChanges(ctx, indexChangesDue, append(s.changesDue(waiting), otherTenants(after, except)), nil, outboxPage)
}

// CardOutboxCount implements cardoutbox.Store.
func (s *Store) CardOutboxCount(ctx context.Context, tenantID string) (int, error) {
	return s.countOutbox(ctx, collCardOutbox, indexChangesDue, append(s.changesDue(false), bson.E{Key: "tenant_id", Value: tenantID}))
}

// CardOutboxCounts implements cardoutbox.Store. It reads only the index, and counts the keys itself, because $group is
// many times slower on a busy server.
func (s *Store) CardOutboxCounts(ctx context.Context, tenantID string, keys []string) (map[string]int, error) {
	counts := make(map[string]int)
	count := func(cur *mongo.Cursor) (struct{}, error) {
		counts[keyText(cur.Current.Lookup("key"))]++
		return struct{}{}, nil
	}
	counted, err := readOutbox(ctx, s, collCardOutbox, indexChangesOfCard, count, mongo.Pipeline{
		{{Key: "$match", Value: bson.D{{Key: "tenant_id", Value: tenantID}, keyForms(keys...)}}},
		{{Key: "$limit", Value: changeCountsMax}},
		{{Key: "$project", Value: bson.D{{Key: "_id", Value: 0}, {Key: "key", Value: 1}}}},
	})
	if err != nil || len(counted) == changeCountsMax {
		return nil, err
	}
	return counts, nil
}

// CardOutboxOfCard implements cardoutbox.Store.
func (s *Store) CardOutboxOfCard(ctx context.Context, tenantID, key string, after int64, limit int) ([]cardoutbox.Entry, error) {
	// An array that contains the tenant would match too, and its document must not be shown to that tenant.
	tenant := bson.D{{Key: "$eq", Value: tenantID}, {Key: "$not", Value: bson.D{{Key: "$type", Value: "array"}}}}
	filter := bson.D{{Key: "tenant_id", Value: tenant}, keyForms(key), {Key: "version", Value: bson.D{{Key: "$gt", Value: after}}}, notRejected}
	return s.readChanges(ctx, indexChangesOfCard, filter, asc("version"), limit)
}

// CardOutboxLoad implements cardoutbox.Store.
func (s *Store) CardOutboxLoad(ctx context.Context, summary *cardoutbox.Entry) (cardoutbox.Entry, error) {
	id := bson.D{{Key: "$eq", Value: bson.Raw(summary.Stored).Lookup("_id")}}
	fits := bson.D{{Key: "$lte", Value: bson.A{rootSize, summary.Size + cardoutbox.MarksMax}}}
	decode := func(cur *mongo.Cursor) (cardoutbox.Entry, error) { return changeEntry(slices.Clone(cur.Current)), nil }
	found, err := readOutbox(ctx, s, collCardOutbox, indexID, decode, mongo.Pipeline{
		{{Key: "$match", Value: bson.D{{Key: "_id", Value: id}, notRejected, {Key: "$expr", Value: fits}}}},
	})
	if err != nil {
		return cardoutbox.Entry{}, err
	}
	if len(found) == 0 || !summarizes(summary, &found[0]) {
		return cardoutbox.Entry{}, tracker.ErrNotFound
	}
	return found[0], nil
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
	lower := bson.D{{Key: "$not", Value: bson.D{{Key: "$gte", Value: version}}}}
	return s.deleteMany(ctx, collCardOutbox, bson.D{{Key: "tenant_id", Value: tenantID}, keyForms(key), {Key: "version", Value: lower}})
}

// CardOutboxPostpone implements cardoutbox.Store.
func (s *Store) CardOutboxPostpone(ctx context.Context, entries []cardoutbox.Entry) error {
	if len(entries) == 0 {
		return nil
	}
	models := make([]mongo.WriteModel, len(entries))
	for i := range entries {
		models[i] = mongo.NewUpdateOneModel().SetFilter(asRead(entries[i].Stored)).SetUpdate(waitUpdate(entries[i].Wait)).SetHint(indexID)
	}
	if _, err := s.bulkWrite(ctx, collCardOutbox, models); err != nil {
		return fmt.Errorf("postpone documents of %s: %w", collCardOutbox, err)
	}
	return nil
}

func waitUpdate(w cardoutbox.Wait) bson.D {
	if w.RetryAt.IsZero() {
		return setUnset(nil, []string{fieldWaiting, fieldSince, fieldRetryAt, fieldCause})
	}
	mark := waitsFirst
	if w.Cause == "" {
		mark = waitsBehind
	}
	return setUnset(bson.D{
		{Key: fieldWaiting, Value: mark}, {Key: fieldSince, Value: w.Since}, {Key: fieldRetryAt, Value: w.RetryAt}, {Key: fieldCause, Value: w.Cause},
	}, nil)
}

// CardOutboxReject implements cardoutbox.Store.
func (s *Store) CardOutboxReject(ctx context.Context, entry *cardoutbox.Entry, tenantID, cause string) error {
	return s.rejectAsRead(ctx, collCardOutbox, entry.Stored, tenantID, cause)
}

// CardOutboxStuck implements cardoutbox.Store. It reads at most two pages of each tenant.
func (s *Store) CardOutboxStuck(ctx context.Context, tenantIDs []string, before time.Time) (out []cardoutbox.Stuck, err error) {
	longWaiting := bson.D{notRejected, {Key: fieldWaiting, Value: waitsFirst}, {Key: fieldSince, Value: bson.D{{Key: "$lte", Value: before}}}}
	for _, q := range []outboxSample{
		{coll: collCardOutbox, index: indexChangesDue, tenantField: fieldRejected, fields: []string{"key", fieldCause}},
		{coll: collCardOutbox, index: indexChangesDue, tenantField: "tenant_id", fields: []string{"key", "version", fieldCause, fieldSince}, filter: longWaiting},
	} {
		err := s.sampleOutbox(ctx, q, tenantIDs, func(doc bson.Raw, more bool) {
			out = append(out, cardoutbox.Stuck{
				TenantID: shownText(textOf(doc, q.tenantField)), Key: shownText(keyText(doc.Lookup("key"))), ID: shownText(shellID(doc.Lookup("_id"))),
				Cause: shownText(cmp.Or(textOf(doc, fieldCause), errChangeTooLarge.Error())), Version: pendingVersion(doc), Since: timeOf(doc, fieldSince), More: more,
			})
		})
		if err != nil {
			return nil, err
		}
	}
	return out, nil
}

// purgeCardOutbox deletes all of a tenant's documents.
func (s *Store) purgeCardOutbox(ctx context.Context, tenantID string) error {
	for _, field := range []string{"tenant_id", fieldRejected} {
		if err := s.deleteMany(ctx, collCardOutbox, bson.D{{Key: field, Value: tenantID}}); err != nil {
			return fmt.Errorf("purge %s of tenant %s: %w", collCardOutbox, tenantID, err)
		}
	}
	return nil
}
