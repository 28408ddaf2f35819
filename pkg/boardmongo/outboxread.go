package boardmongo

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
)

const (
	// outboxBatch is the number of documents in one response. As many keys are smaller than a card's chunk.
	outboxBatch = 1000
	// fieldSize is the first field of a summary. No sender can imitate one, because MongoDB stores _id first.
	fieldSize = "_size"
	// boundedFieldMax is more than the size of any valid field that a summary or a sample has.
	boundedFieldMax = 2 << 10
)

// rootSize is the expression for the size of a stored document.
var rootSize = bson.D{{Key: "$bsonSize", Value: "$$ROOT"}}

// readOutbox runs a pipeline on an outbox, with the named index if there is one. Every read of an outbox uses it.
//
// The driver sends the context's deadline as maxTimeMS with every command but find and aggregate, and only aggregate
// accepts it as an option. Without it, the server may continue a query whose client has already sent the next one.
func readOutbox[T any](ctx context.Context, s *Store, coll, index string, decode func(*mongo.Cursor) (T, error), stages mongo.Pipeline) ([]T, error) {
	out, err := readEach(ctx, s, coll, decode, func(ctx context.Context, c *mongo.Collection) (*mongo.Cursor, error) {
		deadline, _ := ctx.Deadline()
		millis := min(max(time.Until(deadline).Milliseconds(), 1), math.MaxInt32)
		opts := options.Aggregate().SetBatchSize(outboxBatch).SetCustom(bson.M{"maxTimeMS": millis}) //nolint:staticcheck // the driver has no other way
		if index != "" {
			opts.SetHint(index)
		}
		return c.Aggregate(ctx, stages, opts)
	})
	if index != "" && hasCode(err, codeBadValue) { // the server rejects the hint
		return nil, &cardoutbox.MissingIndexError{Collection: coll, Index: index}
	}
	return out, err
}

// sizedRead reads the first documents that match, up to a number of units (see cardoutbox.UnitBytes).
type sizedRead struct {
	coll, index string
	// sort is nil for the order of the index. A sort by tenant would read the whole backlog once any document has had
	// an array as its tenant_id.
	filter, sort bson.D
	units        int
	// inlineMax is the size above which a document is replaced by its size, its _id and the fields of summary.
	inlineMax int
	summary   bson.D
	// probe is nil, or stages that run once the documents were read. They add results without the field doc.
	probe mongo.Pipeline
}

// pipeline repeats each document once for each of its units, so that $limit counts bytes, and then keeps the first copy.
func (r *sizedRead) pipeline() mongo.Pipeline {
	summary := append(bson.D{{Key: fieldSize, Value: rootSize}, {Key: "_id", Value: "$_id"}}, r.summary...)
	isLarge := bson.D{{Key: "$gt", Value: bson.A{rootSize, r.inlineMax}}}
	shown := bson.D{{Key: "$cond", Value: bson.A{isLarge, summary, "$$ROOT"}}}
	unitsOf := func(size bson.D, unit int) bson.D {
		return bson.D{{Key: "$ceil", Value: bson.D{{Key: "$divide", Value: bson.A{size, unit}}}}}
	}
	units := bson.D{{Key: "$max", Value: bson.A{
		unitsOf(bson.D{{Key: "$bsonSize", Value: "$$shown"}}, cardoutbox.UnitBytes), unitsOf(rootSize, cardoutbox.UnitScanBytes),
	}}}
	withUnits := bson.D{{Key: "$let", Value: bson.D{
		{Key: "vars", Value: bson.D{{Key: "shown", Value: shown}}},
		{Key: "in", Value: bson.D{{Key: "doc", Value: "$$shown"}, {Key: "unit", Value: bson.D{{Key: "$range", Value: bson.A{0, units}}}}}},
	}}}
	stages := mongo.Pipeline{{{Key: "$match", Value: r.filter}}}
	if r.sort != nil {
		stages = append(stages, bson.D{{Key: "$sort", Value: r.sort}})
	}
	stages = append(stages,
		bson.D{{Key: "$limit", Value: r.units}},
		bson.D{{Key: "$replaceWith", Value: withUnits}},
		bson.D{{Key: "$unwind", Value: "$unit"}},
		bson.D{{Key: "$limit", Value: r.units}},
		bson.D{{Key: "$match", Value: bson.D{{Key: "unit", Value: 0}}}},
	)
	return append(stages, r.probe...)
}

func unionWith(coll string, stages mongo.Pipeline) bson.D {
	return bson.D{{Key: "$unionWith", Value: bson.D{{Key: "coll", Value: coll}, {Key: "pipeline", Value: stages}}}}
}

// anyMatch returns stages with one small result if any document matches.
func anyMatch(filter bson.D) mongo.Pipeline {
	noFields := bson.D{{Key: "_id", Value: 0}, {Key: "found", Value: bson.D{{Key: "$literal", Value: true}}}}
	return mongo.Pipeline{{{Key: "$match", Value: filter}}, {{Key: "$limit", Value: 1}}, {{Key: "$project", Value: noFields}}}
}

// readSized decodes a copy of each document or summary, so that none keeps the whole response in memory.
func readSized[T any](ctx context.Context, s *Store, r sizedRead, decode func(bson.Raw) T) ([]T, error) {
	out, _, err := readProbed(ctx, s, r, decode)
	return out, err
}

// readProbed is readSized, and also returns the results of the read's probe.
func readProbed[T any](ctx context.Context, s *Store, r sizedRead, decode func(bson.Raw) T) (out []T, probed []bson.Raw, err error) {
	_, err = readOutbox(ctx, s, r.coll, r.index, func(cur *mongo.Cursor) (none struct{}, _ error) {
		if doc, ok := cur.Current.Lookup("doc").DocumentOK(); ok {
			out = append(out, decode(slices.Clone(doc)))
		} else {
			probed = append(probed, slices.Clone(cur.Current))
		}
		return none, nil
	}, r.pipeline())
	if err != nil {
		return nil, nil, err
	}
	return out, probed, nil
}

// bounded returns expressions for some fields that leave out a large value.
func bounded(fields ...string) bson.D {
	out := make(bson.D, len(fields))
	for i, field := range fields {
		size := bson.D{{Key: "$bsonSize", Value: bson.D{{Key: "v", Value: "$" + field}}}}
		isSmall := bson.D{{Key: "$lte", Value: bson.A{size, boundedFieldMax}}}
		out[i] = bson.E{Key: field, Value: bson.D{{Key: "$cond", Value: bson.A{isSmall, "$" + field, "$$REMOVE"}}}}
	}
	return out
}

// summarizedSize returns the size of the document that a summary stands for, and 0 for a whole document.
func summarizedSize(doc bson.Raw) int {
	first, err := doc.IndexErr(0)
	if err != nil || first.Key() != fieldSize {
		return 0
	}
	size, _ := first.Value().AsInt64OK()
	return int(size)
}

// storedSize returns the size of a document in the database. doc may be its summary.
func storedSize(doc bson.Raw) int { return cmp.Or(summarizedSize(doc), len(doc)) }
