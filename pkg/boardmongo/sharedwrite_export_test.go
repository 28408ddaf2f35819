package boardmongo

import (
	"context"
	"errors"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/store/chain"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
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

// ResendCardInsert inserts a keyed card as if its shared command had failed.
func (s *Store) ResendCardInsert(ctx context.Context, w tracker.CardWrite) (applied, unknown bool) {
	insert, err := s.cardInsert(w)
	if err == nil {
		applied, err = s.writeAgain(ctx, insert)
	}
	return applied, errors.Is(err, errUnconfirmed)
}

// ResendMove sends a move's chain as if its shared command had failed after some of its writes.
func (s *Store) ResendMove(ctx context.Context, w chain.MoveWrite, after chain.Progress) (chain.Progress, error) {
	links, err := chainStore{s}.moveLinks(w)
	if err != nil {
		return 0, err
	}
	s.writeChained(ctx, links[:after]...)
	resent := &writeChain{links: links}
	err = s.sendChain(ctx, &batch.Call[write, bool]{In: write{chain: resent}, Resent: true})
	return chain.Progress(resent.applied.Load()), err
}

// ResendHeadUpdate is HeadUpdate for a write that was applied, and whose response was lost.
func (s *Store) ResendHeadUpdate(ctx context.Context, have, next *trigger.Head) (bool, error) {
	w, _ := cursorWrite(have, next, 0)
	if _, err := s.writeAlone(ctx, w); err != nil {
		return false, err
	}
	return s.writeAgain(ctx, w)
}

// SplitDisplacedMoves returns which of some merged cursor moves have an unknown outcome, if the statement has changed
// so many heads, and no proof is left.
func (s *Store) SplitDisplacedMoves(ctx context.Context, tenantIDs []string, modified int64) (unknown []bool) {
	m := &merge{modified: modified}
	for _, tenantID := range tenantIDs {
		w, _ := cursorWrite(&trigger.Head{TenantID: tenantID}, &trigger.Head{Cursor: 1}, 0)
		m.calls = append(m.calls, &batch.Call[write, bool]{In: w})
	}
	s.splitResult(ctx, m, false)
	for _, c := range m.calls {
		unknown = append(unknown, errors.Is(c.Err, errUnconfirmed))
	}
	return unknown
}
