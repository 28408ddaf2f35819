package ops

import (
	"context"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A budget is judged by a bot's latest budgetSample runs that have ended, among its latest budgetRows.
const (
	budgetSample = 3
	budgetRows   = 50
)

// ExceedsBudget reports whether a pending launch will start although its bot has reached its daily budget.
func ExceedsBudget(ctx context.Context, store trigger.Store, row *trigger.Effect) (bool, error) {
	return newBudgetCheck(store, store, store.Now()).exceededBy(ctx, row)
}

// budgetCheck is ExceedsBudget for many rows of a tenant. It sums each bot's usage once.
type budgetCheck struct {
	tables  trigger.Tables
	outbox  trigger.EffectOutbox
	now     time.Time
	reached map[string]bool
}

func newBudgetCheck(tables trigger.Tables, outbox trigger.EffectOutbox, now time.Time) budgetCheck {
	return budgetCheck{tables: tables, outbox: outbox, now: now, reached: make(map[string]bool)}
}

func (c budgetCheck) exceededBy(ctx context.Context, row *trigger.Effect) (bool, error) {
	if !row.State.Live() || row.Job() != trigger.JobLaunch || !row.Begun() {
		return false, nil
	}
	if reached, known := c.reached[row.BotID]; known {
		return reached, nil
	}
	c.reached[row.BotID] = false // a deleted bot has no budget
	bot, err := c.tables.Bots().Get(ctx, row.TenantID, row.BotID)
	if err != nil {
		return false, ignoreNotFound(err)
	}
	used, err := bot.BudgetUsed(ctx, c.outbox, c.now)
	c.reached[row.BotID] = bot.DailyBudget.ReachedBy(used)
	return c.reached[row.BotID], err
}

// count adds a row to Bulk.ExceedsBudget if the decision makes it exceed its bot's budget.
func (c budgetCheck) count(ctx context.Context, b *trigger.Bulk, row *trigger.Effect) error {
	decision := trigger.Decision{Action: b.Action}
	step, err := decision.Step(row)
	if err != nil {
		return err
	}
	exceeds, err := c.exceededBy(ctx, new(step.Apply(*row)))
	if exceeds {
		b.ExceedsBudget++
	}
	return err
}

// uncountedBudgets returns a trouble for each bot whose latest runs have reported nothing that its budget counts.
func (h *health) uncountedBudgets(ctx context.Context, tenantID string) (out []Trouble, err error) {
	bots, err := h.Bots().List(ctx, tenantID)
	if err != nil {
		return nil, err
	}
	for i := range bots {
		bot := &bots[i]
		if bot.DailyBudget.IsZero() {
			continue
		}
		rows, err := h.RunsList(ctx, tenantID, bot.ID, "", budgetRows)
		if err != nil {
			return nil, err
		}
		if cause := whyUncounted(bot.DailyBudget, rows); cause != "" {
			out = append(out, Trouble{Kind: TroubleBudget, Tenant: tenantID, Bot: bot.Name(), Cause: cause})
		}
	}
	return out, nil
}

// whyUncounted says why a budget can't count a bot's newest rows; "" if it can, or no run has ended yet. Some agents
// report their usage only at the end.
func whyUncounted(budget trigger.Budget, newest []trigger.Effect) string {
	var used *trigger.RunUsage
	ended := 0
	for i := 0; i < len(newest) && ended < budgetSample; i++ {
		used = used.Add(newest[i].LatestRun().Usage)
		if newest[i].Run.Ended() {
			ended++
		}
	}
	_, hasCost := budget.CountedCost(used)
	_, hasTokens := used.Tokens()
	counts := (budget.Cost > 0 && hasCost) || (budget.Tokens > 0 && hasTokens)
	if ended == 0 || counts {
		return ""
	}
	cause := "its latest runs reported " + wording.BudgetUsed(budget, used)
	switch costs := used.Costs(); {
	case len(costs) > 0:
		return fmt.Sprintf("%s, only %s", cause, wording.Costs(costs...))
	case hasTokens:
		return cause + ", only tokens"
	}
	return cause
}
