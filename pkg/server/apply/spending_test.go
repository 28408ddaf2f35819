package apply

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestRemovedLimits(t *testing.T) {
	t.Parallel()
	fields := func(was, next trigger.BotSpec) (names []string) {
		for _, warning := range removedLimits(&trigger.Bot{BotSpec: was}, &trigger.Bot{BotSpec: next}) {
			names = append(names, warning.Field)
		}
		return names
	}
	limited := trigger.BotSpec{DailyBudget: trigger.Budget{Cost: 20, Tokens: 1000}, MaxDuration: "1h"}
	require.Equal(t, []string{"daily_budget.cost", "daily_budget.tokens", "max_duration"}, fields(limited, trigger.BotSpec{}))
	require.Equal(t, []string{"daily_budget.tokens"}, fields(limited, trigger.BotSpec{DailyBudget: trigger.Budget{Cost: 50}, MaxDuration: "2h"}))
	require.Empty(t, fields(trigger.BotSpec{}, trigger.BotSpec{}))
}
