package boardmongo

import (
	"context"
	"fmt"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/store/failures"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// indexDelayed has the rows that delayedRows matches.
	indexDelayed = "delayed"
	// delaysPage is how many rows one query of a delayReader reads, and delaysPages how many queries Delayed sends.
	delaysPage  = 10_000
	delaysPages = 5
)

var (
	isLive = bson.E{Key: "state", Value: in([]trigger.State{trigger.StatePending, trigger.StateClaimed})}
	// timeIsSet matches neither an absent time nor Go's zero time, which a settle may store.
	timeIsSet = bson.D{{Key: "$gt", Value: time.Unix(0, 0)}}
	// delayedRows is failures.IsDelayed. A launch without trouble is never in its index.
	delayedRows = bson.D{{Key: "$or", Value: bson.A{
		bson.D{isLive, {Key: "failing_since", Value: timeIsSet}},
		bson.D{isLive, {Key: "busy.since", Value: timeIsSet}},
	}}}
)

// Delays implements failures.Counter.
func (s *Store) Delays() failures.DelayReader { return delayReader{s} }

// delayReader reads all tenants together. It reads no row of a tenant whose receivers work.
type delayReader struct{ store *Store }

// Delayed implements failures.DelayReader. It skips the rest of the tenant in which a full page ends.
func (r delayReader) Delayed(ctx context.Context, visit failures.Visit) (cut bool, _ error) {
	after := ""
	for range delaysPages {
		later := bson.E{Key: "tenant_id", Value: bson.D{{Key: "$gt", Value: after}}}
		full, err := r.read(ctx, narrowed(delayedRows, later), options.Find().SetHint(indexDelayed).SetSort(asc("tenant_id")), func(row *trigger.Effect) {
			after = row.TenantID
			visit(row)
		})
		if err != nil || !full {
			return cut, err
		}
		cut = true
	}
	return cut, nil
}

// Live implements failures.DelayReader.
func (r delayReader) Live(ctx context.Context, lanes []failures.Lane, visit failures.Visit) (cut bool, _ error) {
	names := make([]string, len(lanes))
	for i := range lanes {
		names[i] = lanes[i].Name
	}
	filter := bson.D{{Key: "tenant_id", Value: in(failures.TenantsOf(lanes))}, {Key: "lane", Value: in(names)}, isLive}
	return r.read(ctx, filter, options.Find().SetHint(indexLive), visit)
}

// Ordered implements failures.DelayReader. Its index has no lane, so it visits all such rows of the lanes' tenants.
func (r delayReader) Ordered(ctx context.Context, lanes []failures.Lane, visit failures.Visit) (cut bool, _ error) {
	inLine := trigger.WaitingInLine()
	filter := bson.D{
		{Key: "tenant_id", Value: in(failures.TenantsOf(lanes))},
		{Key: "order_key", Value: exists},
		{Key: "state", Value: inLine.State},
		{Key: "reason", Value: inLine.Reason},
	}
	return r.read(ctx, filter, options.Find().SetHint(indexLine), visit)
}

// Bots implements failures.DelayReader.
func (r delayReader) Bots(ctx context.Context, lanes []failures.Lane) (map[failures.Lane]*trigger.Bot, error) {
	var ids []resourceID
	for _, lane := range lanes {
		if botID, ok := trigger.BotOf(lane.Name); ok {
			ids = append(ids, resourceID{lane.TenantID, botID})
		}
	}
	found, err := findResources[trigger.Bot](ctx, r.store, collBots, ids)
	if err != nil {
		return nil, fmt.Errorf("read the bots of delayed rows: %w", err)
	}
	bots := make(map[failures.Lane]*trigger.Bot, len(found))
	for key, bot := range found {
		bots[failures.Lane{TenantID: key.tenantID, Name: trigger.LaneBot(key.id)}] = bot
	}
	return bots, nil
}

// read visits one page of rows without keeping them, and reports whether the page was full.
func (r delayReader) read(ctx context.Context, filter bson.D, opts *options.FindOptionsBuilder, visit failures.Visit) (full bool, _ error) {
	visited, err := findEach(ctx, r.store, collEffects, filter, func(cur *mongo.Cursor) (struct{}, error) {
		visit(new(decodeRow(cur.Current)))
		return struct{}{}, nil
	}, opts.SetProjection(asc(trigger.EffectQuery{}.Select(trigger.ViewDelay).WithMembers().Fields...)).SetLimit(delaysPage))
	if err != nil {
		return false, fmt.Errorf("read the delayed rows of all tenants: %w", err)
	}
	return len(visited) == delaysPage, nil
}
