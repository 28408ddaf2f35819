package failures

import (
	"context"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// OperatorIndex is a store that finds the operator's failures, however many the members have (W30, alerts). It leaves
// out members' subscriptions, and the rows for which Effect.FailsForMembers holds. Without it, all failures count as
// the operator's in the fleet's numbers.
type OperatorIndex interface {
	// OperatorSurvey returns the fields Failed, Unconfirmed, Triggers and Partial of a trigger.Survey.
	OperatorSurvey(ctx context.Context) (trigger.Survey, error)
	// OperatorCount counts in all tenants, and stops each number at most.
	OperatorCount(ctx context.Context, most int) (Counts, error)
}

// Counts has the numbers of failed rows that were not made good, of unconfirmed rows, and of the subscriptions that
// the storm guard has paused.
type Counts struct{ Failed, Unconfirmed, Storms int64 }
