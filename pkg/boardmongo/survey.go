package boardmongo

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// surveyPage is how many rows one command of countByTenant counts, and surveyPages how many commands it sends.
const (
	surveyPage  = 1000
	surveyPages = 100
)

// TenantsSurvey implements trigger.FleetIndex. In an idle fleet it sends three commands.
func (s *Store) TenantsSurvey(ctx context.Context, q trigger.SuspectQuery) (out trigger.Survey, err error) {
	withState := func(state trigger.State) bson.E { return bson.E{Key: "state", Value: state} }
	failed, allFailed, err := s.countByTenant(ctx, indexTroubled, openFailures)
	if err != nil {
		return out, fmt.Errorf("count the failed rows of each tenant: %w", err)
	}
	held, allHeld, err := s.countByTenant(ctx, indexParked, bson.D{withState(trigger.StateHeld)})
	if err != nil {
		return out, fmt.Errorf("list the tenants with held rows: %w", err)
	}
	out = trigger.Survey{Failed: failed, Held: slices.Sorted(maps.Keys(held)), Partial: !allFailed || !allHeld}
	err = s.addTenants(ctx, []suspectBranch{
		{collSubscriptions, anyFailingTrigger, &out.Triggers},
		{collSubscriptions, anyGuardedTrigger, &out.Triggers},
		{collEffects, bson.D{anyTenant, withState(trigger.StateReconcile)}, &out.Unconfirmed},
		{collEffects, bson.D{anyTenant, withState(trigger.StateRunning)}, &out.Unclear},
		{collEffects, unwarnedRows, &out.Unclear},
		{collEffects, overCardLimit, &out.Unclear},
		{collEffects, holdingWaits, &out.Held},
		{collHookStates, anyFailedPoll, &out.Connections},
		{collHookStates, overduePolls(q), &out.Unclear},
		{collHookStates, recentHookFaults(q), &out.Unclear},
	})
	return out, err
}

// countByTenant counts each tenant's rows in an index that begins with tenant_id. It skips the rest of a tenant that
// fills a page. complete is false if it stopped before the last tenant.
func (s *Store) countByTenant(ctx context.Context, index string, filter bson.D) (counts map[string]int, complete bool, _ error) {
	counts = make(map[string]int)
	from := bson.E{Key: "$gt", Value: ""}
	for range surveyPages {
		page, err := aggregate[tally](ctx, s, collEffects, index, mongo.Pipeline{
			{{Key: "$match", Value: narrowed(filter, bson.E{Key: "tenant_id", Value: bson.D{from}})}},
			{{Key: "$sort", Value: asc("tenant_id")}},
			{{Key: "$limit", Value: surveyPage}},
			{{Key: "$group", Value: bson.D{{Key: "_id", Value: "$tenant_id"}, {Key: "n", Value: bson.D{{Key: "$sum", Value: 1}}}}}},
		})
		if err != nil {
			return nil, false, err
		}
		var rows int64
		var last string
		for _, tenant := range page {
			id, _ := tenant.ID.StringValueOK()
			counts[id] = int(tenant.N)
			rows += tenant.N
			last = max(last, id)
		}
		if rows < surveyPage {
			return counts, true, nil
		}
		from = bson.E{Key: "$gte", Value: last} // the page may have only some of its rows
		if len(page) == 1 {
			from.Key = "$gt"
		}
	}
	return counts, false, nil
}

// EffectsOfFleet implements trigger.FleetIndex.
func (s *Store) EffectsOfFleet(ctx context.Context, filter trigger.EffectFilter, afterTenant string, limit int) ([]trigger.Effect, error) {
	later := bson.E{Key: "tenant_id", Value: bson.D{{Key: "$gt", Value: afterTenant}}}
	rows, err := s.findRows(ctx, narrowed(filterBy(filter), later),
		options.Find().SetHint(indexParked).SetSort(asc("tenant_id", "state", "_id")).SetProjection(withoutSnapshots).SetLimit(int64(limit)))
	if err != nil {
		return nil, fmt.Errorf("list the %s rows of all tenants: %w", filter.State, err)
	}
	return rows, nil
}
