package boardmongo

import (
	"context"
	"fmt"
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
	"golang.org/x/sync/errgroup"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// longLinesAtOnce is how many lines EffectsInLines reads concurrently if one command is not enough.
const longLinesAtOnce = 32

var lineFields = asc("tenant_id", "state", "reason", "lane", "claim_id", "updated_at", "announce_at",
	"kind", "subscription_id", "bot_id", "card_id", "slot", "bulk", "order_key")

// EffectsInLines implements trigger.LineReader. One command reads whole lines, because a query can't limit each
// line. If long lines use up that command's limit, the remaining lines get a command each.
func (s *Store) EffectsInLines(ctx context.Context, tenantID string, orderKeys []string, limit int) (map[string][]trigger.Effect, error) {
	lines := make(map[string][]trigger.Effect, len(orderKeys))
	if len(orderKeys) == 0 {
		return lines, nil
	}
	most := 2 * limit * len(orderKeys)
	rows, err := s.findInLines(ctx, tenantID, orderKeys, most)
	if err != nil {
		return nil, err
	}
	for i := range rows {
		if key := rows[i].OrderKey; len(lines[key]) < limit {
			lines[key] = append(lines[key], rows[i])
		}
	}
	if len(rows) < most {
		return lines, nil
	}
	complete := func(key string) bool { return key < rows[most-1].OrderKey || len(lines[key]) == limit }
	rest := slices.DeleteFunc(slices.Clone(orderKeys), complete)
	found := make([][]trigger.Effect, len(rest))
	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(longLinesAtOnce)
	for i, key := range rest {
		reads.Go(func() (err error) {
			found[i], err = s.EffectsInLine(ctx, tenantID, key, limit)
			return err
		})
	}
	if err := reads.Wait(); err != nil {
		return nil, err
	}
	for i, key := range rest {
		lines[key] = found[i]
	}
	return lines, nil
}

// findInLines returns the first limit rows of some lines, by order key and id.
func (s *Store) findInLines(ctx context.Context, tenantID string, orderKeys []string, limit int) ([]trigger.Effect, error) {
	rows, err := s.findRows(ctx, bson.D{
		{Key: "tenant_id", Value: tenantID},
		{Key: "order_key", Value: slices.Concat(exists, oneOf(orderKeys))},
		{Key: "state", Value: in(trigger.LineStates())},
		{Key: "reason", Value: bson.D{{Key: "$nin", Value: trigger.OutOfLineReasons()}}},
	}, options.Find().SetHint(indexLine).SetSort(asc("order_key", "_id")).SetLimit(int64(limit)).SetProjection(lineFields))
	if err != nil {
		return nil, fmt.Errorf("list the ordered rows of %s: %w", tenantID, err)
	}
	return rows, nil
}
