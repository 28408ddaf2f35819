package boardmongo

import (
	"context"
	"fmt"
	"math"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// BotUsageSince implements trigger.BudgetSummer.
func (s *Store) BotUsageSince(ctx context.Context, tenantID, botID string, midnight time.Time) (used *trigger.RunUsage, _ error) {
	groups, err := readEach(ctx, s, collEffects, rawOf, func(ctx context.Context, c *mongo.Collection) (*mongo.Cursor, error) {
		return c.Aggregate(ctx, usageGroups(tenantID, botID, midnight), options.Aggregate().SetBatchSize(findBatch).SetHint(indexUsage))
	})
	if err != nil {
		return nil, fmt.Errorf("sum the usage of a bot of %s: %w", tenantID, err)
	}
	for _, group := range groups {
		if isSum := group.Lookup("_id").Type == bson.TypeEmbeddedDocument; isSum {
			used = used.Add(summedUsage(group))
		} else {
			used = used.Add(decodeRow(group).Run.UsageSince(midnight))
		}
	}
	return used, nil
}

// usageGroups sums, by currency, the runs that have reported only since midnight and in one currency. Each of the
// few other runs is a group of its own, under the id of its row.
func usageGroups(tenantID, botID string, midnight time.Time) mongo.Pipeline {
	days := op("$cond", op("$isArray", "$run.days"), "$run.days", bson.A{})
	summable := op("$and",
		op("$eq", op("$size", days), 1),
		op("$gte", "$day.at", midnight),
		op("$not", "$day.usage.other_costs"),
	)
	sums := bson.D{
		{Key: "_id", Value: op("$cond", summable, bson.D{{Key: "currency", Value: "$day.usage.currency"}}, "$_id")},
		{Key: "run", Value: op("$first", "$run")},
	}
	for _, field := range []string{"input_tokens", "output_tokens", "cost"} {
		value := "$day.usage." + field
		sums = append(sums, bson.E{Key: field, Value: op("$sum", value)}, bson.E{Key: "has_" + field, Value: op("$max", op("$isNumber", value))})
	}
	return mongo.Pipeline{
		op("$match", withUsage(tenantID, botID, midnight)),
		op("$project", recordFields()),
		// A concurrent write moves its row ahead of the scan, which may then find it again.
		op("$group", bson.D{{Key: "_id", Value: "$_id"}, {Key: "run", Value: op("$last", "$run")}}),
		op("$set", bson.D{{Key: "day", Value: op("$first", days)}}),
		op("$group", sums),
	}
}

// summedUsage returns the sums of a group. A number that no run has reported stays unknown.
func summedUsage(group bson.Raw) *trigger.RunUsage {
	var sum trigger.RunUsage
	if group.Lookup("has_input_tokens").Boolean() {
		tokens, _ := group.Lookup("input_tokens").AsInt64OK()
		sum.InputTokens = &tokens
	}
	if group.Lookup("has_output_tokens").Boolean() {
		tokens, _ := group.Lookup("output_tokens").AsInt64OK()
		sum.OutputTokens = &tokens
	}
	if group.Lookup("has_cost").Boolean() {
		cost, _ := group.Lookup("cost").AsFloat64OK()
		sum.Cost = new(math.Round(cost*1e9) / 1e9) // as RunUsage.Add rounds
		sum.Currency, _ = group.Lookup("_id", "currency").StringValueOK()
	}
	return &sum
}

// op returns an operator of an aggregation with its arguments.
func op(name string, args ...any) bson.D {
	if len(args) == 1 {
		return bson.D{{Key: name, Value: args[0]}}
	}
	return bson.D{{Key: name, Value: bson.A(args)}}
}
