package apply

import (
	"fmt"
	"strconv"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// removedLimits returns a warning for each limit on a bot's spending that the file leaves out. Somebody may have set
// it in the web UI, or in another file.
func removedLimits(was, next *trigger.Bot) (warnings []match.Warning) {
	warn := func(field, limit string) {
		message := fmt.Sprintf("this file removes the limit of %s. To keep the limit, add it to the file, and declare the bot in no other file", limit)
		warnings = append(warnings, match.Warning{Field: field, Message: message})
	}
	budget := was.DailyBudget
	if budget.Cost > 0 && next.DailyBudget.Cost == 0 {
		warn("daily_budget.cost", strconv.FormatFloat(budget.Cost, 'f', -1, 64)+" "+budget.CurrencyOf()+" a day")
	}
	if budget.Tokens > 0 && next.DailyBudget.Tokens == 0 {
		warn("daily_budget.tokens", fmt.Sprintf("%d tokens a day", budget.Tokens))
	}
	if was.MaxDuration != "" && next.MaxDuration == "" {
		warn("max_duration", was.MaxDuration+" for each run")
	}
	if was.Rate != "" && next.Rate == "" {
		warn("rate", was.Rate)
	}
	return warnings
}
