package boardmongo

import (
	"context"
	"fmt"

	"go.mongodb.org/mongo-driver/v2/mongo"

	"github.com/triggerd/triggerd/internal/store/bsondoc"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// countedFields are those that storeports.CountScanner promises.
var countedFields = asc("kind", "lane", "state", "outcome", "bot_id", "bulk", "made_good_by",
	"created_at", "claimed_at", "done_at", "run.started_at", "run.usage")

// EffectsToCount implements storeports.CountScanner.
func (s *Store) EffectsToCount(ctx context.Context, q trigger.EffectQuery, visit func(*trigger.Effect) bool) error {
	if err := q.Check(); err != nil {
		return fmt.Errorf("count rows of %s: %w", q.TenantID, err)
	}
	filter, opts := effectsFind(q)
	var row trigger.Effect
	_, err := findEach(ctx, s, collEffects, filter, func(cur *mongo.Cursor) (none struct{}, _ error) {
		row = trigger.Effect{}
		if bsondoc.Unmarshal(cur.Current, &row) != nil {
			row = decodeRow(cur.Current) // it keeps the intact fields of a damaged row
		}
		row.ID = textOf(cur.Current, "_id")
		if !visit(&row) {
			return none, errEnough
		}
		return none, nil
	}, opts.SetProjection(countedFields).SetLimit(int64(q.Limit)))
	if err != nil {
		return fmt.Errorf("count rows of %s: %w", q.TenantID, err)
	}
	return nil
}
