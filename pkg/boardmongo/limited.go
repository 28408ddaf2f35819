package boardmongo

import (
	"bytes"
	"context"
	"errors"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// sharedBytesMax bounds the documents of a lookup that is limited.
const sharedBytesMax = 2 * bytelimit.Page

var (
	// errEnough ends a read with the documents that it has.
	errEnough = errors.New("the read has reached its limit")
	// errTooLarge makes each caller of a limited lookup read by itself, within its own limit.
	errTooLarge = errors.New("the documents are too large for a shared read")
)

// The projections for bytelimit.Bare.
var (
	bareEvent = without("body", "files", "data", "payload")
	bareCard  = without("comments", "body", "files", "pending.body", "pending.files")
)

func without(fields ...string) (projection bson.D) {
	for _, field := range fields {
		projection = append(projection, bson.E{Key: field, Value: 0})
	}
	return projection
}

// withinLimit returns decode for a read that ends at the bytelimit of its context.
func withinLimit[T any](ctx context.Context, decode func(*mongo.Cursor) (T, error)) func(*mongo.Cursor) (T, error) {
	limit := bytelimit.Of(ctx)
	return func(cur *mongo.Cursor) (none T, _ error) {
		if !limit.Take(len(cur.Current)) {
			return none, errEnough
		}
		return decode(cur)
	}
}

// reader returns the function that takes the lookup's documents from their cursor.
func (l lookup) reader() func(*mongo.Cursor) (bson.Raw, error) {
	if !l.limited {
		return rawOf
	}
	total := 0
	return func(cur *mongo.Cursor) (bson.Raw, error) {
		total += len(cur.Current)
		if total > sharedBytesMax {
			return nil, errTooLarge
		}
		return rawOf(cur)
	}
}

// shareTexts lets a row's event use the long texts of the previous row's, if those are equal. One event can have
// a thousand rows.
func shareTexts(e, previous *trigger.Event) {
	if e.Payload == previous.Payload {
		e.Payload = previous.Payload
	}
	if len(e.Data) > 0 && bytes.Equal(e.Data, previous.Data) {
		e.Data = previous.Data
	}
	if e.Body != nil && previous.Body != nil && *e.Body == *previous.Body {
		*e.Body = *previous.Body
	}
}
