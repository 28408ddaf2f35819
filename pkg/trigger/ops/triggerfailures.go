package ops

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/engine/writestate"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// Two kinds of a trigger's failures are in rows that lack its id: the failed writes of its actions, and the events for
// which its expressions could not be evaluated.

// responsibleTrigger returns the id of the trigger for which a row counts, or "". A failed row needs trigger.ViewSummary.
func responsibleTrigger(row *trigger.Effect) string {
	evaluated, _, _ := engine.FailedEvaluation(row)
	return cmp.Or(row.SubscriptionID, evaluated, writestate.TriggerOf(row))
}

// failedEvaluations returns the failed rows of the events for which a trigger could not be evaluated, newest first.
// Their events precede the seq before, unless that is 0.
func (x *Explainer) failedEvaluations(ctx context.Context, sub *trigger.Subscription, before int64) ([]trigger.Effect, error) {
	filter := trigger.EffectFilter{State: trigger.StateFailed, Reason: trigger.ReasonPoison}
	q := trigger.EffectQuery{TenantID: sub.TenantID, EffectFilter: filter, Newest: true, Limit: statsParkedMax}
	if before > 0 {
		q.AfterID = trigger.EventID(sub.TenantID, before)
	}
	rows, err := x.store.EffectList(ctx, q.Select(trigger.ViewTile))
	return slices.DeleteFunc(rows, func(row trigger.Effect) bool { return responsibleTrigger(&row) != sub.ID }), err
}

// mergeNames returns the sorted union of two lists of names that commas separate.
func mergeNames(a, b string) string {
	if a == "" || b == "" {
		return a + b
	}
	names := strings.Split(a+", "+b, ", ")
	slices.Sort(names)
	return strings.Join(slices.Compact(names), ", ")
}
