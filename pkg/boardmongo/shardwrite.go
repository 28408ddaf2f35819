package boardmongo

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A router sends an ordered command in pieces, one after the other, and begins a piece wherever the shard changes. So
// the shared writes of a sharded collection are unordered: the router then sends one command to each of their shards.
// Each statement names one tenant, because a router sends a statement for several shards to all, and doesn't repeat it
// if a chunk has moved.

// needsOrder reports whether an insert must stop at its first rejected document.
func (w write) needsOrder() bool { return len(w.docs) > 1 && !w.unordered && !w.concurrent }

// areConcurrent reports whether events have no order among them: a cohort changes different cards at the same time.
func areConcurrent(ctx context.Context, events []trigger.Event) bool {
	if !batch.InCohort(ctx) {
		return false
	}
	seen := make(map[string]bool, len(events))
	for i := range events {
		e := &events[i]
		if e.Source != trigger.SourceBoard || seen[e.CardID] {
			return false
		}
		seen[e.CardID] = true
	}
	return true
}

// writeUnordered sends the calls in one unordered bulkWrite. A call with a duplicate key is left to its caller.
func (s *Store) writeUnordered(ctx context.Context, calls []*batch.Call[write, bool]) error {
	res, err := s.client.BulkWrite(ctx, s.statementsOf(calls), options.ClientBulkWrite().SetVerboseResults(true).SetOrdered(false))
	if lacksCommand(err) {
		s.hasBulkWrite.Store(false)
		for _, c := range calls {
			c.Err = errNotSent
		}
		return nil
	}
	rejected, err := duplicatesOf(err)
	if err != nil {
		return fmt.Errorf("write for %d calls: %w", len(calls), err)
	}
	end := 0
	for _, c := range calls {
		start := end
		end += c.In.statements()
		if slices.ContainsFunc(rejected, func(i int) bool { return start <= i && i < end }) {
			c.Err = errNotSent
			continue
		}
		c.Out = c.In.update == nil || res.UpdateResults[start].ModifiedCount > 0
	}
	return nil
}

// duplicatesOf returns the statements that met a duplicate key, if all others are durable. Otherwise it returns err,
// because a router also reports the lost response of a shard as the error of a statement.
func duplicatesOf(err error) (statements []int, _ error) {
	bulk, ok := errors.AsType[mongo.ClientBulkWriteException](err)
	if !ok || bulk.WriteError != nil || len(bulk.WriteConcernErrors) > 0 {
		return nil, err
	}
	for i, e := range bulk.WriteErrors {
		if !mongo.IsDuplicateKeyError(e) {
			return nil, err
		}
		statements = append(statements, i)
	}
	return statements, nil
}
