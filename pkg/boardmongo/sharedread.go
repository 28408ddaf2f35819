package boardmongo

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/service/bsondoc"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// maxShared is the most documents that a call reads or writes in a shared command.
const maxShared = 32

// lookup is a read that concurrent calls of all tenants can share: it finds the documents whose field has
// one of some values. All lookups of one collection and field must be equal.
type lookup struct {
	coll, field string
	and         bson.D // further conditions
	projection  bson.D
}

// keyPrefix is the field of a lookup whose values are tenants. It finds all their documents, ordered by key.
const keyPrefix = "_id prefix"

// findShared returns the documents with the values, which must be distinct. The read begins after the
// call, so it sees every write that was acknowledged before (T7, W6).
func (s *Store) findShared(ctx context.Context, l lookup, tenantID string, values ...string) ([]bson.Raw, error) {
	ctx, cancel := s.op(ctx)
	defer cancel()
	key := l.coll + " " + l.field + " " + s.shardKey(l.coll, tenantID)
	group := &s.reads
	if l.coll == collTokens {
		group = &s.tokenReads
	}
	return group.Do(ctx, key, tenantID, values, func(ctx context.Context, calls []*batch.Call[[]string, []bson.Raw]) error {
		var all []string
		for _, c := range calls {
			all = append(all, c.In...)
		}
		slices.Sort(all)
		found, err := s.lookUp(ctx, l, tenantID, slices.Compact(all))
		for _, c := range calls {
			for _, value := range c.In {
				c.Out = append(c.Out, found[value]...)
			}
		}
		return err
	})
}

// lookUp sends the read, and returns the documents by value.
func (s *Store) lookUp(ctx context.Context, l lookup, tenantID string, values []string) (map[string][]bson.Raw, error) {
	ctx, cancel, err := s.readOp(ctx)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", l.coll, err)
	}
	defer cancel()
	opts := options.Find()
	if l.projection != nil {
		opts.SetProjection(l.projection)
	}
	// The server skips query planning for one value of a unique field, unless a batch size is set.
	var match any = values[0]
	if len(values) > 1 || l.and != nil || l.field == keyPrefix {
		match = in(values)
		opts.SetBatchSize(findBatch)
	}
	var filter bson.D
	switch l.field {
	case "_id":
		filter = s.byID(l.coll, tenantID, match)
	case keyPrefix:
		ranges := make(bson.A, len(values))
		for i, id := range values {
			ranges[i] = idsAfter(id, "")
		}
		filter = bson.D{{Key: "$or", Value: ranges}}
		opts.SetSort(asc("_id")).SetHint(indexID)
	default:
		filter = bson.D{{Key: l.field, Value: match}}
	}
	cur, err := s.db.Collection(l.coll).Find(ctx, append(filter, l.and...), opts)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", l.coll, err)
	}
	docs, err := readCursor(ctx, l.coll, cur, func(cur *mongo.Cursor) (bson.Raw, error) { return slices.Clone(cur.Current), nil })
	found := make(map[string][]bson.Raw, len(values))
	for _, raw := range docs {
		value := l.valueOf(raw)
		found[value] = append(found[value], raw)
	}
	return found, err
}

// valueOf returns the value by which the lookup has found a document.
func (l lookup) valueOf(raw bson.Raw) string {
	if l.field == keyPrefix {
		tenantID, _, _ := strings.Cut(textOf(raw, "_id"), "/")
		return tenantID
	}
	return textOf(raw, l.field)
}

// textOf returns a field of a document, or "" if it is not a string.
func textOf(raw bson.Raw, field string) string {
	text, _ := raw.Lookup(field).StringValueOK()
	return text
}

// decodeAll decodes the result of findShared. Each caller decodes its own documents, so that a damaged
// one affects no other tenant (T6).
func decodeAll[T any](docs []bson.Raw, err error) ([]T, error) {
	if err != nil {
		return nil, err
	}
	out := make([]T, len(docs))
	for i, raw := range docs {
		if err := bsondoc.Unmarshal(raw, &out[i]); err != nil {
			return nil, fmt.Errorf("decode %s: %w", textOf(raw, "_id"), err)
		}
	}
	return out, nil
}

// decodeOne is decodeAll for at most one document. It returns tracker.ErrNotFound if there is none.
func decodeOne[T any](coll string, docs []bson.Raw, err error) (*T, error) {
	found, err := decodeAll[T](docs, err)
	if err != nil {
		return nil, err
	}
	if len(found) == 0 {
		return nil, fmt.Errorf("%s: %w", coll, tracker.ErrNotFound)
	}
	return &found[0], nil
}
