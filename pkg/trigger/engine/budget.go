package engine

import (
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/internal/base/waitcause"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
)

// Once a bot has reached its daily budget, claims leave its new launches pending. Nothing is written to those,
// so they keep their place, their label and their attempts (W28, budget).

func overBudget(ctx context.Context, outbox trigger.EffectOutbox, bot *trigger.Bot, now time.Time) (bool, error) {
	used, err := bot.BudgetUsed(ctx, outbox, now)
	return bot.DailyBudget.ReachedBy(used), err
}

// withCurrentBudget returns the bot with the budget that is stored now, because a fetch waits for up to a minute.
func (w *EffectWorker) withCurrentBudget(ctx context.Context, bot *trigger.Bot) (*trigger.Bot, error) {
	stored, err := w.Evaluator.Config.Bots().Get(ctx, bot.TenantID, bot.ID)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		return bot, nil
	case err != nil:
		return nil, err
	}
	current := *bot
	current.DailyBudget = stored.DailyBudget
	return &current, nil
}

// checkBudget reads the usage after the claim, so it also sees a report that was stored while the row was claimed.
func (c *candidate) checkBudget(ctx context.Context) (*rows.Obstacle, error) {
	if c.Foreseen || c.Row.Begun() || c.Row.Job() != trigger.JobLaunch {
		return nil, nil
	}
	if over, err := overBudget(ctx, c.v.Outbox, c.Bot, c.v.Board.Clock.Now()); err != nil || !over {
		return nil, rows.Lookup(err)
	}
	obstacle := rows.Postpone(waitcause.Budget, recentFor)
	obstacle.RestartsRetries = true
	return obstacle, nil
}
