package boardmongo

import (
	"context"
	"errors"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/base/batch"
)

// InsertTogether inserts a document for each key, as calls that share a command. It returns the keys that
// were inserted, and those that their callers would have to send.
func (s *Store) InsertTogether(ctx context.Context, coll string, keys []string) (inserted, left []string, err error) {
	var calls []*batch.Call[write, bool]
	for _, key := range keys {
		raw, err := bson.Marshal(bson.M{"_id": key})
		if err != nil {
			return nil, nil, err
		}
		calls = append(calls, &batch.Call[write, bool]{In: write{coll: coll, keys: []string{key}, docs: []bson.Raw{raw}}})
	}
	err = s.writeTogether(ctx, calls)
	for _, c := range calls {
		if c.Out {
			inserted = append(inserted, c.In.keys...)
		}
		if errors.Is(c.Err, errNotSent) {
			left = append(left, c.In.keys...)
		}
	}
	return inserted, left, err
}
