package bots

import (
	"strings"

	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/text/amount"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// budgetFlags set the fields of a bot's daily_budget.
type budgetFlags struct {
	DailyCost     *string `env:"-" help:"Its daily budget, such as 20. Empty for none." placeholder:"AMOUNT"`
	DailyCurrency string  `env:"-" help:"The budget's currency; USD by default." placeholder:"CODE"`
	DailyTokens   *string `env:"-" help:"Its daily budget of tokens. Empty for none." placeholder:"N"`
}

func (f *budgetFlags) setBudget(body output.Item) (err error) {
	budget := output.Item{}
	switch {
	case f.DailyCost == nil:
	case strings.TrimSpace(*f.DailyCost) == "":
		budget["cost"] = nil
		budget["currency"] = nil
	default:
		if budget["cost"], err = amount.Money(*f.DailyCost); err != nil {
			return tracker.Fieldf("--daily-cost", "%s", err)
		}
	}
	switch {
	case f.DailyTokens == nil:
	case strings.TrimSpace(*f.DailyTokens) == "":
		budget["tokens"] = nil
	default:
		if budget["tokens"], err = amount.Count(*f.DailyTokens); err != nil {
			return tracker.Fieldf("--daily-tokens", "%s", err)
		}
	}
	output.Given(budget, "currency", f.DailyCurrency, f.DailyCurrency != "")
	if len(budget) > 0 {
		body.Merge(output.Item{"daily_budget": budget})
	}
	return nil
}
