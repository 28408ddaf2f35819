package boardmongo

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/google/uuid"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/model/changejson"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// structureMax limits a change apart from its texts. No valid one comes near it, and lists take many times their size
// once they are decoded.
const structureMax = 1 << 20

var errChangeTooLarge = tracker.Fieldf("body", "a change can have at most %d bytes in all", changejson.MaxBytes)

// InsertCardChange inserts a change into the collection card_outbox of triggerd's database db, within the transaction
// of ctx. Once that has committed, a replica applies the change (docs/reference/card-changes.md).
//
// It returns a *tracker.FieldError for an invalid change. It reads nothing, so it does not check the version, or that
// the tenant, the board and the column exist.
func InsertCardChange(ctx context.Context, db *mongo.Database, tenantID string, change tracker.CardChange) error {
	doc, err := changeDocument(tenantID, &change)
	if err == nil {
		err = insertInTransaction(ctx, db.Collection(collCardOutbox), doc)
	}
	if err != nil {
		return fmt.Errorf("insert a card's change: %w", err)
	}
	return nil
}

// changeDocument returns a change as it is inserted, once it has passed the checks that a replica will make.
func changeDocument(tenantID string, change *tracker.CardChange) (bson.Raw, error) {
	if err := change.Validate(); err != nil {
		return nil, err
	}
	text, err := json.Marshal(change)
	if err != nil {
		return nil, err
	}
	doc, err := tenantDocument(tenantID, text)
	if err != nil {
		return nil, err
	}
	return doc, changeEntry(doc).Invalid
}

// tenantDocument returns the JSON of a change as a document of an outbox.
func tenantDocument(tenantID string, text json.RawMessage) (bson.Raw, error) {
	var fields bson.D
	if err := bson.UnmarshalExtJSON(text, false, &fields); err != nil {
		return nil, err
	}
	return bson.Marshal(append(bson.D{{Key: "_id", Value: bson.NewObjectID()}, {Key: "tenant_id", Value: tenantID}}, fields...))
}

// changeEntry reads a document of card_outbox, which may have any form.
func changeEntry(doc bson.Raw) cardoutbox.Entry {
	e := cardoutbox.Entry{ID: doc.Lookup("_id").String(), TenantID: outboxTenant(doc), Stored: doc, Size: summarizedSize(doc)}
	var marksMax int
	e.Wait, marksMax = waitOf(doc)
	if storedSize(doc) > changejson.MaxBytes+marksMax {
		e.Invalid = errChangeTooLarge
		return e
	}
	if e.IsSummary() {
		e.Change = summarizedChange(doc)
		e.Invalid = checkOutboxTenant(e.TenantID)
		return e
	}
	room := structureMax
	if field := overflowingField("", doc, &room); field != "" {
		e.Change = summarizedChange(doc)
		e.Invalid = tracker.Fieldf(fmt.Sprintf("%.60q", field), "is too long: apart from its texts, a change can have at most %d bytes", structureMax)
		return e
	}
	elements, damaged := doc.Elements()
	e.CreatedAt = createdAt(doc.Lookup("_id"), elements)
	long := make(changejson.LongTexts)
	fields, unreadable := changeFields("", elements, long)
	e.Change, e.Invalid = changejson.Read(fields)
	long.Restore(&e.Change)
	e.Invalid = cmp.Or(damaged, checkOutboxTenant(e.TenantID), unreadable, e.Invalid)
	if e.Invalid == nil && keyText(doc.Lookup("key")) != e.Change.Key {
		e.Invalid = tracker.Fieldf("key", "must be a string, an integer, an ObjectId or a standard UUID")
	}
	return e
}

// summarizedChange returns what a summary says about its change.
func summarizedChange(summary bson.Raw) tracker.CardChange {
	change := tracker.CardChange{Key: keyText(summary.Lookup("key"))}
	change.Version, _ = summary.Lookup("version").AsInt64OK()
	change.Delete, _ = summary.Lookup("delete").BooleanOK()
	if imports, _ := summary.Lookup("import").BooleanOK(); imports {
		change.Import = &tracker.CardContent{}
	}
	return change
}

func timeOf(doc bson.Raw, field string) time.Time {
	at, _ := doc.Lookup(field).TimeOK()
	return at.UTC()
}

// envelopeFields are the fields of a document that are no part of its change.
var envelopeFields = []string{"_id", "tenant_id", fieldRejected, fieldCause, fieldWaiting, fieldSince, fieldRetryAt}

// isSkipped reports whether a field is no part of the change. path is its name, after those of its parents.
func isSkipped(name, path string, value bson.RawValue) bool {
	if path == "import.created_at" { // a mapper may write it too, in a form of its own
		_, isTime := importedTime(value)
		return !isTime
	}
	return slices.Contains(envelopeFields, name) || (isMapperField(name) && path != "version")
}

// isoLayouts are RFC 3339, and the forms of ISO 8601 that Java and Python write. A time without a zone is in UTC.
var isoLayouts = []string{time.RFC3339, "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05"}

// importedTime reads a BSON date, or a string in one of isoLayouts.
func importedTime(value bson.RawValue) (time.Time, bool) {
	text, isString := value.StringValueOK()
	if !isString {
		return value.TimeOK()
	}
	for _, layout := range isoLayouts {
		if at, err := time.Parse(layout, text); err == nil {
			return at, true
		}
	}
	return time.Time{}, false
}

func isContent(path string, t bson.Type) bool {
	return (path == "create" || path == "import" || path == "state") && t == bson.TypeEmbeddedDocument
}

func isText(name string, t bson.Type) bool {
	return (name == "title" || name == "body" || name == "comment") && t == bson.TypeString
}

// overflowingField takes what changeFields would decode from room, and returns the field that does not fit, or "".
func overflowingField(prefix string, doc bson.Raw, room *int) string {
	if prefix == "" && len(doc) <= *room {
		return ""
	}
	for element := range elementsOf(doc) {
		name, value := element.Key(), element.Value()
		path := prefix + name
		*room -= len(element) - len(value.Value)
		switch {
		case isSkipped(name, path, value), isText(name, value.Type):
		case isContent(path, value.Type):
			if field := overflowingField(path+".", value.Document(), room); field != "" {
				return field
			}
		default:
			*room -= len(value.Value)
		}
		if *room < 0 {
			return path
		}
	}
	return ""
}

// changeFields returns the fields of a change, or of its create, import or state, without what object mappers add.
func changeFields(prefix string, elements []bson.RawElement, long changejson.LongTexts) (_ changejson.Object, first error) {
	fields := make(changejson.Object)
	for _, element := range elements {
		name, value := element.Key(), element.Value()
		path := prefix + name
		var err error
		switch {
		case isSkipped(name, path, value):
		case isText(name, value.Type):
			text := value.StringValue()
			if !utf8.ValidString(text) {
				err = tracker.Fieldf(path, "%v", errNotUTF8)
				break
			}
			fields[name], err = appendText(nil, long.Shorten(text))
		case name == "due" && value.Type == bson.TypeDateTime:
			fields[name], err = appendText(nil, value.Time().UTC().Format(time.DateOnly))
		case path == "import.created_at":
			at, _ := importedTime(value)
			fields[name], err = appendText(nil, at.UTC().Format(time.RFC3339Nano))
		case isContent(path, value.Type):
			fields[name], err = contentJSON(path, value.Document(), long)
		default:
			if fields[name], err = appendJSON(nil, value); err != nil {
				err = tracker.Fieldf(fmt.Sprintf("%.60s", path), "%v", err)
			}
		}
		first = cmp.Or(first, err)
	}
	return fields, first
}

// contentJSON returns a create, an import or a state. Mongoose stores an unset one with only its empty lists: that is null.
func contentJSON(path string, doc bson.Raw, long changejson.LongTexts) (json.RawMessage, error) {
	elements, damaged := doc.Elements()
	fields, err := changeFields(path+".", elements, long)
	if err = cmp.Or(damaged, err); err != nil {
		return nil, err
	}
	unset := len(fields) > 0
	for _, value := range fields {
		unset = unset && string(value) == "[]"
	}
	if unset {
		fields = nil
	}
	return json.Marshal(fields)
}

// keyText returns a stored key as a string; "" unless it is among the keyForms of that string.
func keyText(v bson.RawValue) string {
	if text, ok := v.StringValueOK(); ok {
		return text
	}
	if id, ok := v.ObjectIDOK(); ok {
		return id.Hex()
	}
	if subtype, data, _ := v.BinaryOK(); subtype == bson.TypeBinaryUUID && len(data) == len(uuid.Nil) {
		return uuid.UUID(data).String()
	}
	n, ok := v.AsInt64OK()
	if fraction, isDouble := v.DoubleOK(); !ok || (isDouble && fraction != float64(n)) {
		return ""
	}
	return strconv.FormatInt(n, 10)
}

// keyForms matches each value that stands for one of the keys. MongoDB compares numbers of all types.
func keyForms(keys ...string) bson.E {
	forms := bson.A{}
	for _, key := range keys {
		forms = append(forms, key)
		if n, err := strconv.ParseInt(key, 10, 64); err == nil && strconv.FormatInt(n, 10) == key {
			forms = append(forms, n)
		}
		if id, ok := objectIDOf(key); ok {
			forms = append(forms, id)
		}
		if id, err := uuid.Parse(key); err == nil && id.String() == key {
			forms = append(forms, bson.Binary{Subtype: bson.TypeBinaryUUID, Data: id[:]})
		}
	}
	return bson.E{Key: "key", Value: bson.D{{Key: "$in", Value: forms}}}
}
