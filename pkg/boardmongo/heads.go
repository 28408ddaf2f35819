package boardmongo

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// HeadGet implements trigger.Heads.
func (s *Store) HeadGet(ctx context.Context, tenantID string) (*trigger.Head, error) {
	docs, err := s.findShared(ctx, lookup{coll: collHeads, field: "_id"}, tenantID, tenantID)
	head, err := decodeOne[trigger.Head](collHeads, docs, err)
	if err != nil {
		return nil, fmt.Errorf("get head of %s: %w", tenantID, err)
	}
	return head, nil
}

// advanceHead updates a tenant's head, and returns a head with the new value of one field and the cursor.
func (s *Store) advanceHead(ctx context.Context, tenantID, field string, update any) (*trigger.Head, error) {
	ctx, cancel := s.op(ctx)
	defer cancel()
	var d doc[trigger.Head]
	err := s.db.Collection(collHeads).FindOneAndUpdate(ctx, bson.D{{Key: "_id", Value: tenantID}}, update,
		options.FindOneAndUpdate().SetReturnDocument(options.After).SetProjection(asc(field, "cursor"))).Decode(&d)
	if errors.Is(err, mongo.ErrNoDocuments) {
		err = tracker.ErrNotFound
	}
	return &d.V, err
}

// HeadsDirty implements trigger.Heads. It decodes only the fields that it returns, so that
// a damaged head holds up no other tenant (T6, fair between tenants).
func (s *Store) HeadsDirty(ctx context.Context, now time.Time, limit int) ([]trigger.Head, error) {
	heads, err := findAll[trigger.Head](ctx, s, collHeads, bson.D{{Key: "dirty", Value: true}, {Key: "drain_after", Value: upTo(now)}},
		options.Find().SetSort(asc("drain_after")).SetLimit(int64(limit)).SetProjection(asc("tenant_id", "drain_after")))
	if err != nil {
		return nil, fmt.Errorf("list dirty heads: %w", err)
	}
	return heads, nil
}

// HeadList implements trigger.Heads.
func (s *Store) HeadList(ctx context.Context, afterTenantID string, limit int) ([]trigger.Head, error) {
	heads, err := findAll[trigger.Head](ctx, s, collHeads, bson.D{{Key: "_id", Value: bson.D{{Key: "$gt", Value: afterTenantID}}}},
		options.Find().SetSort(asc("_id")).SetLimit(int64(limit)))
	if err != nil {
		return nil, fmt.Errorf("list heads after %s: %w", afterTenantID, err)
	}
	return heads, nil
}

// fromNow returns the expression for the database's time plus d.
func fromNow(d time.Duration) bson.D { return msFromNow(d.Milliseconds()) }

func msFromNow(ms any) bson.D { return bson.D{{Key: "$add", Value: bson.A{"$$NOW", ms}}} }

// HeadUpdate implements trigger.Heads. A pipeline computes dirty and drain_after from
// the stored seq and the database's time.
func (s *Store) HeadUpdate(ctx context.Context, have, next *trigger.Head, wait time.Duration) (bool, error) {
	if next.Cursor < have.Cursor {
		return false, nil
	}
	w, onlyMoves := cursorWrite(have, next, wait)
	if onlyMoves {
		values := bson.A{w.proof[0].Value, have.Cursor, next.Cursor, wait.Milliseconds()}
		w = mergeIn(ctx, w, template{kind: "cursor", values: values, update: func(v bson.A) mongo.Pipeline {
			set, conditions := cursorMove(v[1], v[2], v[3])
			return replaceIf(nextHead(bson.A{v[0]}, set), conditions...)
		}})
	}
	return s.write(ctx, w)
}

// cursorMove returns the fields and the conditions that move a cursor. Its arguments are numbers or expressions.
func cursorMove(from, to, waitMS any) (set bson.D, conditions []bson.D) {
	conditions = []bson.D{
		numberIs("cursor", from),
		{{Key: "$gte", Value: bson.A{"$seq", to}}},
	}
	set = bson.D{
		{Key: "cursor", Value: to},
		{Key: "dirty", Value: bson.D{{Key: "$gt", Value: bson.A{"$seq", to}}}},
		{Key: "drain_after", Value: msFromNow(waitMS)},
	}
	return set, conditions
}

// cursorWrite returns the write of HeadUpdate, and whether that is only a cursorMove.
func cursorWrite(have, next *trigger.Head, wait time.Duration) (_ write, onlyMoves bool) {
	set, conditions := cursorMove(have.Cursor, next.Cursor, wait.Milliseconds())
	ofMove := len(set)
	if next.HoleUpTo != have.HoleUpTo {
		conditions = append(conditions, numberIs("hole_up_to", have.HoleUpTo))
		set = append(set, bson.E{Key: "hole_up_to", Value: next.HoleUpTo}, bson.E{Key: "hole_since", Value: next.HoleSince})
	}
	if next.Poison != have.Poison {
		conditions = append(conditions, numberIs("poison.seq", have.Poison.Seq), numberIs("poison.tries", int64(have.Poison.Tries)))
		set = append(set, bson.E{Key: "poison", Value: literal(next.Poison)})
	}
	proof := newProof()
	if next.Metered != nil { // the cursor may stay, so only the proof keeps a resent write from adding twice
		conditions = append(conditions, lacksProof(proof[0]))
		set = append(set, bson.E{Key: "member_usage", Value: usagePlus(next.Metered)})
	}
	return headWrite(have.TenantID, proof, set, conditions...), len(set) == ofMove
}
