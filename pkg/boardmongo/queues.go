package boardmongo

import (
	"context"
	"fmt"
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/model/botpace"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// indexLine has the unfinished rows of triggers with an order.
const indexLine = "line"

// indexRepository has the pending rows by repository. That is its first key, so that only the claims
// of an instance with repositories use it.
const indexRepository = "pending_repository"

// indexFollowUp has only the pending follow-ups, so other launches don't pay for it.
const indexFollowUp = "pending_follow_up"

var isFollowUp = bson.E{Key: "follow_up", Value: true}

// indexBulk has the pending rows, apart by whether they are bulk work. That is its first key, so that only a claim that
// has to pass bulk rows uses it.
const indexBulk = "pending_bulk"

var notBulk = bson.E{Key: "bulk", Value: nil}

var isFeed = bson.E{Key: "feed", Value: true}

var untried = bson.E{Key: "attempts", Value: bson.D{{Key: "$not", Value: positive}}}

// untriedOrBusy matches the rows that ClaimParams.OrBusy selects. It is an expression, because a claim's filter may have
// $or, $nor and $and already.
var untriedOrBusy = bson.E{Key: "$expr", Value: bson.D{{Key: "$or", Value: bson.A{
	bson.D{{Key: "$not", Value: bson.D{{Key: "$isNumber", Value: "$attempts"}}}},
	bson.D{{Key: "$lte", Value: bson.A{"$attempts", 0}}},
	bson.D{{Key: "$eq", Value: bson.A{"$busy.count", 1}}},
}}}}

// notBusy matches the rows that ClaimParams.NoBusy selects.
var notBusy = bson.E{Key: "busy.count", Value: bson.D{{Key: "$not", Value: positive}}}

// countedFor is trigger.Effect.CountedFor. It negates twice, because a claim's filter may have $or and $and already.
func countedFor(day string) bson.E {
	resumesDeferred := bson.D{{Key: "run.deferral", Value: exists}, {Key: "run.started_at", Value: nil}}
	limitedByMonth := bson.D{{Key: "metered", Value: trigger.MeteredLimited}}
	uncounted := bson.D{{Key: "$nor", Value: bson.A{bson.D{{Key: "counted_on", Value: day}}, resumesDeferred, bson.D{isFeed}, limitedByMonth}}}
	return bson.E{Key: "$nor", Value: bson.A{uncounted}}
}

// nextPending returns the candidates of a claim. For slots, those are the oldest follow-ups, if there are any.
func (s *Store) nextPending(ctx context.Context, filter bson.D, p trigger.ClaimParams) (oldest []bson.Raw, err error) {
	if p.Untried {
		return s.newestCandidates(ctx, filter, p)
	}
	if p.NoBulk {
		oldest, err = s.ordinaryCandidates(ctx, filter, p.Limit)
	} else {
		oldest, err = s.candidates(ctx, filter, p.Limit, p.Routing.Candidates())
	}
	if err != nil {
		return nil, err
	}
	followsUp := func(row bson.Raw) bool { return !row.Lookup("follow_up").IsZero() }
	if p.Slot != "" && (len(oldest) == p.Limit || slices.ContainsFunc(oldest, followsUp)) {
		opts := options.Find().SetHint(indexFollowUp).SetSort(asc("not_before")).SetLimit(int64(p.Limit)).SetProjection(asc("attempts"))
		found, err := findEach(ctx, s, collEffects, append(slices.Clip(filter), isFollowUp), rawOf, opts)
		if err != nil || len(found) > 0 {
			return found, err
		}
	}
	isBulk := func(row bson.Raw) bool { return !row.Lookup("bulk").IsZero() }
	if p.BulkLast && slices.ContainsFunc(oldest, isBulk) {
		if ordinary, err := s.ordinaryCandidates(ctx, append(slices.Clip(filter), notBulk), p.Limit); err != nil || len(ordinary) > 0 {
			return ordinary, err
		}
	}
	return oldest, nil
}

// newestCandidates returns the newest rows for a filter. It bounds the search, because a further index would slow
// down every launch.
func (s *Store) newestCandidates(ctx context.Context, filter bson.D, p trigger.ClaimParams) ([]bson.Raw, error) {
	stages := mongo.Pipeline{
		{{Key: "$match", Value: dueFilter(p, trigger.StatePending)}},
		{{Key: "$sort", Value: bson.D{{Key: "not_before", Value: -1}}}},
		{{Key: "$limit", Value: botpace.ProbeSearch}},
		{{Key: "$match", Value: filter}},
		{{Key: "$limit", Value: p.Limit}},
		{{Key: "$project", Value: asc("attempts")}},
	}
	return readEach(ctx, s, collEffects, rawOf, func(ctx context.Context, c *mongo.Collection) (*mongo.Cursor, error) {
		return c.Aggregate(ctx, stages, options.Aggregate().SetHint(indexLive))
	})
}

// ordinaryCandidates returns the oldest rows for a filter that has notBulk.
func (s *Store) ordinaryCandidates(ctx context.Context, filter bson.D, limit int) ([]bson.Raw, error) {
	return findEach(ctx, s, collEffects, filter, rawOf, options.Find().SetHint(indexBulk).SetLimit(int64(limit)).SetProjection(asc("attempts", "follow_up")))
}

// EffectsInLine implements trigger.QueueIndex.
func (s *Store) EffectsInLine(ctx context.Context, tenantID, orderKey string, limit int) ([]trigger.Effect, error) {
	rows, err := s.findDistinctRows(ctx, bson.D{
		{Key: "tenant_id", Value: tenantID},
		{Key: "order_key", Value: bson.D{{Key: "$exists", Value: true}, {Key: "$eq", Value: orderKey}}},
		{Key: "state", Value: in(trigger.LineStates())},
		{Key: "reason", Value: bson.D{{Key: "$nin", Value: trigger.OutOfLineReasons()}}},
	}, limit, options.Find().SetHint(indexLine).SetSort(asc("_id")).
		SetProjection(asc("tenant_id", "state", "reason", "lane", "claim_id", "updated_at", "announce_at",
			"kind", "subscription_id", "bot_id", "card_id", "slot", "bulk")))
	if err != nil {
		return nil, fmt.Errorf("list the ordered rows of %s: %w", tenantID, err)
	}
	return rows, nil
}

// routed matches the rows that a routing selects.
func routed(r *trigger.Routing) bson.E {
	operator := "$in"
	if r.Except {
		operator = "$nin"
	}
	ofPeople := bson.D{{Key: "person", Value: bson.D{{Key: operator, Value: orMissing(r.People)}}}}
	cards := slices.DeleteFunc(append([]string{}, r.Cards...), func(id string) bool { return id == "" })
	ofCards := bson.D{{Key: "card_id", Value: in(cards)}}
	if len(r.Repositories) > 0 {
		ofPeople = append(ofPeople, ofRepositories(r.Repositories))
		ofCards = append(ofCards, ofRepositories(r.Candidates()))
	}
	if len(r.Others) > 0 {
		var others bson.A
		for i := range r.Others {
			others = append(others, bson.D{routed(&r.Others[i])})
		}
		ofPeople = append(ofPeople, bson.E{Key: "$nor", Value: others})
	}
	return bson.E{Key: "$or", Value: bson.A{ofPeople, ofCards}}
}

func ofRepositories(names []string) bson.E {
	return bson.E{Key: "repository", Value: bson.D{{Key: "$in", Value: orMissing(names)}}}
}

// orMissing returns the values of an $in or a $nin, in which "" also stands for a missing field.
func orMissing(values []string) bson.A {
	list := bson.A{}
	for _, value := range values {
		list = append(list, value)
	}
	if slices.Contains(values, "") {
		list = append(list, nil)
	}
	return list
}
