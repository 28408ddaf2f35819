package boardmongo

import (
	"context"
	"fmt"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// indexChanges has the rows of the actions that have changed a card. Launches don't pay for it.
const indexChanges = "changes"

var changedCard = bson.E{Key: "outcome", Value: in([]trigger.Outcome{trigger.OutcomeApplied, trigger.OutcomeMoveSkipped})}

// ChangesList implements trigger.ChangeIndex.
func (s *Store) ChangesList(ctx context.Context, tenantID, subscriptionID string, after time.Time, limit int) ([]trigger.Effect, error) {
	filter := bson.D{
		{Key: "tenant_id", Value: tenantID},
		{Key: "subscription_id", Value: subscriptionID},
		{Key: "done_at", Value: bson.D{{Key: "$gt", Value: after}}},
		changedCard,
	}
	latest := bson.D{{Key: "done_at", Value: -1}}
	fields := asc(trigger.EffectQuery{}.Select(trigger.ViewStatus).Projection()...)
	rows, err := s.findDistinctRows(ctx, filter, limit, options.Find().SetHint(indexChanges).SetSort(latest).SetProjection(fields))
	if err != nil {
		return nil, fmt.Errorf("list the changes of trigger %s/%s: %w", tenantID, subscriptionID, err)
	}
	return rows, nil
}
