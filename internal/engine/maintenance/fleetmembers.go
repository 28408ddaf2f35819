package maintenance

import (
	"context"
	"fmt"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// addProblems sets the problems, and the members' shares of the numbers. The alert rules subtract a share from its
// total, so the operator's part is counted, and the share is the rest. Neither a capped total nor a member's failure
// between two counts can then raise or hide an alert (W30, alerts).
func (w *FleetWatch) addProblems(ctx context.Context, n *trigger.FleetNumbers, health *trigger.FleetHealth) error {
	all := trigger.FailureCounts{
		Failed: n.Effects[trigger.FleetFailed], Unconfirmed: n.Effects[trigger.FleetReconcile], Storms: n.PausedSubscriptions[trigger.PausedByGuard],
	}
	operator, err := w.countOperator(ctx, all)
	if err != nil {
		return err
	}
	otherPauses := n.PausedSubscriptions[trigger.PausedByPerson]
	ofOperator := withCounted(subtract(health.Problems, health.MemberProblems), operator, otherPauses)
	n.Problems = withCounted(health.Problems, all, otherPauses)
	for kind, counts := range ofOperator {
		for severity, count := range counts {
			n.Problems[kind][severity] = max(n.Problems[kind][severity], count)
		}
	}
	n.Members = &trigger.MemberShares{
		Effects:  map[string]int64{trigger.FleetFailed: all.Failed - operator.Failed, trigger.FleetReconcile: all.Unconfirmed - operator.Unconfirmed},
		Storms:   all.Storms - operator.Storms,
		Problems: subtract(n.Problems, ofOperator),
	}
	return nil
}

// countOperator returns the operator's part of some counts.
func (w *FleetWatch) countOperator(ctx context.Context, all trigger.FailureCounts) (trigger.FailureCounts, error) {
	if all == (trigger.FailureCounts{}) {
		return all, nil
	}
	own, err := w.Store.OperatorCount(ctx, fleetMax)
	if err != nil {
		return own, fmt.Errorf("count the operator's failures: %w", err)
	}
	return trigger.FailureCounts{Failed: min(own.Failed, all.Failed), Unconfirmed: min(own.Unconfirmed, all.Unconfirmed), Storms: min(own.Storms, all.Storms)}, nil
}

// subtract returns each count of problems without its part; nil if there are no counts.
func subtract(problems, part map[string]map[string]int64) map[string]map[string]int64 {
	if problems == nil {
		return nil
	}
	rest := make(map[string]map[string]int64)
	for kind, counts := range problems {
		rest[kind] = make(map[string]int64)
		for severity, count := range counts {
			rest[kind][severity] = count - part[kind][severity]
		}
	}
	return rest
}
