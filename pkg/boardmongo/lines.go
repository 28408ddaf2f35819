package boardmongo

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
	"golang.org/x/sync/errgroup"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const (
	// lineReadsAlone is how many reads of lines may be in flight before further ones share commands. Sharing would slow
	// down a few long lines.
	lineReadsAlone = 8
	// shortLine is the mean length of the lines that one command reads together.
	shortLine = 4
	// longLinesAtOnce is how many lines are read concurrently if one command is not enough.
	longLinesAtOnce = 32
)

// lineReads lets a tenant's concurrent reads of lines share commands. Hundreds of launches may end with one settle,
// and each then reads its line.
type lineReads struct {
	inFlight atomic.Int64
	group    batch.Group[lineQuery, map[string][]trigger.Effect]
}

type lineQuery struct {
	orderKeys []string
	limit     int
}

var lineFields = asc("tenant_id", "state", "reason", "lane", "claim_id", "updated_at", "announce_at",
	"kind", "subscription_id", "bot_id", "card_id", "slot", "bulk", "order_key")

// EffectsInLines implements trigger.LineReader. A shared command begins after each of its calls, so it sees every
// write that was acknowledged before (W18, order).
func (s *Store) EffectsInLines(ctx context.Context, tenantID string, orderKeys []string, limit int) (map[string][]trigger.Effect, error) {
	defer s.lines.inFlight.Add(-1)
	if s.lines.inFlight.Add(1) <= lineReadsAlone {
		return s.readLines(ctx, tenantID, orderKeys, limit)
	}
	ctx, cancel := s.op(ctx)
	defer cancel()
	send := func(ctx context.Context, calls []*batch.Call[lineQuery, map[string][]trigger.Effect]) error {
		var all lineQuery
		for _, c := range calls {
			all.orderKeys = append(all.orderKeys, c.In.orderKeys...)
			all.limit = max(all.limit, c.In.limit)
		}
		slices.Sort(all.orderKeys)
		lines, err := s.readLines(ctx, tenantID, slices.Compact(all.orderKeys), all.limit)
		for _, c := range calls {
			c.Out = make(map[string][]trigger.Effect, len(c.In.orderKeys))
			for _, key := range c.In.orderKeys {
				line := lines[key]
				c.Out[key] = slices.Clone(line[:min(len(line), c.In.limit)])
			}
		}
		return err
	}
	return s.lines.group.Do(ctx, tenantID, tenantID, lineQuery{orderKeys, limit}, send)
}

// readLines reads whole lines with one command, because a query can't limit each line. If long lines use up that
// command's limit, the remaining lines get a command each.
func (s *Store) readLines(ctx context.Context, tenantID string, orderKeys []string, limit int) (map[string][]trigger.Effect, error) {
	lines := make(map[string][]trigger.Effect, len(orderKeys))
	if len(orderKeys) == 0 {
		return lines, nil
	}
	most := limit + shortLine*(len(orderKeys)-1)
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
		reads.Go(func() error {
			return task.Run(nil, func() (err error) {
				found[i], err = s.EffectsInLine(ctx, tenantID, key, limit)
				return err
			})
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
	rows, err := s.findDistinctRows(ctx, bson.D{
		{Key: "tenant_id", Value: tenantID},
		{Key: "order_key", Value: slices.Concat(exists, oneOf(orderKeys))},
		{Key: "state", Value: in(trigger.LineStates())},
		{Key: "reason", Value: bson.D{{Key: "$nin", Value: trigger.OutOfLineReasons()}}},
	}, limit, options.Find().SetHint(indexLine).SetSort(asc("order_key", "_id")).SetProjection(lineFields))
	if err != nil {
		return nil, fmt.Errorf("list the ordered rows of %s: %w", tenantID, err)
	}
	return rows, nil
}
