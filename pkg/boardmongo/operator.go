package boardmongo

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// indexOperator has the rows that operatorRows matches.
const indexOperator = "operator_failures"

var (
	// failsForOperator is the opposite of Effect.FailsForMembers, in a form that a partial index accepts.
	failsForOperator = bson.D{
		{Key: "members", Value: bson.D{{Key: "$in", Value: bson.A{nil, "", trigger.MemberShared}}}},
		{Key: "member_poison", Value: nil},
	}
	operatorFailed      = narrowed(openFailures, failsForOperator...)
	operatorUnconfirmed = narrowed(bson.D{{Key: "state", Value: trigger.StateReconcile}}, failsForOperator...)
	operatorRows        = bson.D{{Key: "$or", Value: bson.A{operatorFailed, operatorUnconfirmed}}}
	notByMember         = bson.E{Key: "by_member", Value: bson.D{{Key: "$ne", Value: true}}}
)

// OperatorSurvey implements trigger.OperatorIndex. It reads no row of the members.
func (s *Store) OperatorSurvey(ctx context.Context) (out trigger.Survey, err error) {
	failed, allFailed, err := s.countByTenant(ctx, indexOperator, operatorFailed)
	if err != nil {
		return out, fmt.Errorf("count the operator's failed rows of each tenant: %w", err)
	}
	unconfirmed, allUnconfirmed, err := s.countByTenant(ctx, indexOperator, operatorUnconfirmed)
	if err != nil {
		return out, fmt.Errorf("count the operator's unconfirmed rows of each tenant: %w", err)
	}
	out = trigger.Survey{Failed: failed, Unconfirmed: slices.Sorted(maps.Keys(unconfirmed)), Partial: !allFailed || !allUnconfirmed}
	err = s.addTenants(ctx, []suspectBranch{
		{collSubscriptions, narrowed(anyFailingTrigger, notByMember), &out.Triggers},
		{collSubscriptions, narrowed(anyGuardedTrigger, notByMember), &out.Triggers},
	})
	return out, err
}

// OperatorCount implements trigger.OperatorIndex.
func (s *Store) OperatorCount(ctx context.Context, most int) (out trigger.FailureCounts, _ error) {
	storms := bson.D{anyGuardedTrigger[0], {Key: "paused_by", Value: trigger.StormGuard}, notByMember}
	for _, c := range []struct {
		coll, index string
		filter      bson.D
		count       *int64
	}{
		{collEffects, indexOperator, operatorFailed, &out.Failed},
		{collEffects, indexOperator, operatorUnconfirmed, &out.Unconfirmed},
		{collSubscriptions, indexPaused, storms, &out.Storms},
	} {
		found, err := s.tallies(ctx, c.coll, c.index, c.filter, most, bson.D{{Key: "_id", Value: nil}})
		if err != nil {
			return out, err
		}
		for _, f := range found {
			*c.count = f.N
		}
	}
	return out, nil
}
