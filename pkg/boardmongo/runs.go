package boardmongo

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// indexRuns has the rows with a run, and indexUsage those with usage. Other launches pay for neither.
const (
	indexRuns  = "runs"
	indexUsage = "runs_with_usage"
)

var recordFields = sync.OnceValue(func() bson.D {
	return asc(trigger.EffectQuery{}.Select(trigger.ViewRecord).Projection()...)
})

// tried matches the rows that ClaimParams.Tried selects. Its key is not $or, which a routing uses.
var tried = bson.E{Key: "$and", Value: bson.A{bson.D{{Key: "$or", Value: bson.A{
	bson.D{{Key: "maybe_sent", Value: true}},
	bson.D{{Key: "failing_since", Value: exists}},
	bson.D{{Key: "run", Value: exists}, {Key: "run.deferral.count", Value: bson.D{{Key: "$ne", Value: 0}}}}, // also without a deferral
	bson.D{{Key: "run.started_at", Value: exists}},
	bson.D{{Key: "run.usage.cost", Value: positive}},
	bson.D{{Key: "run.usage.input_tokens", Value: positive}},
	bson.D{{Key: "run.usage.output_tokens", Value: positive}},
}}}, bson.D{{Key: "$or", Value: bson.A{
	bson.D{{Key: "maybe_sent", Value: true}},
	bson.D{{Key: "failing_since", Value: exists}},
	bson.D{{Key: "run.auto_retry", Value: bson.D{{Key: "$ne", Value: true}}}},
}}}}}

var positive = bson.D{{Key: "$gt", Value: 0}}

// RunsList implements trigger.RunIndex.
func (s *Store) RunsList(ctx context.Context, tenantID, botID, beforeID string, limit int) ([]trigger.Effect, error) {
	first := docKey(tenantID, "")
	filter := slices.Concat(
		bson.D{{Key: "tenant_id", Value: tenantID}, {Key: "run", Value: exists}},
		idBetween(first, cmp.Or(beforeID, prefixEnd(first))),
		filterBy(trigger.EffectFilter{BotID: botID}),
	)
	newest := bson.D{{Key: "_id", Value: -1}}
	rows, err := s.findRows(ctx, filter, options.Find().SetHint(indexRuns).SetSort(newest).SetLimit(int64(limit)).SetProjection(recordFields()))
	if err != nil {
		return nil, fmt.Errorf("list the runs of %s: %w", tenantID, err)
	}
	return rows, nil
}

// withUsage matches a bot's rows with usage that were last written at or after a time.
func withUsage(tenantID, botID string, since time.Time) bson.D {
	return slices.Concat(
		bson.D{{Key: "tenant_id", Value: tenantID}, {Key: "run.usage", Value: exists}},
		filterBy(trigger.EffectFilter{BotID: botID, UpdatedFrom: since}),
	)
}

// RunsWithUsage implements trigger.RunIndex.
func (s *Store) RunsWithUsage(ctx context.Context, tenantID, botID string, since time.Time) ([]trigger.Effect, error) {
	rows, err := s.findDistinctRows(ctx, withUsage(tenantID, botID, since), 0, options.Find().SetHint(indexUsage).SetProjection(recordFields()))
	if err != nil {
		return nil, fmt.Errorf("list the runs of %s with usage: %w", tenantID, err)
	}
	return rows, nil
}

// CardLinksGet implements trigger.RunIndex.
func (s *Store) CardLinksGet(ctx context.Context, tenantID string, cardIDs []string) (cards []*tracker.Card, _ error) {
	filter := s.byID(collCards, tenantID, in(docKeys(tenantID, cardIDs)))
	found, err := findAll[tracker.Card](ctx, s, collCards, filter, options.Find().SetProjection(asc("id", "deleted", "updated_at", "links", "pulls")))
	if err != nil {
		return nil, fmt.Errorf("get the links of %d cards of %s: %w", len(cardIDs), tenantID, err)
	}
	for i := range found {
		cards = append(cards, &found[i])
	}
	return cards, nil
}
