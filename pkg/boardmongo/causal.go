package boardmongo

import (
	"context"
	"sync/atomic"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
)

// operationTime is the latest logical time in the server's responses. The zero value is ready to use.
type operationTime struct {
	latest atomic.Pointer[bson.Timestamp]
}

func (o *operationTime) advance(reply bson.Raw) {
	if t, i, ok := reply.Lookup("operationTime").TimestampOK(); ok {
		o.advanceTo(&bson.Timestamp{T: t, I: i})
	}
}

func (o *operationTime) advanceTo(at *bson.Timestamp) {
	for at != nil {
		old := o.latest.Load()
		if old != nil && !at.After(*old) || o.latest.CompareAndSwap(old, at) {
			return
		}
	}
}

// readOp is op for a read. A router hides elections, so no epoch shows that a new or deposed primary has
// responded from an older state. Instead, the read carries afterClusterTime: its shard waits until it has
// caught up with everything that this store has read or written before, on any shard (T7, E1).
func (s *Store) readOp(ctx context.Context) (context.Context, context.CancelFunc, error) {
	ctx, cancel := s.op(ctx)
	after := s.seen.latest.Load()
	if after == nil {
		return ctx, cancel, nil
	}
	if session := mongo.SessionFromContext(ctx); s.borrowed && session != nil {
		_ = session.AdvanceOperationTime(after) // fails only for a session that has ended
		return ctx, cancel, nil
	}
	session, err := s.client.StartSession()
	if err != nil {
		cancel()
		return nil, nil, err
	}
	end := func() {
		session.EndSession(ctx)
		cancel()
	}
	if err := session.AdvanceOperationTime(after); err != nil {
		end()
		return nil, nil, err
	}
	return mongo.NewSessionContext(ctx, session), end, nil
}

// borrowedOp is op for a borrowed client, which reports neither elections nor responses to the store. Each
// operation gets a session, whose time orders later reads as behind a router. The session also replaces the
// caller's, whose transaction must not capture the store's writes.
func (s *Store) borrowedOp(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(ctx, s.timeout)
	session, err := s.client.StartSession()
	if err != nil { // the client is closed, so the operation must fail
		cancel()
		return ctx, cancel
	}
	return mongo.NewSessionContext(ctx, session), func() {
		s.seen.advanceTo(session.OperationTime())
		session.EndSession(ctx)
		cancel()
	}
}
