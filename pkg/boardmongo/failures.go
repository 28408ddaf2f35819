package boardmongo

import (
	"context"
	"fmt"
	"slices"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/store/failures"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var _ failures.Counter = (*Store)(nil)

// failureBatch is a result of failureStages. Its values are raw, because a damaged row may have any type in them.
type failureBatch struct {
	Row        bson.RawValue `bson:"_id"`
	Count      int           `bson:"count"`
	ID         bson.RawValue `bson:"id"`
	Said       bson.RawValue `bson:"said"`
	RunText    bson.RawValue `bson:"run_text"`
	FirstError bson.RawValue `bson:"first_error"`
	LastError  bson.RawValue `bson:"last_error"`
	Oldest     bson.RawValue `bson:"oldest"`
	Newest     bson.RawValue `bson:"newest"`
}

// FailuresOfFleet implements failures.Counter, with one aggregation and two look-ups by key.
func (s *Store) FailuresOfFleet(ctx context.Context, filter trigger.EffectFilter, afterTenant string, limit int) ([]failures.Batch, error) {
	later := bson.E{Key: "tenant_id", Value: bson.D{{Key: "$gt", Value: afterTenant}}}
	found, err := aggregate[failureBatch](ctx, s, collEffects, indexParked, append(mongo.Pipeline{
		{{Key: "$match", Value: narrowed(filterBy(filter), later)}},
		{{Key: "$sort", Value: asc("tenant_id", "state", "_id")}},
		{{Key: "$limit", Value: limit}},
	}, failureStages()...))
	if err != nil {
		return nil, fmt.Errorf("count the failed rows of all tenants: %w", err)
	}
	batches := make([]failures.Batch, len(found))
	for i := range found {
		batches[i] = found[i].decode()
	}
	if err := s.setCorrected(ctx, batches); err != nil {
		return nil, fmt.Errorf("read the bots and triggers of failed rows: %w", err)
	}
	return batches, nil
}

// resourceID names a bot or a subscription in the fleet.
type resourceID struct{ tenantID, id string }

func (s *Store) setCorrected(ctx context.Context, batches []failures.Batch) error {
	var botIDs, subIDs []resourceID
	for i := range batches {
		row := &batches[i].Row
		botIDs = append(botIDs, resourceID{row.TenantID, row.BotID})
		subIDs = append(subIDs, resourceID{row.TenantID, row.SubscriptionID})
	}
	bots, err := findResources[trigger.Bot](ctx, s, collBots, botIDs)
	if err != nil {
		return err
	}
	subs, err := findResources[trigger.Subscription](ctx, s, collSubscriptions, subIDs)
	if err != nil {
		return err
	}
	for i := range batches {
		batches[i].Corrected = new(batches[i].Row.Corrected(subs[subIDs[i]], bots[botIDs[i]]))
	}
	return nil
}

// findResources omits a damaged document, so that one tenant can't hide the failures of all.
func findResources[T any](ctx context.Context, s *Store, coll string, ids []resourceID) (map[resourceID]*T, error) {
	found := make(map[resourceID]*T)
	if len(ids) == 0 {
		return found, nil
	}
	keys := make([]string, len(ids))
	for i, r := range ids {
		keys[i] = docKey(r.tenantID, trigger.PlaceOf[T](r.id))
	}
	slices.Sort(keys)
	docs, err := findEach(ctx, s, coll, bson.D{{Key: "_id", Value: in(slices.Compact(keys))}}, rawOf)
	for i := range docs {
		if v, err := decodeOne[T](coll, docs[i:i+1], nil); err == nil {
			key := trigger.KeyOf(v)
			found[resourceID{key.TenantID, key.ID}] = v
		}
	}
	return found, err
}

// failureStages group rows. The key of a group has the form of a row with two errors: its first and its last.
func failureStages() mongo.Pipeline {
	apply := func(operator, path string) bson.D { return bson.D{{Key: operator, Value: path}} }
	fields := func(prefix string, names ...string) (d bson.D) {
		for _, name := range names {
			d = append(d, bson.E{Key: name, Value: prefix + name})
		}
		return d
	}
	errorAt := func(end string) bson.D {
		return bson.D{{Key: "$cond", Value: bson.A{apply("$isArray", "$errors"), apply(end, "$errors"), nil}}}
	}
	// Only whether a run has started matters. Its own time would give each row a group.
	started := bson.D{{Key: "$cond", Value: bson.A{bson.D{{Key: "$gt", Value: bson.A{"$run.started_at", time.Time{}}}}, "$$NOW", time.Time{}}}}
	key := fields("$", "tenant_id", "state", "kind", "lane", "reason", "bot_id", "subscription_id", "projection_id", "hook_id",
		"template_digest", "maybe_sent", "lost", "delivery_started_at", "members", "member_poison")
	key = append(key,
		bson.E{Key: "event", Value: fields("$event.", "kind")},
		bson.E{Key: "run", Value: bson.D{{Key: "started_at", Value: started}}},
		bson.E{Key: "errors", Value: bson.A{
			fields("$first.", "message", "subscription", "evaluation"),
			fields("$last.", "message", "status", "host"),
		}},
	)
	return mongo.Pipeline{
		{{Key: "$set", Value: bson.D{{Key: "first", Value: errorAt("$first")}, {Key: "last", Value: errorAt("$last")}}}},
		{{Key: "$group", Value: bson.D{
			{Key: "_id", Value: key},
			{Key: "count", Value: bson.D{{Key: "$sum", Value: 1}}},
			{Key: "id", Value: apply("$last", "$_id")},
			{Key: "said", Value: apply("$last", "$last.said")},
			{Key: "run_text", Value: apply("$last", "$run.text")},
			{Key: "first_error", Value: apply("$min", "$first.at")},
			{Key: "last_error", Value: apply("$max", "$last.at")},
			{Key: "oldest", Value: apply("$min", "$updated_at")},
			{Key: "newest", Value: apply("$max", "$updated_at")},
		}}},
		{{Key: "$sort", Value: asc("_id.tenant_id")}},
	}
}

func (f *failureBatch) decode() failures.Batch {
	at := func(v bson.RawValue) time.Time {
		t, _ := v.TimeOK()
		return t.UTC()
	}
	row := decodeRow(f.Row.Document())
	row.ID, _ = f.ID.StringValueOK()
	row.Errors[0].At = at(f.FirstError)
	row.Errors[len(row.Errors)-1].Said, _ = f.Said.StringValueOK()
	row.Run.Text, _ = f.RunText.StringValueOK()
	return failures.Batch{Row: row, Count: f.Count, FirstError: at(f.FirstError), LastError: at(f.LastError), Oldest: at(f.Oldest), Newest: at(f.Newest)}
}
