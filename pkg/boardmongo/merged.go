package boardmongo

import (
	"context"
	"errors"
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/base/batch"
)

// mergedMax is the most calls in one statement, which bounds its size.
const mergedMax = 64

// errPartlySent marks a call whose merged statement may have changed only some documents. The caller resends it.
var errPartlySent = errors.New("the merged statement stopped before it was complete")

// template is an update that differs between tenants only in some values. Parsing a pipeline costs the server as much
// as applying it, so the calls of a shared command with one kind of template become one statement.
type template struct {
	// kind is equal for templates whose update functions are equivalent.
	kind   string
	values bson.A
	// update returns the update, given an expression for each value.
	update func(values bson.A) mongo.Pipeline
}

// mergeIn returns w with a template if its call is part of a cohort. Other calls rarely meet enough of their kind.
func mergeIn(ctx context.Context, w write, t template) write {
	if batch.InCohort(ctx) {
		w.template = &t
	}
	return w
}

// merge is one statement for the writes of several tenants.
type merge struct {
	calls    []*batch.Call[write, bool]
	modified int64 // the documents that the statement has changed
}

// mergeCalls replaces the calls that can share a statement by one call each.
func mergeCalls(calls []*batch.Call[write, bool]) (out []*batch.Call[write, bool]) {
	var merges []*merge
	latest := make(map[string]*merge) // by kind
	for _, c := range calls {
		if c.In.template == nil {
			out = append(out, c)
			continue
		}
		m := latest[c.In.template.kind]
		if m == nil || !m.accepts(c.In) {
			m = &merge{}
			latest[c.In.template.kind] = m
			merges = append(merges, m)
		}
		m.calls = append(m.calls, c)
	}
	for _, m := range merges {
		if len(m.calls) == 1 {
			out = append(out, m.calls[0])
		} else {
			out = append(out, &batch.Call[write, bool]{In: m.write()})
		}
	}
	return out
}

// accepts reports whether the statement has room for w. It changes a document only once, so each tenant has one call.
func (m *merge) accepts(w write) bool {
	sameTenant := func(c *batch.Call[write, bool]) bool { return c.In.tenantID == w.tenantID }
	return len(m.calls) < mergedMax && !slices.ContainsFunc(m.calls, sameTenant)
}

// write returns the statement, in which each document finds the values of its call by its key.
func (m *merge) write() write {
	first := m.calls[0].In
	var keys []string
	var owners []int // for each key, the index of its call
	for i, c := range m.calls {
		for _, key := range c.In.keys {
			keys = append(keys, key)
			owners = append(owners, i)
		}
	}
	owner := bson.D{{Key: "$indexOfArray", Value: bson.A{literal(keys), "$_id"}}}
	if len(keys) > len(m.calls) {
		owner = elementAt(literal(owners), owner)
	}
	values := make(bson.A, len(first.template.values))
	for i := range values {
		ofCalls := make(bson.A, len(m.calls))
		for j, c := range m.calls {
			ofCalls[j] = c.In.template.values[i]
		}
		values[i] = elementAt(literal(ofCalls), owner)
	}
	return write{coll: first.coll, keys: keys, many: true, update: first.template.update(values), merge: m}
}

func elementAt(array, index bson.D) bson.D {
	return bson.D{{Key: "$arrayElemAt", Value: bson.A{array, index}}}
}

// splitResult gives each call of a merged statement its own result. The server reports only a total, so if some
// documents are unchanged, it reads the proofs. failed says that the statement was not completed.
func (s *Store) splitResult(ctx context.Context, m *merge, failed bool) {
	var applied []string
	exact := m.calls[0].In.many || m.modified == int64(len(m.calls))
	if !failed && !exact {
		proofs := make(bson.A, len(m.calls))
		for i, c := range m.calls {
			proofs[i] = append(bson.D{{Key: "_id", Value: c.In.keys[0]}}, c.In.proof...)
		}
		var err error
		applied, err = s.findKeys(ctx, m.calls[0].In.coll, bson.D{{Key: "$or", Value: proofs}}, options.Find().SetHint(indexID))
		failed = err != nil
	}
	for _, c := range m.calls {
		switch {
		case failed:
			c.Err = errPartlySent
		case exact || slices.Contains(applied, c.In.keys[0]):
			c.Out = true
		case int64(len(applied)) < m.modified: // later writes have displaced a proof
			c.Err = errUnconfirmed
		}
	}
}
