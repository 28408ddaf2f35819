package boardmongo

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/model/changejson"
)

// pendingVersionsMax limits the index keys that one command of PendingVersions reads.
const pendingVersionsMax = 2000

var _ cardoutbox.PendingReader = (*Store)(nil)

// PendingVersions implements cardoutbox.PendingReader. It sends one command, unless the cards have thousands of
// documents. It then halves the keys, so that one card's backlog hides no other card's documents.
func (s *Store) PendingVersions(ctx context.Context, tenantID string, keys []string) (map[string]cardoutbox.Pending, error) {
	covered := append(asc("tenant_id", "key", "version"), bson.E{Key: "_id", Value: 0})
	docs, truncated, err := s.readPending(ctx, tenantID, bson.D{keyForms(keys...)}, covered, pendingVersionsMax)
	if err != nil {
		return nil, err
	}
	byKey := make(map[string]cardoutbox.Pending)
	if truncated && len(keys) > 1 {
		for half := range slices.Chunk(keys, (len(keys)+1)/2) {
			found, err := s.PendingVersions(ctx, tenantID, half)
			if err != nil {
				return nil, err
			}
			maps.Copy(byKey, found)
		}
		return byKey, nil
	}
	for _, doc := range docs {
		key := keyText(doc.Lookup("key"))
		pending := byKey[key]
		pending.Truncated = truncated
		if version := pendingVersion(doc); version > 0 {
			pending.Versions = append(pending.Versions, version)
		} else {
			pending.Unversioned = true
		}
		byKey[key] = pending
	}
	return byKey, nil
}

// PendingDocument implements cardoutbox.PendingReader.
func (s *Store) PendingDocument(ctx context.Context, tenantID, key string, version int64) (_ cardoutbox.PendingDocument, found bool, _ error) {
	const limit = 5
	filter := bson.D{keyForms(key), {Key: "version", Value: version}}
	if version == 0 {
		isCount := bson.D{{Key: "$gte", Value: 1}, {Key: "$not", Value: bson.D{{Key: "$type", Value: "array"}}}}
		isWhole := bson.D{{Key: "$eq", Value: bson.A{"$version", bson.D{{Key: "$convert", Value: bson.D{
			{Key: "input", Value: "$version"}, {Key: "to", Value: "long"}, {Key: "onError", Value: 0},
		}}}}}}
		readable := bson.D{{Key: "version", Value: isCount}, {Key: "$expr", Value: isWhole}}
		filter = bson.D{keyForms(key), {Key: "$nor", Value: bson.A{readable}}}
	}
	docs, _, err := s.readPending(ctx, tenantID, filter, bounded("tenant_id", fieldRejected, fieldCause, fieldSince), limit)
	if err != nil || len(docs) == 0 {
		return cardoutbox.PendingDocument{}, false, err
	}
	doc := docs[0]
	out := cardoutbox.PendingDocument{ID: shownText(shellID(doc.Lookup("_id"))), Cause: shownText(textOf(doc, fieldCause)), Since: timeOf(doc, fieldSince)}
	if _, out.Rejected = doc.Lookup(fieldRejected).StringValueOK(); out.Rejected {
		out.Cause = cmp.Or(out.Cause, errChangeTooLarge.Error())
	}
	return out, true, nil
}

// readPending returns some fields of a tenant's documents. That includes those whose tenant_id rejectAsRead has renamed.
func (s *Store) readPending(ctx context.Context, tenantID string, filter, fields bson.D, limit int) (docs []bson.Raw, truncated bool, err error) {
	matching := func(tenant bson.E, fields bson.D) mongo.Pipeline {
		return mongo.Pipeline{{{Key: "$match", Value: append(bson.D{tenant}, filter...)}}, {{Key: "$limit", Value: limit}}, {{Key: "$project", Value: fields}}}
	}
	withMark := fields
	if !slices.ContainsFunc(fields, func(field bson.E) bool { return field.Key == fieldRejected }) {
		withMark = append(asc(fieldRejected), fields...)
	}
	stages := matching(ofTenant(tenantID), fields)
	stages = append(stages, branch(1, collCardOutbox, matching(bson.E{Key: "tenant_id", Value: nil}, withMark))...)
	docs, err = readOutbox(ctx, s, collCardOutbox, "", rawOf, stages)
	if err != nil {
		return nil, false, fmt.Errorf("read the pending changes of tenant %s: %w", tenantID, err)
	}
	truncated = len(docs) >= limit
	return slices.DeleteFunc(docs, func(doc bson.Raw) bool { // the filter also matches an array that contains the tenant
		return cmp.Or(outboxTenant(doc), textOf(doc, fieldRejected)) != tenantID
	}), truncated, nil
}

// pendingVersion returns a document's version as changeEntry reads it; 0 if it can't be read.
func pendingVersion(doc bson.Raw) int64 {
	value := doc.Lookup("version")
	if !value.IsNumber() {
		return 0
	}
	text, err := appendJSON(nil, value)
	if err != nil {
		return 0
	}
	change, _ := changejson.Read(changejson.Object{"version": text}) // it lacks a key, so it is invalid in any case
	return max(change.Version, 0)
}
