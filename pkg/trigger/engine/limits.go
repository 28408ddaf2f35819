package engine

import (
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/internal/engine/gate"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// These limits count launches: max_per_card those of a card, and launches_per_day those of a tenant.

// cardLimitWait is how long a row waits for the screening of earlier ones before it counts them again.
const cardLimitWait = time.Second

// tenant returns a briefly cached tenant; an empty one if it does not exist.
func (v *Evaluator) tenant(ctx context.Context, id string) (*trigger.Tenant, error) {
	return v.root().tenants.Read(id, recentFor, recentMax, func() (*trigger.Tenant, error) {
		t, err := v.Config.Tenants().Get(ctx, "", id)
		if errors.Is(err, tracker.ErrNotFound) {
			return &trigger.Tenant{}, nil
		}
		return t, err
	})
}

// countForDay counts a launch that is about to be sent among those of its tenant's day (W13, limits).
// It writes nothing if the tenant has no limit, or if the launch was counted on that day or before a deferral.
// It returns false if the day's launches are used up.
func (v *Evaluator) countForDay(ctx context.Context, row *trigger.Effect) (allowed bool, err error) {
	day := v.Board.Clock.Now().Format(time.DateOnly)
	tenant, err := v.tenant(ctx, row.TenantID)
	if err != nil || tenant.LaunchesPerDay == 0 || row.CountedFor(day) {
		return err == nil, err
	}
	counted, err := v.root().daily.Count(ctx, v.usageOf(row.TenantID, day), tenant.LaunchesPerDay)
	if err != nil || !counted {
		return false, err
	}
	// If this replica dies before the row is written, the launch counts twice, which is better
	// than not at all.
	row.CountedOn = day
	return true, v.Store.EffectUpdate(ctx, row.Fence(), trigger.CountStep(day))
}

// awaitDailyLimit hands back a launch that countForDay has not counted, and stops the tenant's lanes. The launch keeps
// its place, unless it was claimed despite that stop: its store then ignores ClaimParams.CountedOn.
func (v *Evaluator) awaitDailyLimit(row *trigger.Effect, bot *trigger.Bot) Evaluation {
	since := v.root().daily.Reach(row.TenantID, v.Board.Clock.Now)
	return Evaluation{Wait: gate.FullWait, keepsPlace: row.ClaimedAt.Sub(since) < recentFor, Bot: bot}
}

func (v *Evaluator) usageOf(tenantID, day string) gate.Day {
	return gate.Day{Usage: v.Config.Usage(), Clock: v.Board.Clock, TenantID: tenantID, Date: day}
}

// uncountForDay reverts the count of a launch that the bot has certainly not accepted. After an error
// the launch stays counted.
func (v *Evaluator) uncountForDay(ctx context.Context, row *trigger.Effect) {
	day := row.CountedOn
	if day == "" || v.Store.EffectUpdate(ctx, row.Fence(), trigger.CountStep("")) != nil {
		return
	}
	row.CountedOn = ""
	if err := v.usageOf(row.TenantID, day).Uncount(ctx); err != nil {
		v.Logger.Warn().Err(err).Str("tenant", row.TenantID).Str("effect", row.ID).Msg("worker: a launch that the bot did not accept still counts towards the daily limit")
	}
}
