package boardmongo

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/google/uuid"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// outboxDocumentMax is more than the BSON of any data within trigger.EventDataMaxBytes.
const outboxDocumentMax = 2 << 20

var (
	errOutboxTooLarge = tracker.Fieldf("data", "must have at most %d bytes", trigger.EventDataMaxBytes)
	errNotUTF8        = errors.New("has a string that is not UTF-8")
)

// document returns the event as it is inserted, once it has passed the checks that a replica will make.
func (e *OutboxEvent) document() (bson.Raw, error) {
	doc := bson.D{{Key: "_id", Value: e.ID}, {Key: "tenant_id", Value: e.TenantID}, {Key: "kind", Value: e.Kind}}
	if e.ID == "" {
		doc[0].Value = bson.NewObjectID()
	}
	if e.Card != "" {
		doc = append(doc, bson.E{Key: "card", Value: e.Card})
	}
	data := bson.D{{Key: "data", Value: e.Data}}
	if text, ok := e.Data.(json.RawMessage); ok && len(text) > 0 { // bson.Marshal would take it for binary data
		if !json.Valid(text) || bson.UnmarshalExtJSON(fmt.Appendf(nil, `{"data":%s}`, text), false, &data) != nil {
			return nil, tracker.Fieldf("data", "must be valid Extended JSON")
		}
	}
	raw, err := bson.Marshal(append(doc, data...))
	if err != nil {
		return nil, tracker.Fieldf("data", "can't be encoded as BSON: %v", err)
	}
	return raw, outboxEntry(raw).Invalid
}

// outboxEntry reads a document of the outbox, which may have any form.
func outboxEntry(doc bson.Raw) trigger.OutboxEntry {
	e := trigger.OutboxEntry{TenantID: outboxTenant(doc), Stored: doc}
	if e.Invalid = readOutboxEvent(&e, doc); e.Invalid != nil {
		e.Event.Data = nil // as JSON, it may be several times as large as the document
	}
	return e
}

func readOutboxEvent(e *trigger.OutboxEntry, doc bson.Raw) error {
	if storedSize(doc) > outboxDocumentMax {
		return errOutboxTooLarge
	}
	fields, err := doc.Elements()
	if err != nil {
		return err
	}
	for _, field := range fields {
		name, value := field.Key(), field.Value()
		switch {
		case isMapperField(name), value.Type == bson.TypeNull && name != "_id":
		case !slices.Contains([]string{"_id", "tenant_id", "kind", "card", "data", fieldRejected, fieldCause}, name):
			return tracker.Fieldf(fmt.Sprintf("%.40q", name), "unknown field: a document has _id, tenant_id, kind, card and data")
		case name == "_id":
			e.Scope, e.Event.ID, err = outboxID(value)
		case value.Type == bson.TypeNull || value.Type == bson.TypeUndefined: // as if it were absent
		case name == "tenant_id" && value.Type == bson.TypeObjectID:
		case name == "data":
			e.Event.Data, err = appendJSON(nil, value)
		case value.Type != bson.TypeString:
			return tracker.Fieldf(name, "must be a string, not %s", value.Type)
		}
		if err != nil {
			return tracker.Fieldf(name, "%v", err)
		}
	}
	if err := checkOutboxTenant(e.TenantID); err != nil {
		return err
	}
	e.CreatedAt = createdAt(doc.Lookup("_id"), fields)
	e.Event.Kind = tracker.Kind(textOf(doc, "kind"))
	e.Event.Card = textOf(doc, "card")
	return e.Event.Normalize()
}

// outboxID returns an _id as the id of an event. Each type has its own scope, but numbers share one, as in MongoDB.
func outboxID(id bson.RawValue) (scope, text string, err error) {
	if text, ok := id.StringValueOK(); ok {
		return collOutbox, text, nil
	}
	kind := id.Type
	if id.IsNumber() {
		kind = bson.TypeDouble
	}
	encoded, err := appendJSON(nil, id)
	return fmt.Sprintf("%s/%d", collOutbox, kind), strings.Trim(string(encoded), `"`), err
}

// appendJSON appends a value as the plain JSON that conditions and bots expect. Extended JSON would make an object
// of each date and id.
func appendJSON(out []byte, v bson.RawValue) ([]byte, error) {
	var text string
	switch v.Type {
	case bson.TypeEmbeddedDocument, bson.TypeArray:
		return appendMembers(out, v)
	case bson.TypeNull, bson.TypeUndefined:
		return append(out, "null"...), nil
	case bson.TypeBoolean:
		return strconv.AppendBool(out, v.Boolean()), nil
	case bson.TypeInt32, bson.TypeInt64:
		return strconv.AppendInt(out, v.AsInt64(), 10), nil
	case bson.TypeDouble:
		return appendEncoded(out, v.Double())
	case bson.TypeBinary:
		subtype, data := v.Binary()
		id, err := uuid.FromBytes(data)
		if subtype != bson.TypeBinaryUUID || err != nil {
			return appendEncoded(out, data)
		}
		text = id.String()
	case bson.TypeString:
		text = v.StringValue()
	case bson.TypeObjectID:
		text = v.ObjectID().Hex()
	case bson.TypeDateTime:
		text = v.Time().UTC().Format("2006-01-02T15:04:05.000Z")
	case bson.TypeDecimal128:
		text = v.Decimal128().String()
	default:
		return nil, fmt.Errorf("has a value of the type %s, which JSON lacks", v.Type)
	}
	return appendText(out, text)
}

// appendMembers appends a document or an array.
func appendMembers(out []byte, v bson.RawValue) ([]byte, error) {
	members, err := bson.Raw(v.Value).Elements()
	brackets := "{}"
	if v.Type == bson.TypeArray {
		brackets = "[]"
	}
	out = append(out, brackets[0])
	for i := 0; i < len(members) && err == nil; i++ {
		if i > 0 {
			out = append(out, ',')
		}
		if v.Type != bson.TypeArray {
			if out, err = appendText(out, members[i].Key()); err != nil {
				return nil, err
			}
			out = append(out, ':')
		}
		out, err = appendJSON(out, members[i].Value())
	}
	return append(out, brackets[1]), err
}

func appendText(out []byte, text string) ([]byte, error) {
	if !utf8.ValidString(text) {
		return nil, errNotUTF8
	}
	return appendEncoded(out, text)
}

// appendEncoded leaves <, > and & as they are.
func appendEncoded[T string | float64 | []byte](out []byte, value T) ([]byte, error) {
	buffer := bytes.NewBuffer(out)
	encoder := json.NewEncoder(buffer)
	encoder.SetEscapeHTML(false)
	if encoder.Encode(value) != nil {
		return nil, errors.New("has NaN or an infinite number, which JSON lacks")
	}
	return bytes.TrimSuffix(buffer.Bytes(), []byte("\n")), nil
}
