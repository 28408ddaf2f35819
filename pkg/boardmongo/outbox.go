package boardmongo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	collOutbox  = "event_outbox"
	indexOutbox = "rejected_tenant"

	// The fields that mark a rejected document. The first has the tenant that may see it, or "". Its name must
	// be no longer than tenant_id: see rejectAsRead.
	fieldRejected = "_rejected"
	fieldCause    = "_cause"

	// outboxPage is how many small documents one command reads.
	outboxPage = cardoutbox.PageUnits
	// outboxCountMax keeps OutboxCount from timing out.
	outboxCountMax = 1_000_000

	codeDocumentTooLarge = 10334
	codeUpdateTooLarge   = 17419
)

var (
	_ trigger.EventOutbox   = (*Store)(nil)
	_ trigger.OutboxCounter = (*Store)(nil)
)

// notRejected matches the documents whose mark is no string, so that a wrong mark is rejected, not hidden.
var notRejected = bson.E{Key: fieldRejected, Value: bson.D{{Key: "$not", Value: bson.D{{Key: "$gte", Value: ""}}}}}

// OutboxWaiting implements trigger.EventOutbox.
func (s *Store) OutboxWaiting(ctx context.Context, after *string, except []string) ([]trigger.OutboxEntry, error) {
	page := sizedRead{coll: collOutbox, index: indexOutbox, filter: bson.D{notRejected}, units: outboxPage, inlineMax: outboxDocumentMax, summary: bounded("tenant_id")}
	return readPage(page, after, except, func(r sizedRead) ([]trigger.OutboxEntry, error) { return readSized(ctx, s, r, outboxEntry) },
		func(e *trigger.OutboxEntry) int { return s.OutboxUnits(e.Stored) })
}

// OutboxCount implements trigger.OutboxCounter.
func (s *Store) OutboxCount(ctx context.Context, tenantID string) (int, error) {
	return s.countOutbox(ctx, collOutbox, indexOutbox, bson.D{notRejected}, tenantID)
}

// asRead matches a document unless it has changed since it was read. Of a document that may not fit into
// a command, or of a summary, it compares only the size.
func asRead(stored bson.Raw) bson.D {
	same := bson.A{"$$ROOT", bson.D{{Key: "$literal", Value: stored}}}
	if comparesSize(stored) {
		same = bson.A{rootSize, storedSize(stored)}
	}
	return bson.D{{Key: "_id", Value: bson.D{{Key: "$eq", Value: stored.Lookup("_id")}}}, {Key: "$expr", Value: bson.D{{Key: "$eq", Value: same}}}}
}

func comparesSize(stored bson.Raw) bool {
	return len(stored) > outboxDocumentMax || summarizedSize(stored) > 0
}

// OutboxDelete implements trigger.EventOutbox.
func (s *Store) OutboxDelete(ctx context.Context, entries []trigger.OutboxEntry) (int, error) {
	docs := make([]bson.Raw, len(entries))
	for i := range entries {
		docs[i] = entries[i].Stored
	}
	return s.deleteAsRead(ctx, collOutbox, docs)
}

// OutboxReject implements trigger.EventOutbox.
func (s *Store) OutboxReject(ctx context.Context, entry *trigger.OutboxEntry, tenantID, cause string) error {
	return s.rejectAsRead(ctx, collOutbox, entry.Stored, tenantID, cause)
}

// rejectAsRead marks a document as rejected. In one that is too large for the mark, it renames tenant_id.
func (s *Store) rejectAsRead(ctx context.Context, coll string, doc bson.Raw, tenantID, cause string) (err error) {
	mark := bson.D{{Key: fieldRejected, Value: tenantID}, {Key: fieldCause, Value: cause}}
	updates := []bson.D{{{Key: "$set", Value: mark}}}
	switch {
	case hasObjectIDTenant(doc): // the mark must be a string, and only the empty one is sure to fit
		for _, viewer := range []string{tenantID, ""} {
			updates = append(updates, setUnset(bson.D{{Key: fieldRejected, Value: viewer}}, []string{"tenant_id"}))
		}
	case outboxTenant(doc) != "":
		updates = append(updates, bson.D{{Key: "$rename", Value: bson.D{{Key: "tenant_id", Value: fieldRejected}}}})
	}
	for _, update := range updates {
		_, err = s.updateOne(ctx, coll, asRead(doc), update)
		if !hasCode(err, codeDocumentTooLarge) && !hasCode(err, codeUpdateTooLarge) {
			break
		}
	}
	return err
}

// OutboxRejected implements trigger.EventOutbox. It reads at most one page of each tenant.
func (s *Store) OutboxRejected(ctx context.Context, tenantIDs []string) (out []trigger.OutboxRejection, err error) {
	rejected := outboxSample{coll: collOutbox, index: indexOutbox, tenantField: fieldRejected, fields: []string{fieldCause}}
	err = s.sampleOutbox(ctx, rejected, tenantIDs, func(doc bson.Raw, more bool) {
		r := trigger.OutboxRejection{
			TenantID: shownText(textOf(doc, fieldRejected)), Cause: shownText(cmp.Or(textOf(doc, fieldCause), errOutboxTooLarge.Error())),
			FirstID: shownText(shellID(doc.Lookup("_id"))), AtLeast: more,
		}
		i := slices.IndexFunc(out, func(o trigger.OutboxRejection) bool { return o.TenantID == r.TenantID && o.Cause == r.Cause })
		if i < 0 {
			i = len(out)
			out = append(out, r)
		}
		out[i].Count++
	})
	return out, err
}

// outboxSample selects some fields of the documents that an index has in the order of their tenantField.
type outboxSample struct {
	coll, index, tenantField string
	filter                   bson.D
	fields                   []string
}

// sampleOutbox visits at most one page of each tenant, or with nil of all. more says that the tenant may have others.
func (s *Store) sampleOutbox(ctx context.Context, q outboxSample, tenantIDs []string, visit func(doc bson.Raw, more bool)) error {
	from := bson.E{Key: "$gte", Value: ""}
	for {
		tenants := bson.D{from}
		if tenantIDs != nil {
			tenants = append(tenants, in(tenantIDs)...)
		}
		page, err := readOutbox(ctx, s, q.coll, q.index, rawOf, mongo.Pipeline{
			{{Key: "$match", Value: append(bson.D{{Key: q.tenantField, Value: tenants}}, q.filter...)}},
			{{Key: "$limit", Value: outboxPage}},
			{{Key: "$project", Value: append(bounded(q.tenantField), bounded(q.fields...)...)}},
		})
		if err != nil || len(page) == 0 {
			return err
		}
		full := len(page) == outboxPage
		last := textOf(page[len(page)-1], q.tenantField)
		for _, doc := range page {
			visit(doc, full && textOf(doc, q.tenantField) == last)
		}
		if !full {
			return nil
		}
		from = bson.E{Key: "$gt", Value: last}
	}
}

// shownText cuts a text that the sender may have written.
func shownText(text string) string { return fmt.Sprintf("%.300s", text) }

// shellID returns an _id as one types it in mongosh, where a string finds no ObjectId or UUID.
func shellID(id bson.RawValue) string {
	text, err := appendJSON(nil, id)
	subtype, _, _ := id.BinaryOK()
	switch {
	case err != nil:
		return id.String()
	case id.Type == bson.TypeObjectID:
		return fmt.Sprintf("ObjectId(%s)", text)
	case subtype == bson.TypeBinaryUUID:
		return fmt.Sprintf("UUID(%s)", text)
	}
	return string(text)
}

// purgeOutbox deletes a tenant's rejected documents. Its waiting ones are rejected once its deletion has begun.
func (s *Store) purgeOutbox(ctx context.Context, tenantID string) error {
	if err := s.deleteMany(ctx, collOutbox, bson.D{{Key: fieldRejected, Value: tenantID}}); err != nil {
		return fmt.Errorf("purge %s of tenant %s: %w", collOutbox, tenantID, err)
	}
	return nil
}

// OutboxEvent is a custom event for InsertEvent.
type OutboxEvent struct {
	// ID makes the event count once, however often it is inserted. If it is empty, the event gets a new ObjectID.
	ID       string
	TenantID string
	// Kind is a prefix of your own, a dot and a name, such as order.paid.
	Kind string
	// Card is optional: a card's name, its id or one of its links.
	Card string
	// Data is optional: a value for bson.Marshal, or a json.RawMessage, which is read as Extended JSON.
	Data any
}

// InsertEvent inserts an event into the collection event_outbox of triggerd's database db, within the transaction
// of ctx. Once that has committed, a replica turns it into a custom event (docs/event-outbox.md).
//
// It returns a *tracker.FieldError for an invalid event. It reads nothing, so it does not check that the tenant
// and the card exist.
func InsertEvent(ctx context.Context, db *mongo.Database, event OutboxEvent) error {
	doc, err := event.document()
	if err == nil {
		err = insertInTransaction(ctx, db.Collection(collOutbox), doc)
	}
	if err != nil {
		return fmt.Errorf("insert an event: %w", err)
	}
	return nil
}

func insertInTransaction(ctx context.Context, outbox *mongo.Collection, doc bson.Raw) error {
	if session := mongo.SessionFromContext(ctx); session == nil || !session.TransactionRunning() {
		return errors.New("the context has no transaction: pass the one that WithTransaction gives to its callback")
	}
	_, err := outbox.InsertOne(ctx, doc)
	return err
}
