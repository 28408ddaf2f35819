package gate

import (
	"time"

	"github.com/triggerd/triggerd/internal/base/cache"
)

// DailyLimits has the tenants whose launches_per_day this replica has found used up. Only their claims read the
// day's usage. The zero value is ready.
type DailyLimits struct{ since cache.Map[string, time.Time] }

// Reach records that a launch has met its tenant's limit, and returns when the first launch did.
func (d *DailyLimits) Reach(tenantID string, now func() time.Time) time.Time {
	return d.since.GetOrCreate(tenantID, rememberedMax, now)
}

func (d *DailyLimits) isReached(tenantID string) bool {
	_, reached := d.since.Get(tenantID)
	return reached
}

func (d *DailyLimits) clear(tenantID string) { d.since.Delete(tenantID) }
