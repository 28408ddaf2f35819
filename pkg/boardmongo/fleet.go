package boardmongo

import (
	"context"
	"fmt"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/model/bulkwork"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// tally is the result of tallies for one group.
type tally struct {
	ID    bson.RawValue `bson:"_id"`
	N     int64         `bson:"n"`
	Least time.Time     `bson:"least"`
	Sum   int64         `bson:"sum"`
	Most  int64         `bson:"most"`
}

// tallies counts the documents that match a filter, by group. It stops at most documents.
// The query names its index, so that the server reads no other documents.
func (s *Store) tallies(ctx context.Context, coll, index string, filter bson.D, most int, group bson.D) ([]tally, error) {
	out, err := aggregate[tally](ctx, s, coll, index, mongo.Pipeline{
		{{Key: "$match", Value: filter}},
		{{Key: "$limit", Value: most}},
		{{Key: "$group", Value: append(group, bson.E{Key: "n", Value: bson.D{{Key: "$sum", Value: 1}}})}},
	})
	if err != nil {
		return nil, fmt.Errorf("count %s for the fleet: %w", coll, err)
	}
	return out, nil
}

// FleetCount implements trigger.Store.
func (s *Store) FleetCount(ctx context.Context, now time.Time, pauses []trigger.Pause, most int) (trigger.FleetNumbers, error) {
	out := trigger.FleetNumbers{Effects: make(map[string]int64)}
	if err := s.countRows(ctx, &out, now, pauses, most); err != nil {
		return out, err
	}
	// Only dirty heads are behind.
	behind, err := s.tallies(ctx, collHeads, indexDirty, bson.D{{Key: "dirty", Value: true}, {Key: "drain_after", Value: exists}}, most, bson.D{
		{Key: "_id", Value: nil},
		{Key: "sum", Value: bson.D{{Key: "$sum", Value: bson.D{{Key: "$subtract", Value: bson.A{"$seq", "$cursor"}}}}}},
		{Key: "most", Value: bson.D{{Key: "$max", Value: bson.D{{Key: "$subtract", Value: bson.A{"$seq", "$cursor"}}}}}},
	})
	if err != nil {
		return out, err
	}
	for _, b := range behind {
		out.TenantsBehind, out.Lag, out.LagWorst = b.N, b.Sum, b.Most
	}
	out.Cap(trigger.FleetTenantsBehind, out.TenantsBehind, most)
	paused, err := s.tallies(ctx, collSubscriptions, indexPaused, bson.D{{Key: "paused", Value: bson.D{{Key: "$exists", Value: true}, {Key: "$eq", Value: true}}}}, most,
		bson.D{{Key: "_id", Value: bson.D{{Key: "$eq", Value: bson.A{"$paused_by", trigger.StormGuard}}}}})
	if err != nil {
		return out, err
	}
	out.PausedSubscriptions = map[string]int64{trigger.PausedByGuard: 0, trigger.PausedByPerson: 0}
	all := int64(0)
	for _, p := range paused {
		by := trigger.PausedByPerson
		if guard, ok := p.ID.BooleanOK(); ok && guard {
			by = trigger.PausedByGuard
		}
		out.PausedSubscriptions[by] += p.N
		all += p.N
	}
	out.Cap(trigger.FleetPausedSubscriptions, all, most)
	return out, nil
}

// countRows counts the rows, with one query for each group of trigger.FleetStates. If a
// group reaches the limit, the others are still counted.
func (s *Store) countRows(ctx context.Context, out *trigger.FleetNumbers, now time.Time, pauses []trigger.Pause, most int) error {
	due, later := bson.D{{Key: "$lte", Value: now}}, bson.D{{Key: "$gt", Value: now}}
	live := func(state trigger.State, when bson.D) bson.D {
		return bson.D{anyTenant, {Key: "state", Value: state}, {Key: "not_before", Value: when}}
	}
	noneLive, err := s.indexEmpty(ctx, indexLive, trigger.StatePending, trigger.StateClaimed)
	if err != nil {
		return err
	}
	out.Effects[trigger.FleetReady] = 0
	out.Effects[trigger.FleetPaused] = 0
	if !noneLive {
		if err := s.countDue(ctx, out, now, live(trigger.StatePending, due), pauses, most); err != nil {
			return err
		}
	}
	noneParked, err := s.indexEmpty(ctx, indexParked, trigger.StateRunning, trigger.StateFailed, trigger.StateReconcile, trigger.StateHeld, trigger.StateDiscarded)
	if err != nil {
		return err
	}
	empty := map[string]bool{indexLive: noneLive, indexParked: noneParked}
	for _, c := range []struct {
		what, index string
		filter      bson.D
	}{
		{trigger.FleetRetrying, indexLive, live(trigger.StatePending, later)},
		{trigger.FleetInFlight, indexLive, live(trigger.StateClaimed, later)},
		{trigger.FleetExpired, indexLive, live(trigger.StateClaimed, due)},
		{trigger.FleetRunning, indexParked, bson.D{anyTenant, {Key: "state", Value: trigger.StateRunning}}},
		{trigger.FleetFailed, indexParked, bson.D{anyTenant, {Key: "state", Value: trigger.StateFailed}, unresolved}},
		{trigger.FleetReconcile, indexParked, bson.D{anyTenant, {Key: "state", Value: trigger.StateReconcile}}},
		{trigger.FleetHeld, indexParked, bson.D{anyTenant, {Key: "state", Value: trigger.StateHeld}}},
		{trigger.FleetOrdered, indexLine, bson.D{
			anyTenant, {Key: "order_key", Value: exists}, {Key: "state", Value: trigger.StateWaiting}, {Key: "reason", Value: trigger.ReasonOrder},
		}},
	} {
		out.Effects[c.what] = 0
		if empty[c.index] {
			continue
		}
		found, err := s.tallies(ctx, collEffects, c.index, c.filter, most, bson.D{{Key: "_id", Value: nil}})
		if err != nil {
			return err
		}
		for _, f := range found {
			out.Effects[c.what] = f.N
		}
		out.Cap(c.what, out.Effects[c.what], most)
	}
	return nil
}

// indexEmpty reports whether the index of some states has no row. That spares an idle installation a query for each state.
func (s *Store) indexEmpty(ctx context.Context, index string, states ...trigger.State) (bool, error) {
	found, err := s.tallies(ctx, collEffects, index, bson.D{anyTenant, {Key: "state", Value: in(states)}}, 1, bson.D{{Key: "_id", Value: nil}})
	return len(found) == 0, err
}

// countDue counts the due rows that the filter matches, apart from those that are paused or in a bulk lane.
// The server groups the rows by lane: it would compare each row with each pause in a filter.
func (s *Store) countDue(ctx context.Context, out *trigger.FleetNumbers, now time.Time, filter bson.D, pauses []trigger.Pause, most int) error {
	limit := most
	if len(pauses) > 0 {
		limit *= 10 // paused rows may come first
	}
	lanes, err := s.tallies(ctx, collEffects, indexLive, filter, limit, bson.D{
		{Key: "_id", Value: bson.D{{Key: "tenant_id", Value: "$tenant_id"}, {Key: "lane", Value: "$lane"}}},
		{Key: "least", Value: bson.D{{Key: "$min", Value: "$not_before"}}},
	})
	if err != nil {
		return err
	}
	paused, read := trigger.CoveredBy(pauses), int64(0)
	for _, l := range lanes {
		read += l.N
		id, _ := l.ID.DocumentOK()
		tenantID, _ := id.Lookup("tenant_id").StringValueOK()
		lane, _ := id.Lookup("lane").StringValueOK()
		if paused(tenantID, lane) || bulkwork.IsLane(lane) {
			out.Effects[trigger.FleetPaused] += l.N
			continue
		}
		out.Effects[trigger.FleetReady] += l.N
		out.OldestReadySeconds = max(out.OldestReadySeconds, now.Sub(l.Least).Seconds())
	}
	for _, what := range []string{trigger.FleetReady, trigger.FleetPaused} {
		n := min(out.Effects[what], int64(most))
		out.Effects[what] = n
		if read == int64(limit) && (limit > most || out.Effects[trigger.FleetPaused] > 0) {
			n = int64(most) // there may be more of both
		}
		out.Cap(what, n, most)
	}
	return nil
}
