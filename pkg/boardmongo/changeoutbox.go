package boardmongo

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// This file has what card_outbox and board_outbox share.

const (
	// The fields that mark a waiting document, beside fieldCause.
	fieldWaiting = "_waiting"
	fieldSince   = "_since"
	fieldRetryAt = "_retry_at"

	// The values of fieldWaiting. Only a document with the first can be stuck.
	waitsFirst  = "first"
	waitsBehind = "behind"
)

// notLater matches the documents whose retry is not in the future.
func (s *Store) notLater() bson.E {
	return bson.E{Key: fieldRetryAt, Value: bson.D{{Key: "$not", Value: bson.D{{Key: "$gt", Value: s.Now()}}}}}
}

// versionBelow matches a lower version, and a version that is no number.
func versionBelow(version int64) bson.E {
	return bson.E{Key: "version", Value: bson.D{{Key: "$not", Value: bson.D{{Key: "$gte", Value: version}}}}}
}

// waitOf returns a document's wait, and the bytes that its marks may add to its size.
func waitOf(doc bson.Raw) (wait cardoutbox.Wait, marksMax int) {
	mark := textOf(doc, fieldWaiting)
	if mark == "" {
		return wait, 0
	}
	wait = cardoutbox.Wait{Since: timeOf(doc, fieldSince), RetryAt: timeOf(doc, fieldRetryAt), Cause: textOf(doc, fieldCause)}
	wait.Transient = mark == waitsBehind && wait.Cause != ""
	return wait, cardoutbox.MarksMax
}

// loadSummarized reads the document of a summary. It returns tracker.ErrNotFound if that is gone, rejected or larger.
func (s *Store) loadSummarized(ctx context.Context, coll string, summary bson.Raw, size int) (bson.Raw, error) {
	id := bson.D{{Key: "$eq", Value: summary.Lookup("_id")}}
	fits := bson.D{{Key: "$lte", Value: bson.A{rootSize, size + cardoutbox.MarksMax}}}
	found, err := readOutbox(ctx, s, coll, indexID, rawOf, mongo.Pipeline{
		{{Key: "$match", Value: bson.D{{Key: "_id", Value: id}, notRejected, {Key: "$expr", Value: fits}}}},
	})
	if err != nil {
		return nil, err
	}
	if len(found) == 0 {
		return nil, tracker.ErrNotFound
	}
	return found[0], nil
}

// postponeAsRead stores the wait of each entry, whose parts are returned by of.
func postponeAsRead[E any](ctx context.Context, s *Store, coll string, entries []E, of func(*E) (bson.Raw, cardoutbox.Wait)) error {
	if len(entries) == 0 {
		return nil
	}
	docsByUpdate := make(map[string][]bson.Raw)
	for i := range entries {
		doc, wait := of(&entries[i])
		update, err := bson.Marshal(waitUpdate(doc, wait))
		if err != nil {
			return err
		}
		docsByUpdate[string(update)] = append(docsByUpdate[string(update)], doc)
	}
	var models []mongo.WriteModel
	for update, docs := range docsByUpdate {
		for _, filter := range allAsRead(docs) {
			models = append(models, mongo.NewUpdateManyModel().SetFilter(filter).SetUpdate(bson.Raw(update)).SetHint(indexID))
		}
	}
	if _, err := s.bulkWrite(ctx, coll, models); err != nil {
		return fmt.Errorf("postpone documents of %s: %w", coll, err)
	}
	return nil
}

func waitUpdate(doc bson.Raw, w cardoutbox.Wait) bson.D {
	if w.RetryAt.IsZero() {
		return setUnset(nil, []string{fieldWaiting, fieldSince, fieldRetryAt, fieldCause})
	}
	mark := waitsFirst
	if w.Cause == "" || w.Transient {
		mark = waitsBehind
	}
	fields := bson.D{{Key: fieldWaiting, Value: mark}, {Key: fieldSince, Value: w.Since}, {Key: fieldRetryAt, Value: w.RetryAt}, {Key: fieldCause, Value: w.Cause}}
	if hasObjectIDTenant(doc) { // readStuck finds only strings
		fields = append(fields, bson.E{Key: "tenant_id", Value: outboxTenant(doc)})
	}
	return setUnset(fields, nil)
}

// changeOutbox describes a collection of changes for readStuck.
type changeOutbox struct {
	coll, index, keyField string
	// tooLarge is the cause of a document that had no room for one.
	tooLarge error
}

// readStuck returns the rejected documents, and then those that began to wait before a time. It reads at most two pages
// of each tenant.
func (s *Store) readStuck(ctx context.Context, o changeOutbox, tenantIDs []string, before time.Time) (out []cardoutbox.Stuck, err error) {
	longWaiting := bson.D{notRejected, {Key: fieldWaiting, Value: waitsFirst}, {Key: fieldSince, Value: bson.D{{Key: "$lte", Value: before}}}}
	for _, q := range []outboxSample{
		{coll: o.coll, index: o.index, tenantField: fieldRejected, fields: []string{o.keyField, fieldCause}},
		{coll: o.coll, index: o.index, tenantField: "tenant_id", fields: []string{o.keyField, "version", fieldCause, fieldSince}, filter: longWaiting},
	} {
		err := s.sampleOutbox(ctx, q, tenantIDs, func(doc bson.Raw, more bool) {
			out = append(out, cardoutbox.Stuck{
				TenantID: shownText(textOf(doc, q.tenantField)), Key: shownText(keyText(doc.Lookup(o.keyField))), ID: shownText(shellID(doc.Lookup("_id"))),
				Cause: shownText(cmp.Or(textOf(doc, fieldCause), o.tooLarge.Error())), Version: pendingVersion(doc), Since: timeOf(doc, fieldSince), More: more,
			})
		})
		if err != nil {
			return nil, err
		}
	}
	return out, nil
}

// purgeChanges deletes all of a tenant's documents.
func (s *Store) purgeChanges(ctx context.Context, coll, tenantID string) error {
	for _, filter := range []bson.D{{notRejected, ofTenant(tenantID)}, {{Key: fieldRejected, Value: ""}, ofTenant(tenantID)}, {{Key: fieldRejected, Value: tenantID}}} {
		if err := s.deleteMany(ctx, coll, filter); err != nil {
			return fmt.Errorf("purge %s of tenant %s: %w", coll, tenantID, err)
		}
	}
	return nil
}
