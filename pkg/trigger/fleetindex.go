package trigger

import "context"

// FleetIndex finds the problems of a large fleet without reading every tenant.
type FleetIndex interface {
	// TenantsSurvey sorts the tenants by what they have to report. Its cost must not depend on idle tenants.
	TenantsSurvey(ctx context.Context, q SuspectQuery) (Survey, error)
	// EffectsOfFleet returns the first limit rows of the tenants after a tenant, by tenant and id, with the fields
	// of a query without a view. The filter's state must be failed, reconcile or held.
	EffectsOfFleet(ctx context.Context, filter EffectFilter, afterTenant string, limit int) ([]Effect, error)
}

// Survey has the ids of tenants, by what they have to report. Each list is sorted, and has a tenant once.
type Survey struct {
	// Failed counts each tenant's failed rows that were not made good. A store may stop at 1000.
	Failed map[string]int
	// Unconfirmed has the tenants with a row in StateReconcile.
	Unconfirmed []string
	// Triggers has those with a subscription that is failing, or that the storm guard or triggerd has paused.
	Triggers []string
	// Connections has those with a hook whose latest poll had a problem.
	Connections []string
	// Unclear has those that may have a problem: a running or unwarned row, an overdue poll, or a recently
	// written hook state with a fault (see Suspects.Changed).
	Unclear []string
	// Held has those with a held row, or with a row that waits for one of HoldingWaits.
	Held []string
	// Partial is set if Failed or Held stopped at a limit, after at least 50 tenants.
	Partial bool
}

// OperatorIndex finds the operator's failures, however many the members have (W30, alerts). It leaves out members'
// subscriptions, and the rows for which Effect.FailsForMembers holds.
type OperatorIndex interface {
	// OperatorSurvey returns the fields Failed, Unconfirmed, Triggers and Partial of a Survey.
	OperatorSurvey(ctx context.Context) (Survey, error)
	// OperatorCount counts in all tenants, and stops each number at most.
	OperatorCount(ctx context.Context, most int) (FailureCounts, error)
}

// FailureCounts has the numbers of failed rows that were not made good, of unconfirmed rows, and of the subscriptions that
// the storm guard has paused.
type FailureCounts struct{ Failed, Unconfirmed, Storms int64 }
