package api

import (
	"context"
	"errors"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// markOverBudget marks the new launches that wait for their bot's daily budget. It reads each bot's usage once.
func (a *API) markOverBudget(ctx context.Context, tenantID string, effects []Effect) error {
	queued := make(map[string][]*Effect)
	for i := range effects {
		e := &effects[i]
		maybeSent := e.Attempts > 0
		isNew := e.State == trigger.StatePending && !maybeSent && !e.Row().Begun()
		if isNew && e.Job() == trigger.JobLaunch && e.Bot != "" {
			queued[e.Bot] = append(queued[e.Bot], e)
		}
	}
	for name, launches := range queued {
		bot, err := a.Store.Bots().Get(ctx, tenantID, name)
		if errors.Is(err, tracker.ErrNotFound) {
			continue
		}
		if err != nil {
			return err
		}
		used, err := bot.BudgetUsed(ctx, a.Store, a.Store.Now())
		if err != nil {
			return err
		}
		for _, e := range launches {
			e.OverBudget = bot.DailyBudget.ReachedBy(used)
		}
	}
	return nil
}
