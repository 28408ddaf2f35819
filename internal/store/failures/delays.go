package failures

import (
	"context"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Lane names a lane in the fleet.
type Lane struct{ TenantID, Name string }

// Visit receives one row, which has only the fields of trigger.ViewDelay, and Members.
type Visit func(*trigger.Effect)

// DelayReader finds the rows that wait because their receiver fails. Each read has a limit, and cut says that it
// has reached it. A read may also visit rows that it was not asked for.
type DelayReader interface {
	// Delayed visits the rows that IsDelayed accepts.
	Delayed(ctx context.Context, visit Visit) (cut bool, err error)
	// Live visits the pending and claimed rows of some lanes.
	Live(ctx context.Context, lanes []Lane, visit Visit) (cut bool, err error)
	// Ordered visits the rows of some lanes that wait for an earlier row of their line.
	Ordered(ctx context.Context, lanes []Lane, visit Visit) (cut bool, err error)
	// Bots returns the bots of those lanes that have one.
	Bots(ctx context.Context, lanes []Lane) (map[Lane]*trigger.Bot, error)
}

// IsDelayed reports whether a live row has failed an attempt, or was rejected as busy.
func IsDelayed(row *trigger.Effect) bool {
	return row.State.Live() && (!row.FailingSince.IsZero() || !row.Busy.Since.IsZero())
}

// TenantsOf returns the tenants of some lanes, each once.
func TenantsOf(lanes []Lane) (ids []string) {
	seen := make(map[string]bool)
	for _, lane := range lanes {
		if !seen[lane.TenantID] {
			seen[lane.TenantID] = true
			ids = append(ids, lane.TenantID)
		}
	}
	return ids
}
