package gate

import (
	"context"
	"errors"
	"math"
	"time"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// DailyLimits enforces launches_per_day (W13, limits). The zero value is ready.
type DailyLimits struct {
	// since has the tenants whose limit this replica has found used up. Only their claims read the day's usage.
	since  cache.Map[string, time.Time]
	counts batch.Group[int, bool]
}

// Reach records that a launch has met its tenant's limit, and returns when the first launch did.
func (d *DailyLimits) Reach(tenantID string, now func() time.Time) time.Time {
	return d.since.GetOrCreate(tenantID, rememberedMax, now)
}

func (d *DailyLimits) isReached(tenantID string) bool {
	_, reached := d.since.Get(tenantID)
	return reached
}

func (d *DailyLimits) clear(tenantID string) { d.since.Delete(tenantID) }

// Count counts a launch, unless the day has reached the limit. Concurrent launches share one write, so that they don't
// conflict with each other.
func (d *DailyLimits) Count(ctx context.Context, day Day, limit int) (counted bool, _ error) {
	return d.counts.Do(ctx, day.TenantID+"/"+day.Date, day.TenantID, limit, func(ctx context.Context, calls []*batch.Call[int, bool]) error {
		if len(calls) > 1 {
			// A slow write that is canceled may still count the launches, and no other tenant waits for it.
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), trigger.StoreTimeoutDefault)
			defer cancel()
		}
		n, err := day.add(ctx, len(calls), calls[len(calls)-1].In)
		for i, c := range calls {
			c.Out = i < n
			c.Err = err // a repetition could count the launches twice
		}
		return nil
	})
}

// Day is the stored count of a tenant's launches on one date.
type Day struct {
	Usage          trigger.Table[trigger.Usage]
	Clock          trigger.Clock
	TenantID, Date string
}

// Uncount subtracts one launch.
func (d Day) Uncount(ctx context.Context) error {
	_, err := d.add(ctx, -1, math.MaxInt)
	return err
}

// add adds up to n launches, as far as the limit allows, and returns how many.
func (d Day) add(ctx context.Context, n, limit int) (int, error) {
	for range retry.Attempts(ctx) {
		u, err := d.Usage.Get(ctx, d.TenantID, d.Date)
		switch {
		case errors.Is(err, tracker.ErrNotFound):
			u = &trigger.Usage{TenantID: d.TenantID, Day: d.Date, At: d.Clock.Now()}
		case err != nil:
			return 0, err
		}
		if u.Launches >= limit || u.Launches+n < 0 { // the day may be past its retention
			return 0, nil
		}
		added := min(n, limit-u.Launches)
		u.Launches += added
		u.Revision++
		if err := d.Usage.Save(ctx, u); !errors.Is(err, tracker.ErrConflict) {
			return added, err
		}
	}
	return 0, tracker.ErrConflict
}
