package boardmongo

import (
	"context"
	"fmt"
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// indexTroubled has the rows that troubledRows matches.
const indexTroubled = "troubled"

// The filters of suspectIndexes.
var (
	// troubledRows leaves out the live rows, which indexLive has: a launch without trouble must not pay for an index.
	troubledRows = bson.D{{Key: "$or", Value: bson.A{
		bson.D{{Key: "state", Value: in([]trigger.State{trigger.StateRunning, trigger.StateReconcile})}},
		openFailures,
		bson.D{{Key: "state", Value: trigger.StateWaiting}, {Key: "reason", Value: trigger.ReasonBlocked}},
	}}}
	openFailures         = bson.D{{Key: "state", Value: trigger.StateFailed}, {Key: "made_good_by", Value: nil}}
	unwarnedRows         = bson.D{{Key: "state", Value: trigger.StateWaiting}, {Key: "reason", Value: trigger.ReasonUnwarned}}
	overCardLimit        = bson.D{{Key: "state", Value: trigger.StateHeld}, {Key: "reason", Value: trigger.ReasonCardLimit}}
	holdingWaits         = bson.D{{Key: "state", Value: trigger.StateWaiting}, {Key: "reason", Value: in(trigger.HoldingWaits())}}
	doneRuns             = bson.D{{Key: "run", Value: exists}, {Key: "state", Value: trigger.StateDone}}
	failingSubscriptions = bson.D{{Key: "failing", Value: exists}}
	ledgersWithProblems  = bson.D{{Key: "problems.problems", Value: exists}}
	failedPolls          = bson.D{{Key: "follow.problem", Value: exists}}
	hookFaults           = bson.D{{Key: "$or", Value: bson.A{
		bson.D{{Key: "deliveries.status", Value: trigger.DeliveryRefused}},
		bson.D{{Key: "deliveries.payload_omitted", Value: true}},
		bson.D{{Key: "comparison.vanished", Value: exists}},
	}}}
)

// suspectIndexes returns the indexes that only TenantsSuspect, TenantsSurvey, Delays and trigger.OperatorIndex use.
func suspectIndexes() []index {
	return append(versionIndexes(), []index{
		{coll: collEffects, name: indexTroubled, keys: asc("tenant_id"), partial: troubledRows},
		{coll: collEffects, name: indexDelayed, keys: asc("tenant_id"), partial: delayedRows},
		{coll: collEffects, name: indexOperator, keys: asc("state", "tenant_id"), partial: operatorRows},
		{coll: collEffects, name: "unwarned", keys: asc("reason", "tenant_id"), partial: unwarnedRows},
		{coll: collEffects, name: "card_limit", keys: asc("reason", "state", "tenant_id"), partial: overCardLimit},
		{coll: collEffects, name: "holding_waits", keys: asc("reason", "tenant_id", "state"), partial: holdingWaits},
		{coll: collEffects, name: "done_runs", keys: asc("updated_at", "tenant_id"), partial: doneRuns},
		{coll: collSubscriptions, name: "failing", keys: asc("failing", "tenant_id"), partial: failingSubscriptions},
		{coll: collAudit, name: "at_tenant", keys: asc("at", "tenant_id")},
		{coll: collReceipts, name: "with_problems", keys: asc("tenant_id"), partial: ledgersWithProblems},
		{coll: collHookStates, name: "failed_poll", keys: asc("tenant_id"), partial: failedPolls},
		{coll: collHookStates, name: "next_poll", keys: asc("follow.next_at"), partial: bson.D{{Key: "follow.next_at", Value: exists}}},
		{coll: collHookStates, name: "faults_at", keys: asc("at"), partial: hookFaults},
	}...)
}

// suspectBranch finds the documents of a collection that add their tenant to a list. A nested pipeline takes no
// hint, so each filter implies that of its index, and has a condition on the index's first key.
type suspectBranch struct {
	coll   string
	filter bson.D
	list   *[]string
}

// The filters of the branches that TenantsSuspect and TenantsSurvey share.
var (
	anyFailingTrigger = bson.D{{Key: "failing", Value: bson.D{{Key: "$exists", Value: true}, {Key: "$gt", Value: ""}}}}
	anyGuardedTrigger = bson.D{
		{Key: "paused", Value: bson.D{{Key: "$exists", Value: true}, {Key: "$eq", Value: true}}},
		{Key: "paused_by", Value: in([]string{trigger.StormGuard, trigger.PausedByTriggerd})},
	}
	anyFailedPoll = narrowed(failedPolls, anyTenant)
)

func overduePolls(q trigger.SuspectQuery) bson.D {
	return bson.D{{Key: "follow.next_at", Value: upTo(q.OverdueBefore)}}
}

// recentHookFaults repeats the time in each alternative. Otherwise MongoDB 6.0 doesn't use the partial index.
func recentHookFaults(q trigger.SuspectQuery) bson.D {
	var alternatives bson.A
	for _, fault := range hookFaults[0].Value.(bson.A) {
		alternatives = append(alternatives, narrowed(fault.(bson.D), bson.E{Key: "at", Value: bson.D{{Key: "$gte", Value: q.Since}}}))
	}
	return bson.D{{Key: "$or", Value: alternatives}}
}

// narrowed returns a copy of a filter with further conditions.
func narrowed(filter bson.D, more ...bson.E) bson.D { return slices.Concat(filter, more) }

// TenantsSuspect implements trigger.SuspectIndex. In an idle fleet it sends three commands.
func (s *Store) TenantsSuspect(ctx context.Context, q trigger.SuspectQuery) (trigger.Suspects, error) {
	out := trigger.Suspects{Versions: make(map[string]string), Edits: make(map[string][]string)}
	if err := s.addRowVersions(ctx, &out); err != nil {
		return out, err
	}
	recent := bson.D{{Key: "$gte", Value: q.Since}}
	err := s.addTenants(ctx, []suspectBranch{
		{collReceipts, narrowed(ledgersWithProblems, anyTenant), &out.Troubled},
		{collReceipts, bson.D{{Key: "problems.check_at", Value: upTo(q.DueBy)}}, &out.Due},
		{collAudit, bson.D{{Key: "at", Value: recent}}, &out.Changed},
		{collEffects, unwarnedRows, &out.Troubled},
		{collEffects, narrowed(doneRuns, bson.E{Key: "updated_at", Value: recent}), &out.Changed},
		{collHookStates, anyFailedPoll, &out.Changed},
		{collHookStates, overduePolls(q), &out.Changed},
		{collHookStates, recentHookFaults(q), &out.Changed},
	}, append(editBranches(q, &out),
		countedBranch("failing", collSubscriptions, anyFailingTrigger, &out),
		countedBranch("guarded", collSubscriptions, anyGuardedTrigger, &out),
		countedBranch("held", collEffects, overCardLimit, &out),
	)...)
	return out, err
}

// unionBranch groups the documents of a collection that match a filter, and passes each group to add.
type unionBranch struct {
	coll          string
	filter, group bson.D
	add           func(bson.Raw)
}

// addTenants fills the lists of the branches with one command, and leaves each sorted and without repeats. The same
// command serves the further branches.
func (s *Store) addTenants(ctx context.Context, branches []suspectBranch, further ...unionBranch) error {
	var all []unionBranch
	for _, b := range branches {
		add := func(raw bson.Raw) { *b.list = append(*b.list, textOf(raw, "_id")) }
		all = append(all, unionBranch{b.coll, b.filter, bson.D{{Key: "_id", Value: "$tenant_id"}}, add})
	}
	all = append(all, further...)
	var union mongo.Pipeline
	for i, b := range all {
		union = append(union, branch(i, b.coll, mongo.Pipeline{{{Key: "$match", Value: b.filter}}, {{Key: "$group", Value: b.group}}})...)
	}
	docs, err := readEach(ctx, s, all[0].coll, rawOf, func(ctx context.Context, c *mongo.Collection) (*mongo.Cursor, error) {
		return c.Aggregate(ctx, union, options.Aggregate().SetBatchSize(findBatch))
	})
	if err != nil {
		return fmt.Errorf("list the suspect tenants: %w", err)
	}
	for _, raw := range docs {
		all[branchOf(raw, len(all))].add(raw)
	}
	for _, b := range branches {
		slices.Sort(*b.list)
		*b.list = slices.Compact(*b.list)
	}
	return nil
}
