package boardmongo

import (
	"context"
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// addFirstPlan applies a step that stores a row's plan, in a command that the caller's cohort shares. If it returns false,
// the caller sends the step by itself.
//
// A shared command may arrive late. So this write applies only while the row has no plan, and can't replace a later one.
func (s *Store) addFirstPlan(ctx context.Context, f trigger.Fence, step trigger.Step) (applied bool) {
	plan, _ := step.Set["plan"].(*trigger.LaunchPlan)
	repeatable := step.Attempts == 0 && step.Error == nil
	if plan == nil || !repeatable || !batch.InCohort(ctx) {
		return false
	}
	conditions := slices.DeleteFunc(fenceFilter(f, step), func(e bson.E) bool { // the write adds the key and the shard key
		return e.Key == "_id" || (e.Key == "tenant_id" && s.isSharded(collEffects))
	})
	conditions = append(conditions, bson.E{Key: "plan", Value: nil})
	w := write{tenantID: f.TenantID, coll: collEffects, keys: []string{f.EffectID}, many: true, conditions: conditions}
	applied, err := s.updateShared(ctx, w, update(step))
	return applied && err == nil
}
