package web

import (
	"net/url"
	"strconv"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/text/amount"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// readBudget sets a bot's budget from its form. Clearing the cost also clears its currency.
func readBudget(form url.Values, b *trigger.Budget) (err error) {
	*b = trigger.Budget{}
	if b.Cost, err = amount.Money(form.Get("daily_budget.cost")); err != nil {
		return wrong("daily_budget.cost", err.Error())
	}
	if b.Cost > 0 {
		b.Currency = form.Get("daily_budget.currency")
	}
	if b.Tokens, err = amount.Count(form.Get("daily_budget.tokens")); err != nil {
		return wrong("daily_budget.tokens", err.Error())
	}
	return nil
}

// DailyCost returns the cost of the bot's budget for its form; "" if it has none.
func (f *botForm) DailyCost() string {
	if f.DailyBudget.Cost == 0 {
		return ""
	}
	return strconv.FormatFloat(f.DailyBudget.Cost, 'f', -1, 64)
}

// Budget describes the bot's daily budget; "" if it has none.
func (b *botRow) Budget() string { return wording.Budget(b.DailyBudget) }
