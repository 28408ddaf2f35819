package boardmongo

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/store/bsondoc"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// maxShared is the most documents that a call reads or writes in a shared command.
const maxShared = 32

// lookup is a read that concurrent calls of all tenants can share: it finds the documents whose field has
// one of some values. All lookups of one collection, field and summary name must be equal.
type lookup struct {
	coll, field string
	and         bson.D // further conditions
	projection  bson.D
	unique      bool // no two documents have the same value
	limited     bool // it returns errTooLarge beyond sharedBytesMax
	summary     summary
}

// summary has stages that follow a lookup's projection. Their results must have the lookup's field.
type summary struct {
	name   string
	stages mongo.Pipeline
}

// keyPrefix is the field of a lookup whose values are tenants. It finds all their documents, ordered by key.
const keyPrefix = "_id prefix"

// query is a lookup with its values, which must be distinct.
type query struct {
	lookup
	values []string
}

// findShared returns the documents with the values. The read begins after the call, so it sees every
// write that was acknowledged before (T7, W6).
func (s *Store) findShared(ctx context.Context, l lookup, tenantID string, values ...string) ([]bson.Raw, error) {
	docs, err := s.findTogether(ctx, tenantID, query{l, values})
	if err != nil {
		return nil, err
	}
	return docs[0], nil
}

// findTogether is findShared for several collections, in one command. It returns the documents of each query.
func (s *Store) findTogether(ctx context.Context, tenantID string, queries ...query) ([][]bson.Raw, error) {
	ctx, cancel := s.op(ctx)
	defer cancel()
	var key strings.Builder
	for _, q := range queries {
		key.WriteString(q.coll + " " + q.field + q.summary.name + ";")
	}
	group := &s.reads
	if queries[0].coll == collTokens {
		group = &s.tokenReads
	}
	return group.Do(ctx, key.String(), tenantID, queries, func(ctx context.Context, calls []*batch.Call[[]query, [][]bson.Raw]) error {
		var merged []query
		for i, q := range queries {
			var all []string
			for _, c := range calls {
				all = append(all, c.In[i].values...)
			}
			if slices.Sort(all); len(all) > 0 {
				merged = append(merged, query{q.lookup, slices.Compact(all)})
			}
		}
		found, err := s.lookUp(ctx, merged)
		if errors.Is(err, errTooLarge) { // repeating the lookup would not help
			for _, c := range calls {
				c.Err = errTooLarge
			}
			return nil
		}
		for _, c := range calls {
			c.Out = make([][]bson.Raw, len(queries))
			for i, q := range c.In {
				for _, value := range q.values {
					c.Out[i] = append(c.Out[i], found[foundBy{q.coll, value}]...)
				}
			}
		}
		return err
	})
}

// foundBy is a collection, and a value of its query.
type foundBy struct{ coll, value string }

// lookUp sends the read, and returns the documents by value.
func (s *Store) lookUp(ctx context.Context, queries []query) (map[foundBy][]bson.Raw, error) {
	docs, err := readEach(ctx, s, queries[0].coll, queries[0].reader(), func(ctx context.Context, c *mongo.Collection) (*mongo.Cursor, error) {
		if len(queries) == 1 && queries[0].summary.stages == nil {
			return c.Find(ctx, s.filterFor(queries[0]), s.findOptions(queries[0]))
		}
		return c.Aggregate(ctx, s.union(queries), options.Aggregate().SetBatchSize(findBatch))
	})
	byQuery := make([][]bson.Raw, len(queries))
	byQuery[0] = docs[:0] // in place, because the first query may find a thousand triggers
	for _, raw := range docs {
		i := branchOf(raw, len(queries))
		byQuery[i] = append(byQuery[i], raw)
	}
	found := make(map[foundBy][]bson.Raw)
	for i, q := range queries {
		if len(q.values) == 1 {
			found[foundBy{q.coll, q.values[0]}] = byQuery[i]
			continue
		}
		for _, raw := range byQuery[i] {
			by := foundBy{q.coll, q.valueOf(raw)}
			found[by] = append(found[by], raw)
		}
	}
	return found, err
}

func rawOf(cur *mongo.Cursor) (bson.Raw, error) { return slices.Clone(cur.Current), nil }

func (s *Store) filterFor(q query) bson.D {
	switch q.field {
	case "_id":
		return append(s.byKeys(q.coll, q.values), q.and...)
	case keyPrefix:
		if len(q.values) == 1 {
			return append(idsAfter(q.values[0], ""), q.and...)
		}
		ranges := make(bson.A, len(q.values))
		for i, id := range q.values {
			ranges[i] = idsAfter(id, "")
		}
		return append(bson.D{{Key: "$or", Value: ranges}}, q.and...)
	}
	return append(bson.D{{Key: q.field, Value: oneOf(q.values)}}, q.and...)
}

// oneOf is in, but an equality for a single value. On a unique index, the server then plans no query.
func oneOf(values []string) bson.D {
	if len(values) == 1 {
		return bson.D{{Key: "$eq", Value: values[0]}}
	}
	return in(values)
}

// findsOne reports whether the query names one value of a unique index.
func (q query) findsOne() bool { return len(q.values) == 1 && (q.unique || q.field == "_id") }

func (s *Store) findOptions(q query) *options.FindOptionsBuilder {
	opts := options.Find()
	if !q.findsOne() { // a batch size would make the server plan the query
		opts.SetBatchSize(findBatch)
	}
	if q.projection != nil {
		opts.SetProjection(q.projection)
	}
	if q.field == keyPrefix {
		opts.SetSort(asc("_id")).SetHint(indexID)
	}
	if q.field == "_id" && s.isSharded(q.coll) { // otherwise the server tries each index that begins with tenant_id
		opts.SetHint(indexID)
	}
	return opts
}

// union returns the pipeline that finds the documents of all queries, on the collection of the first.
func (s *Store) union(queries []query) (all mongo.Pipeline) {
	for i, q := range queries {
		stages := mongo.Pipeline{{{Key: "$match", Value: s.filterFor(q)}}}
		if q.field == keyPrefix {
			stages = append(stages, bson.D{{Key: "$sort", Value: asc("_id")}})
		}
		if q.projection != nil {
			stages = append(stages, bson.D{{Key: "$project", Value: q.projection}})
		}
		stages = append(stages, q.summary.stages...)
		all = append(all, branch(i, q.coll, stages)...)
	}
	return all
}

// branchField is the index of a document's branch, in the result of a union. The first branch's have none.
const branchField = "_query"

// branch returns the stages that add the results of the i-th pipeline to a union.
func branch(i int, coll string, stages mongo.Pipeline) mongo.Pipeline {
	if i == 0 {
		return stages
	}
	stages = append(stages, bson.D{{Key: "$set", Value: bson.D{{Key: branchField, Value: i}}}})
	return mongo.Pipeline{unionWith(coll, stages)}
}

// branchOf returns which of n branches has found a document.
func branchOf(raw bson.Raw, n int) int {
	if n == 1 || !bytes.Contains(raw, []byte(branchField)) { // much cheaper than a failed lookup
		return 0
	}
	i, _ := raw.Lookup(branchField).AsInt64OK()
	return min(max(int(i), 0), n-1)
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
