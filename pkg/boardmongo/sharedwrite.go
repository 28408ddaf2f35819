package boardmongo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/store/bsondoc"
)

// write is a conditional update, or some inserts. If its shared command fails, it is
// sent again. So a second application, even a late one, must be impossible or harmless.
type write struct {
	tenantID, coll string
	alone          bool // it shares no command
	keys           []string
	many           bool       // the update changes the documents of all keys; it may be repeated, and needs no proof
	docs           []bson.Raw // to insert, one for each key
	unordered      bool       // an insert that fails does not stop the later ones
	concurrent     bool       // the documents have no order, so a shared command may insert them as if unordered was set
	conditions     bson.D     // of the update, apart from the key and those in replaceIf
	update         any        // a document or a pipeline, which refers to none of the caller's memory
	proof          bson.D     // matches a document only if this write was applied to it
	// losesProof is set for an insert whose document may change at once. If it is resent, a duplicate key shows no conflict.
	losesProof bool
	// orFail replaces update in a chain's command. It is sent as an upsert, and raises an error unless it is applied
	// to an existing document.
	orFail any
	chain  *writeChain // if set, it has the writes
	// template, if set, lets the update share a statement. merge is set for such a statement.
	template *template
	merge    *merge
}

var (
	// errNotSent marks a call that its shared command has not completed. The caller sends it by itself.
	errNotSent = errors.New("the shared command stopped before this write was complete")
	// errUnconfirmed says that a resent update changed nothing, possibly because of its first attempt.
	errUnconfirmed = errors.New("the outcome of the write is unknown")
)

// insertShared inserts documents, in a command that other calls may share.
func insertShared[T any](ctx context.Context, s *Store, w write, docs ...T) error {
	w, err := insertOf(w, docs...)
	if err != nil {
		return err
	}
	_, err = s.write(ctx, w)
	return err
}

// insertOf returns w as the insert of some documents.
func insertOf[T any](w write, docs ...T) (write, error) {
	for i := range docs {
		raw, err := bsondoc.Marshal(&docs[i])
		if err != nil {
			return w, err
		}
		w.docs = append(w.docs, raw)
		w.keys = append(w.keys, textOf(raw, "_id"))
	}
	w.proof = bson.D{{Key: "$expr", Value: bson.D{{Key: "$in", Value: bson.A{"$$ROOT", literal(w.docs)}}}}}
	return w, nil
}

// updateShared is updateOne in a command that other calls may share.
func (s *Store) updateShared(ctx context.Context, w write, update bson.D) (bool, error) {
	raw, err := bsondoc.Marshal(update) // now, because the caller may return before it is sent
	if err != nil {
		return false, err
	}
	w.update = bson.Raw(raw)
	return s.write(ctx, w)
}

// replaceIf returns an update that replaces a document by an expression if all conditions are true. With
// the conditions in the filter, the server would plan a query, which is a third of its work.
func replaceIf(next any, conditions ...bson.D) mongo.Pipeline {
	choice := bson.A{bson.D{{Key: "$and", Value: conditions}}, next, "$$ROOT"}
	return mongo.Pipeline{{{Key: "$replaceWith", Value: bson.D{{Key: "$cond", Value: choice}}}}}
}

// numberIs returns the condition that a field equals a number or an expression. A zero may not be stored.
func numberIs(path string, n any) bson.D {
	return bson.D{{Key: "$eq", Value: bson.A{bson.D{{Key: "$ifNull", Value: bson.A{"$" + path, 0}}}, n}}}
}

// write sends w, and reports whether it was applied.
func (s *Store) write(ctx context.Context, w write) (bool, error) {
	ctx, cancel := s.op(ctx)
	defer cancel()
	if !s.canShare(w) {
		return s.writeAlone(ctx, w)
	}
	queue := ""
	if s.isSharded(w.coll) { // each such collection can have a tenant on another shard
		queue = w.coll
	}
	applied, err := s.writes.Do(ctx, queue, w.tenantID, w, s.sendWrites)
	switch partly := errors.Is(err, errPartlySent); {
	case partly && !w.many:
		return s.writeAgain(ctx, w)
	case partly, errors.Is(err, errNotSent):
		return s.writeAlone(ctx, w)
	}
	return applied, err
}

func (s *Store) canShare(w write) bool {
	if w.needsOrder() && s.isSharded(w.coll) {
		return false
	}
	return !w.alone && len(w.keys) <= maxShared && s.hasBulkWrite.Load()
}

func (s *Store) sendWrites(ctx context.Context, calls []*batch.Call[write, bool]) (err error) {
	switch c := calls[0]; {
	case len(calls) > 1:
		return s.writeTogether(ctx, calls)
	case c.In.chain != nil:
		return s.sendChain(ctx, c)
	case c.Resent && !c.In.many:
		c.Out, err = s.writeAgain(ctx, c.In)
	default:
		c.Out, err = s.writeAlone(ctx, c.In)
	}
	return err
}

func (s *Store) writeAlone(ctx context.Context, w write) (bool, error) {
	if w.update != nil {
		res, err := s.bulkWrite(ctx, w.coll, []mongo.WriteModel{s.updateModelOf(w)})
		if err != nil {
			return false, fmt.Errorf("%s: %w", w.coll, err)
		}
		return res.ModifiedCount > 0, nil
	}
	_, err := s.db.Collection(w.coll).InsertMany(ctx, w.docs, options.InsertMany().SetOrdered(!w.unordered))
	return err == nil, err
}

func (s *Store) updateModelOf(w write) mongo.WriteModel {
	if w.many {
		return &mongo.UpdateManyModel{Filter: s.filterOf(w), Update: w.update, Hint: w.hint()}
	}
	return &mongo.UpdateOneModel{Filter: s.filterOf(w), Update: w.update, Hint: w.hint()}
}

// writeAgain sends a write that may have been applied already. A missing match or a duplicate key may then
// be the result of the first attempt, so it reads the proof.
func (s *Store) writeAgain(ctx context.Context, w write) (bool, error) {
	applied, err := s.writeAlone(ctx, w)
	if applied || err != nil && !onlyDuplicates(err) {
		return applied, err
	}
	found, rerr := s.findKeys(ctx, w.coll, append(s.byID(w.coll, w.tenantID, in(w.keys)), w.proof...), options.Find().SetHint(indexID))
	if rerr == nil && len(found) == len(w.keys) {
		return true, nil
	}
	if w.losesProof {
		err = nil
	}
	return false, cmp.Or(rerr, err, errUnconfirmed)
}

// sharedAttempts is the most commands that one group of calls shares. Otherwise a tenant with many rejected
// statements would delay the others by one command for each (T6).
const sharedAttempts = 4

// writeTogether sends the calls in one command, and those with one template in one statement.
func (s *Store) writeTogether(ctx context.Context, calls []*batch.Call[write, bool]) error {
	ctx, cancel := s.op(ctx)
	defer cancel()
	if s.isSharded(calls[0].In.coll) {
		return s.writeUnordered(ctx, calls)
	}
	calls = mergeCalls(calls)
	if err := s.writeInAttempts(ctx, calls); err != nil {
		return err
	}
	for _, c := range calls {
		if c.In.merge != nil {
			s.splitResult(ctx, c.In.merge, c.Err != nil)
		}
	}
	return nil
}

// writeInAttempts sends the calls in one command. The calls after a rejected statement share another one.
func (s *Store) writeInAttempts(ctx context.Context, calls []*batch.Call[write, bool]) error {
	// The server inserts adjacent documents of a collection in one step. Chains are the likeliest to stop, and come last.
	slices.SortStableFunc(calls, func(a, b *batch.Call[write, bool]) int {
		return cmp.Or(cmp.Compare(len(a.In.links()), len(b.In.links())), cmp.Compare(a.In.coll, b.In.coll), cmp.Compare(len(a.In.docs), len(b.In.docs)))
	})
	for range sharedAttempts {
		complete, err := s.writeOrdered(ctx, calls)
		if err != nil || complete == len(calls) {
			return err
		}
		calls[complete].Err = errNotSent // by itself, it gets its own error
		calls = calls[complete+1:]
		if len(calls) < 2 || !s.hasBulkWrite.Load() {
			break
		}
	}
	for _, c := range calls {
		c.Err = errNotSent
	}
	return nil
}

// writeOrdered sends one ordered bulkWrite, which has a result for each statement. It returns the number of
// calls before the first rejected statement, and sets their results.
func (s *Store) writeOrdered(ctx context.Context, calls []*batch.Call[write, bool]) (int, error) {
	statements := s.statementsOf(calls)
	res, err := s.client.BulkWrite(ctx, statements, options.ClientBulkWrite().SetVerboseResults(true))
	stop := len(statements)
	if err != nil {
		if stop, err = s.stoppedAt(err); err != nil {
			return 0, fmt.Errorf("write for %d calls: %w", len(calls), err)
		}
	}
	end := 0
	for i, c := range calls {
		for _, w := range c.In.links() {
			end += w.statements()
			if end > stop {
				return i, nil
			}
			c.Out = w.update == nil || res.UpdateResults[end-1].ModifiedCount > 0
			if w.merge != nil {
				w.merge.modified = res.UpdateResults[end-1].ModifiedCount
			}
			if c.Out && c.In.chain != nil {
				c.In.chain.applied.Add(1)
			}
		}
	}
	return len(calls), nil
}

func (s *Store) statementsOf(calls []*batch.Call[write, bool]) (statements []mongo.ClientBulkWrite) {
	for _, c := range calls {
		for _, w := range c.In.links() {
			for _, model := range s.modelsOf(w) {
				statements = append(statements, mongo.ClientBulkWrite{Database: s.db.Name(), Collection: w.coll, Model: model})
			}
		}
	}
	return statements
}

// stoppedAt returns the index of the statement that the server rejected, if those before it are durable
// and those after it were not applied. Otherwise it returns err.
func (s *Store) stoppedAt(err error) (int, error) {
	if lacksCommand(err) {
		s.hasBulkWrite.Store(false) // an older feature compatibility version; ClockSync resets this
		return 0, nil
	}
	bulk, ok := errors.AsType[mongo.ClientBulkWriteException](err)
	if !ok || len(bulk.WriteConcernErrors) > 0 {
		return 0, err
	}
	if bulk.WriteError != nil {
		return 0, err
	}
	for i, e := range bulk.WriteErrors { // an ordered command has at most one
		// A router also reports the lost response of a shard as the error of one statement.
		if !s.router.Load() || mongo.IsDuplicateKeyError(e) {
			return i, nil
		}
	}
	return 0, err
}

// lacksCommand reports whether the server has rejected a bulkWrite as a command that it does not have. The driver
// documents an exception for that, but returns a CommandError.
func lacksCommand(err error) bool {
	const commandNotFound = 59
	command, _ := errors.AsType[mongo.CommandError](err)
	code := int(command.Code)
	if bulk, ok := errors.AsType[mongo.ClientBulkWriteException](err); ok && bulk.WriteError != nil {
		code = bulk.WriteError.Code
	}
	return code == commandNotFound || code == codeCommandNotSupported
}

// modelsOf returns the statements of a write in a shared command.
func (s *Store) modelsOf(w write) []mongo.ClientWriteModel {
	switch {
	case w.update == nil:
		models := make([]mongo.ClientWriteModel, len(w.docs))
		for i, raw := range w.docs {
			models[i] = &mongo.ClientInsertOneModel{Document: raw}
		}
		return models
	case w.orFail != nil:
		return []mongo.ClientWriteModel{&mongo.ClientUpdateManyModel{Filter: s.filterOf(w), Update: w.orFail, Hint: w.hint(), Upsert: new(true)}}
	}
	// Most filters match one document. As updateMany the command is not a retryable write, whose records
	// make each statement more expensive. writeAgain takes the place of the driver's retry.
	return []mongo.ClientWriteModel{&mongo.ClientUpdateManyModel{Filter: s.filterOf(w), Update: w.update, Hint: w.hint()}}
}

// statements counts the models that modelsOf returns.
func (w write) statements() int {
	if w.update != nil {
		return 1
	}
	return len(w.docs)
}

// hint returns the index for an update. A filter with only the key needs none, and is slower with one.
func (w write) hint() any {
	if len(w.conditions) == 0 && len(w.keys) == 1 {
		return nil
	}
	return indexID
}

func (s *Store) filterOf(w write) bson.D {
	if len(w.keys) > 1 {
		return append(s.byID(w.coll, w.tenantID, in(w.keys)), w.conditions...)
	}
	return append(s.byID(w.coll, w.tenantID, w.keys[0]), w.conditions...)
}

// literal returns the expression for a constant. Without it, a string that begins with $ is a field path.
func literal(v any) bson.D { return bson.D{{Key: "$literal", Value: v}} }
