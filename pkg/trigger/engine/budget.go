package engine

import (
	"context"
	"errors"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Once a bot has reached its daily budget, claims leave its new launches pending. Nothing is written to those,
// so they keep their place, their label and their attempts (W28, budget).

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
	used, err := c.Bot.BudgetUsed(ctx, c.v.Store, c.v.Board.Clock.Now())
	if err != nil || !c.Bot.DailyBudget.ReachedBy(used) {
		return nil, rows.Lookup(err)
	}
	obstacle := rows.Postpone(waitcause.Budget, recentFor)
	obstacle.RestartsRetries = true
	return obstacle, nil
}
