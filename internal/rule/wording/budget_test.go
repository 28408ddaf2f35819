package wording

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestBudget_CountsACostWithoutACurrency(t *testing.T) {
	t.Parallel()
	used := &trigger.RunUsage{Cost: new(0.7), OtherCosts: []trigger.Cost{{Cost: 0.1, Currency: "USD"}, {Cost: 9, Currency: "EUR"}}}
	budget := trigger.Budget{Cost: 0.8}
	require.True(t, budget.ReachedBy(used))
	require.False(t, trigger.Budget{Cost: 0.9}.ReachedBy(used))
	require.Equal(t, "0.80 USD", BudgetUsed(budget, used))
	require.Equal(t, "9.70 EUR", BudgetUsed(trigger.Budget{Cost: 20, Currency: "EUR"}, used))
	require.Equal(t, "no cost in USD", BudgetUsed(budget, nil))
}
