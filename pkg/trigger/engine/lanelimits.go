package engine

import (
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/internal/base/waitcause"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// limitWait is how often a lane is served while a budget or a daily limit stops it. The limit may have been raised,
// or the day may be over.
const limitWait = 5 * time.Second

// narrowClaim restricts a claim to the launches that the bot's budget and the tenant's daily limit allow, and reports
// whether one of them is reached. The other launches stay pending, and cost no command (W13, limits; W28, budget).
func (w *EffectWorker) narrowClaim(ctx context.Context, p *trigger.ClaimParams, bot *trigger.Bot) (reached bool, err error) {
	limits := waitcause.Limits{Bot: bot}
	if limits.OverBudget, err = overBudget(ctx, w.Outbox, bot, p.Now); err != nil {
		return false, err
	}
	day := p.Now.Format(time.DateOnly)
	if w.Evaluator.reachedDailyLimit(p.TenantID) {
		if limits.PerDay, limits.UsedToday, err = w.Evaluator.dailyUsage(ctx, p.TenantID, day); err != nil {
			return false, err
		}
	}
	p.Tried = limits.Room(waitcause.Launch{HasSlot: true, Counted: true}).N == 0
	if limits.Room(waitcause.Launch{HasSlot: true, Begun: true}).N == 0 {
		p.CountedOn = day
	} else {
		w.Evaluator.root().dayFullSince.Delete(p.TenantID)
	}
	return p.Tried || p.CountedOn != "", nil
}

// reachedDailyLimit reports whether this replica has found a tenant's launches_per_day used up. Until then, claims
// don't read the usage.
func (v *Evaluator) reachedDailyLimit(tenantID string) bool {
	_, reached := v.root().dayFullSince.Get(tenantID)
	return reached
}

func (v *Evaluator) dailyUsage(ctx context.Context, tenantID, day string) (limit, used int, err error) {
	tenant, err := v.tenant(ctx, tenantID)
	if err != nil {
		return 0, 0, err
	}
	usage, err := v.Config.Usage().Get(ctx, tenantID, day)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		return tenant.LaunchesPerDay, 0, nil
	case err != nil:
		return 0, 0, err
	}
	return tenant.LaunchesPerDay, usage.Launches, nil
}

// awaitDailyLimit hands back a launch that countForDay has not counted, and stops the tenant's lanes. The launch keeps
// its place, unless it was claimed despite that stop: its store then ignores ClaimParams.CountedOn.
func (v *Evaluator) awaitDailyLimit(row *trigger.Effect, bot *trigger.Bot) Evaluation {
	since := v.root().dayFullSince.GetOrCreate(row.TenantID, recentMax, v.Board.Clock.Now)
	return Evaluation{Wait: fullWait, keepsPlace: row.ClaimedAt.Sub(since) < recentFor, Bot: bot}
}
