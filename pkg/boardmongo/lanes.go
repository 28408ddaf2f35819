package boardmongo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// lanesPerWrite is the maximum number of marks in one command. Each is a statement of its own, and a
// busy server can't execute thousands within the timeout of one operation.
const lanesPerWrite = 100

// LaneMarkMany implements trigger.Lanes.
func (s *Store) LaneMarkMany(ctx context.Context, marks []trigger.LaneMark) error {
	// A server may lock each document until the command ends. All replicas write in the
	// same order, so that two commands can't deadlock.
	marks = slices.SortedFunc(slices.Values(marks), func(a, b trigger.LaneMark) int {
		return cmp.Compare(docKey(a.TenantID, a.Lane), docKey(b.TenantID, b.Lane))
	})
	var errs []error
	for chunk := range slices.Chunk(marks, lanesPerWrite) {
		err := s.markLanes(ctx, chunk)
		errs = append(errs, err)
		if _, rejected := errors.AsType[mongo.BulkWriteException](err); err != nil && !rejected {
			break // unlike a damaged lane, this would affect the other chunks too
		}
	}
	return errors.Join(errs...)
}

func (s *Store) markLanes(ctx context.Context, marks []trigger.LaneMark) error {
	models := make([]mongo.WriteModel, len(marks))
	for i, m := range marks {
		models[i] = mongo.NewUpdateOneModel().SetUpsert(true).
			SetFilter(bson.D{{Key: "_id", Value: docKey(m.TenantID, m.Lane)}}).
			SetUpdate(bson.D{
				{Key: "$min", Value: bson.D{{Key: "due_at", Value: m.Due}}},
				// The increment is random, so that a lane that is removed and created again
				// does not get an old version. It is small, so that the version never
				// overflows.
				{Key: "$inc", Value: bson.D{{Key: "version", Value: 1 + rand.Int64N(1<<24)}}}, //nolint:gosec // no secret
				{Key: "$setOnInsert", Value: bson.D{{Key: "tenant_id", Value: m.TenantID}, {Key: "lane", Value: m.Lane}}},
			})
	}
	var err error
	for range 3 {
		_, err = s.bulkWrite(ctx, collLanes, models)
		// Two concurrent upserts of a new lane can conflict. It does no harm to mark the
		// lanes again.
		if err == nil || !onlyDuplicates(err) {
			break
		}
	}
	if err != nil {
		return fmt.Errorf("mark %d lanes: %w", len(marks), err)
	}
	return nil
}

// LanesDue implements trigger.Lanes.
func (s *Store) LanesDue(ctx context.Context, now time.Time, limit int) ([]trigger.Lane, error) {
	lanes, err := findAll[trigger.Lane](ctx, s, collLanes,
		bson.D{{Key: "due_at", Value: upTo(now)}},
		options.Find().SetSort(asc("due_at")).SetLimit(int64(limit)))
	if err != nil {
		return nil, fmt.Errorf("list due lanes: %w", err)
	}
	return lanes, nil
}

// PausesAndAnyLaneDue returns all pauses, and whether LanesDue would find a lane. An idle worker polls for both
// with this one command.
func (s *Store) PausesAndAnyLaneDue(ctx context.Context, now time.Time) (pauses []trigger.Pause, due bool, err error) {
	all := mongo.Pipeline{{{Key: "$match", Value: idsAfter("", "")}}, {{Key: "$sort", Value: asc("_id")}}}
	oneDue := mongo.Pipeline{{{Key: "$match", Value: bson.D{{Key: "due_at", Value: upTo(now)}}}}, {{Key: "$limit", Value: 1}}}
	docs, err := readEach(ctx, s, collPauses, rawOf, func(ctx context.Context, c *mongo.Collection) (*mongo.Cursor, error) {
		return c.Aggregate(ctx, slices.Concat(all, branch(1, collLanes, oneDue)))
	})
	isLane := func(raw bson.Raw) bool { return branchOf(raw, 2) == 1 }
	due = slices.ContainsFunc(docs, isLane)
	pauses, err = decodeAll[trigger.Pause](slices.DeleteFunc(docs, isLane), err)
	return pauses, due, err
}

// LaneReschedule implements trigger.Lanes.
func (s *Store) LaneReschedule(ctx context.Context, lane trigger.Lane, due time.Time) (bool, error) {
	filter := bson.D{{Key: "_id", Value: docKey(lane.TenantID, lane.Lane)}, {Key: "version", Value: lane.Version}}
	if !due.IsZero() {
		return s.updateOne(ctx, collLanes, filter, bson.D{{Key: "$set", Value: bson.D{{Key: "due_at", Value: due}}}})
	}
	ctx, cancel := s.op(ctx)
	defer cancel()
	res, err := s.db.Collection(collLanes).DeleteOne(ctx, filter)
	if err != nil {
		return false, fmt.Errorf("remove lane %s of %s: %w", lane.Lane, lane.TenantID, err)
	}
	return res.DeletedCount > 0, nil
}

// anyTenant matches every tenant. A query needs it to use an index that begins with
// tenant_id.
var anyTenant = bson.E{Key: "tenant_id", Value: bson.D{{Key: "$gt", Value: ""}}}

// LanesLate implements trigger.Lanes.
func (s *Store) LanesLate(ctx context.Context) ([]trigger.LaneMark, error) {
	groups, err := s.laneFronts(ctx)
	if err != nil {
		return nil, fmt.Errorf("lanes with live rows: %w", err)
	}
	for i := range groups {
		if g := &groups[i]; g.undated {
			g.Due = s.Now()
			if err := s.dateRows(ctx, g.TenantID, g.Lane, g.Due); err != nil {
				return nil, err
			}
		}
	}
	var late []trigger.LaneMark
	for chunk := range slices.Chunk(groups, lanesPerRead) {
		keys := make([]string, len(chunk))
		for i, g := range chunk {
			keys[i] = docKey(g.TenantID, g.Lane)
		}
		lanes, err := findAll[trigger.Lane](ctx, s, collLanes, bson.D{{Key: "_id", Value: in(keys)}})
		if err != nil {
			return nil, fmt.Errorf("lanes with live rows: %w", err)
		}
		due := make(map[string]time.Time, len(lanes))
		for _, l := range lanes {
			due[docKey(l.TenantID, l.Lane)] = l.DueAt
		}
		for i, g := range chunk {
			if at := due[keys[i]]; at.IsZero() || at.After(g.Due) {
				late = append(late, trigger.LaneMark{TenantID: g.TenantID, Lane: g.Lane, Due: g.Due.UTC()})
			}
		}
	}
	return late, nil
}

// dateRows sets not_before of live rows of a lane that have none. Otherwise no claim would
// find them.
func (s *Store) dateRows(ctx context.Context, tenantID, lane string, now time.Time) error {
	ctx, cancel := s.op(ctx)
	defer cancel()
	_, err := s.db.Collection(collEffects).UpdateMany(ctx, bson.D{
		{Key: "tenant_id", Value: tenantID},
		{Key: "lane", Value: lane},
		{Key: "state", Value: in([]trigger.State{trigger.StatePending, trigger.StateClaimed})},
		{Key: "not_before", Value: bson.D{{Key: "$not", Value: bson.D{{Key: "$type", Value: "date"}}}}},
	}, bson.D{{Key: "$set", Value: bson.D{{Key: "not_before", Value: now}}}})
	if err != nil {
		return fmt.Errorf("repair rows of %s/%s without a due time: %w", tenantID, lane, err)
	}
	return nil
}

// lanesPerRead is the maximum number of lanes in one query.
const lanesPerRead = 1000
