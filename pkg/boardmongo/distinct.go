package boardmongo

import (
	"context"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// A read is no snapshot. If a concurrent write changes a field of the index, the document moves, and the scan meets it
// twice or not at all. The lists of due lanes, heads and cards are hints, whose callers tolerate both. The other
// lists drop the repeats here.

// distinct returns up to limit documents, or all if limit is 0. A repeated document keeps its first place, with its
// latest content. Callers take a short page for the last one, so a full page that had repeats is read again, longer.
func distinct[T any, K comparable](limit int, keyOf func(*T) K, read func(limit int) ([]T, error)) ([]T, error) {
	for asked := limit; ; asked *= 2 {
		found, err := read(asked)
		if err != nil {
			return nil, err
		}
		full := limit > 0 && len(found) >= asked
		found = dropRepeats(found, keyOf)
		switch {
		case limit > 0 && len(found) >= limit:
			return found[:limit], nil
		case !full:
			return found, nil
		}
	}
}

// dropRepeats works in place.
func dropRepeats[T any, K comparable](found []T, keyOf func(*T) K) []T {
	if len(found) < 2 {
		return found
	}
	places := make(map[K]int, len(found))
	for i := range found {
		key := keyOf(&found[i])
		place, repeated := places[key]
		if !repeated {
			place = len(places)
			places[key] = place
		}
		if place != i {
			found[place] = found[i]
		}
	}
	return found[:len(places)]
}

// findDistinctRows is findRows for a scan of an index with a field that changes. limit replaces that of opts.
func (s *Store) findDistinctRows(ctx context.Context, filter bson.D, limit int, opts ...options.Lister[options.FindOptions]) ([]trigger.Effect, error) {
	return distinct(limit, func(row *trigger.Effect) string { return row.ID }, func(limit int) ([]trigger.Effect, error) {
		return s.findRows(ctx, filter, append(opts, options.Find().SetLimit(int64(limit)))...)
	})
}
