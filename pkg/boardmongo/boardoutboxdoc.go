package boardmongo

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"iter"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/x/bsonx/bsoncore"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/model/changejson"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Values take many times their size once they are decoded. No valid board change comes near these limits.
const (
	// boardFieldsMax limits the fields of a change, and those of each entry of its lists.
	boardFieldsMax = 16
	// boardValueMax limits each value that is neither a list nor a display name, and each field's name.
	boardValueMax = 4 << 10
)

var errBoardChangeTooLarge = tracker.Fieldf("people", "a board change can have at most %d bytes in all", changejson.MaxBytes)

// boardListsMax has the most entries of each list of a board change.
var boardListsMax = map[string]int{"columns": tracker.ColumnsMax, "people": tracker.BoardPeopleMax, "labels": tracker.BoardLabelsMax}

// InsertBoardChange inserts a board's snapshot into the collection board_outbox of triggerd's database db, within the
// transaction of ctx. Once that has committed, a replica applies the snapshot, and does so before it applies the card
// changes of the same or a later transaction (docs/reference/board-changes.md).
//
// It returns a *tracker.FieldError for an invalid change. It reads nothing, so it does not check the version, or that
// the tenant exists.
func InsertBoardChange(ctx context.Context, db *mongo.Database, tenantID string, change tracker.BoardChange) error {
	doc, err := boardDocument(tenantID, &change)
	if err == nil {
		err = insertInTransaction(ctx, db.Collection(collBoardOutbox), doc)
	}
	if err != nil {
		return fmt.Errorf("insert a board's change: %w", err)
	}
	return nil
}

// boardDocument returns a change as it is inserted, once it has passed the checks that a replica will make.
func boardDocument(tenantID string, change *tracker.BoardChange) (bson.Raw, error) {
	if err := change.Validate(); err != nil {
		return nil, err
	}
	text, err := json.Marshal(change.Normalized())
	if err != nil {
		return nil, err
	}
	doc, err := tenantDocument(tenantID, text)
	if err != nil {
		return nil, err
	}
	return doc, boardEntry(doc).Invalid
}

// boardEntry reads a document of board_outbox, which may have any form.
func boardEntry(doc bson.Raw) cardoutbox.BoardEntry {
	e := cardoutbox.BoardEntry{TenantID: outboxTenant(doc), Stored: doc, Size: summarizedSize(doc)}
	var marksMax int
	e.Wait, marksMax = waitOf(doc)
	switch {
	case storedSize(doc) > changejson.MaxBytes+marksMax:
		e.Invalid = errBoardChangeTooLarge
	case e.IsSummary():
		e.Invalid = checkOutboxTenant(e.TenantID)
	default:
		fields, unreadable := boardFields("", doc)
		if e.Invalid = cmp.Or(checkOutboxTenant(e.TenantID), unreadable); e.Invalid == nil {
			e.Change, e.Invalid = changejson.ReadBoard(fields)
		}
	}
	if e.Invalid != nil || e.IsSummary() {
		e.Change = tracker.BoardChange{Board: keyText(doc.Lookup("board")), Version: pendingVersion(doc)}
	}
	return e
}

// elementsOf yields the elements of a document or an array, without collecting them.
func elementsOf(doc bson.Raw) iter.Seq[bson.RawElement] {
	return func(yield func(bson.RawElement) bool) {
		const lengthBytes = 4
		element, rest, ok := bsoncore.ReadElement(doc[lengthBytes:])
		for ok && yield(bson.RawElement(element)) {
			element, rest, ok = bsoncore.ReadElement(rest)
		}
	}
}

// boardFields returns the fields of a board change, or of an entry of its lists, without what object mappers add.
func boardFields(prefix string, doc bson.Raw) (changejson.Object, error) {
	fields := make(changejson.Object)
	for element := range elementsOf(doc) {
		name, value := element.Key(), element.Value()
		path := prefix + name
		isAbsent := value.Type == bson.TypeNull || value.Type == bson.TypeUndefined
		if isAbsent || isSkipped(name, path, value) {
			continue
		}
		if len(fields) == boardFieldsMax { // some are unknown, and the reader names one of those
			break
		}
		var err error
		if most, isList := boardListsMax[path]; isList && value.Type == bson.TypeArray {
			fields[name], err = boardListJSON(path, value.Value, most)
		} else {
			fields[fmt.Sprintf("%.*s", boardValueMax, name)], err = boardValueJSON(name, path, value)
		}
		if err != nil {
			return nil, err
		}
	}
	return fields, nil
}

func boardListJSON(path string, array bson.Raw, most int) (json.RawMessage, error) {
	entries := []json.RawMessage{} // an empty list differs from an absent one
	size := 0
	for element := range elementsOf(array) {
		if len(entries) == most {
			return nil, tracker.Fieldf(path, "must have at most %d entries", most)
		}
		at := fmt.Sprintf("%s[%d]", path, len(entries))
		doc, ok := element.Value().DocumentOK()
		if !ok {
			return nil, tracker.Fieldf(at, "must be an object with an id")
		}
		fields, err := boardFields(at+".", doc)
		if err != nil {
			return nil, err
		}
		entry, err := json.Marshal(fields)
		if err != nil {
			return nil, err
		}
		if size += len(entry); size > changejson.MaxBytes {
			return nil, tracker.Fieldf(path, "is too long: at most %d bytes as JSON", changejson.MaxBytes)
		}
		entries = append(entries, entry)
	}
	return json.Marshal(entries)
}

func boardValueJSON(name, path string, value bson.RawValue) (json.RawMessage, error) {
	isDisplayName := name == "title" || name == "name" || name == "group"
	if text, ok := value.StringValueOK(); ok && isDisplayName {
		return appendText(nil, tracker.DisplayName(text))
	}
	field := fmt.Sprintf("%.60s", path)
	if len(value.Value) > boardValueMax {
		return nil, tracker.Fieldf(field, "is too long")
	}
	text, err := appendJSON(nil, value)
	if err != nil {
		return nil, tracker.Fieldf(field, "%v", err)
	}
	return text, nil
}
