package trigger

import (
	"context"
	"time"
)

// OverdueAfter is how long a timer, a schedule or the event of a run may be due before that counts as a problem.
const OverdueAfter = time.Minute

// DueIndex serves timers and run events beside another tenant's backlog, and reports their lag.
type DueIndex interface {
	// EffectsDue is EffectsUnannounced without the rows of some tenants, by AnnounceAt. The rows need only have
	// their ID and TenantID.
	EffectsDue(ctx context.Context, due time.Time, exceptTenants []string, limit int) ([]Effect, error)
	// TenantsOverdue counts what EffectsUnannounced and SchedulesDue find for a time, by tenant and in any order. It
	// leaves out what was updated after that time, because a write may set a due time in the past. If tenantID is
	// set, it counts only for that tenant. It stops at limit rows, and at as many schedules.
	TenantsOverdue(ctx context.Context, tenantID string, due time.Time, limit int) ([]Overdue, error)
}

// Overdue counts a tenant's rows and schedules that wait for the announcer or the scheduler.
type Overdue struct {
	TenantID string `json:"tenant_id"`
	Count    int    `json:"count"`
	// Since is when the first of them became due, or was last updated if that is later.
	Since time.Time `json:"since"`
}
