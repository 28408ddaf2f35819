package engine

import (
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A launch beyond its tenant's limit looks again after a tenth of its age, within these bounds: the
// limit may have been raised.
const (
	dayWaitMin = time.Minute
	dayWaitMax = 10 * time.Minute
)

// tenant returns a tenant as it was a moment ago; an empty one if it does not exist.
func (v *Evaluator) tenant(ctx context.Context, id string) (*trigger.Tenant, error) {
	return v.root().tenants.get(id, func() (*trigger.Tenant, error) {
		t, err := v.Config.Tenants().Get(ctx, "", id)
		if errors.Is(err, tracker.ErrNotFound) {
			return &trigger.Tenant{}, nil
		}
		return t, err
	})
}

// countForDay counts a launch that is about to be sent among those of its tenant's day (W13, limits).
// It writes nothing if the tenant has no limit, or if the launch was counted on that day before. If the
// day's launches are used up, it returns how long the row has to wait.
func (v *Evaluator) countForDay(ctx context.Context, row *trigger.Effect) (wait time.Duration, err error) {
	now := v.Board.Clock.Now()
	day := now.Format(time.DateOnly)
	tenant, err := v.tenant(ctx, row.TenantID)
	if err != nil || tenant.LaunchesPerDay == 0 || row.CountedOn == day {
		return 0, err
	}
	counted, err := v.root().usage.Do(ctx, row.TenantID+"/"+day, row.TenantID, tenant.LaunchesPerDay, func(ctx context.Context, calls []*batch.Call[int, bool]) error {
		if len(calls) > 1 {
			// A slow write that is canceled may still count the launches, and no other tenant waits for it.
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), trigger.StoreTimeoutDefault)
			defer cancel()
		}
		n, err := v.countLaunches(ctx, row.TenantID, now, len(calls), calls[len(calls)-1].In)
		for i, c := range calls {
			c.Out = i < n
			c.Err = err // a repetition could count the launches twice
		}
		return nil
	})
	if err != nil {
		return 0, err
	}
	if !counted {
		tomorrow := now.Truncate(24 * time.Hour).Add(24 * time.Hour)
		return min(tomorrow.Sub(now), max(dayWaitMin, now.Sub(row.CreatedAt)/10), dayWaitMax), nil
	}
	// If this replica dies before the row is written, the launch counts twice, which is better
	// than not at all.
	row.CountedOn = day
	return 0, v.Outbox.EffectUpdate(ctx, row.Fence(), trigger.CountStep(day))
}

// countLaunches adds up to n launches to a tenant's day, as far as the limit allows, and returns how many.
// Concurrent launches share one call, so that they don't conflict with each other.
func (v *Evaluator) countLaunches(ctx context.Context, tenantID string, now time.Time, n, limit int) (int, error) {
	day := now.Format(time.DateOnly)
	for range retry.Attempts(ctx) {
		u, err := v.Config.Usage().Get(ctx, tenantID, day)
		if errors.Is(err, tracker.ErrNotFound) {
			u, err = &trigger.Usage{TenantID: tenantID, Day: day, At: now}, nil
		}
		if err != nil {
			return 0, err
		}
		if u.Launches >= limit {
			return 0, nil
		}
		added := min(n, limit-u.Launches)
		u.Launches += added
		u.Revision++
		if err := v.Config.Usage().Save(ctx, u); !errors.Is(err, tracker.ErrConflict) {
			return added, err
		}
	}
	return 0, tracker.ErrConflict
}

// uncountForDay takes back the count of a launch that the bot has certainly not accepted. After an error
// the launch stays counted.
func (v *Evaluator) uncountForDay(ctx context.Context, row *trigger.Effect) {
	day := row.CountedOn
	if day == "" || v.Outbox.EffectUpdate(ctx, row.Fence(), trigger.CountStep("")) != nil {
		return
	}
	row.CountedOn = ""
	if err := v.uncountLaunch(ctx, row.TenantID, day); err != nil {
		v.Logger.Warn().Err(err).Str("tenant", row.TenantID).Str("effect", row.ID).Msg("worker: a launch that the bot did not accept still counts towards the daily limit")
	}
}

// uncountLaunch subtracts a launch from a tenant's day.
func (v *Evaluator) uncountLaunch(ctx context.Context, tenantID, day string) error {
	for range retry.Attempts(ctx) {
		u, err := v.Config.Usage().Get(ctx, tenantID, day)
		if errors.Is(err, tracker.ErrNotFound) { // the day is past its retention
			return nil
		}
		if err != nil || u.Launches == 0 {
			return err
		}
		u.Launches, u.Revision = u.Launches-1, u.Revision+1
		if err := v.Config.Usage().Save(ctx, u); !errors.Is(err, tracker.ErrConflict) {
			return err
		}
	}
	return tracker.ErrConflict
}
