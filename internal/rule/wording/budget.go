package wording

import (
	"strconv"
	"strings"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Unknown stands for a figure that nobody has reported.
const Unknown = "unknown"

// Costs returns "1.50 EUR and 12.40 USD", or Unknown.
func Costs(costs ...trigger.Cost) string {
	if len(costs) == 0 {
		return Unknown
	}
	texts := make([]string, len(costs))
	for i, c := range costs {
		texts[i] = money(c.Cost, c.Currency)
	}
	return strings.Join(texts, " and ")
}

// TokenCount returns the input and output tokens together, as in "48,200", or Unknown.
func TokenCount(u *trigger.RunUsage) string {
	if n, known := u.Tokens(); known {
		return thousands(strconv.FormatInt(n, 10))
	}
	return Unknown
}

// Budget returns "20.00 USD or 5,000,000 tokens".
func Budget(b trigger.Budget) string {
	var limits []string
	if b.Cost > 0 {
		limits = append(limits, money(b.Cost, b.CurrencyOf()))
	}
	if b.Tokens > 0 {
		limits = append(limits, thousands(strconv.FormatInt(b.Tokens, 10))+" tokens")
	}
	return strings.Join(limits, " or ")
}

// BudgetUsed returns the part of a day's usage that a budget counts: "4.20 USD and no tokens".
func BudgetUsed(b trigger.Budget, used *trigger.RunUsage) string {
	var parts []string
	switch cost, known := b.CountedCost(used); {
	case b.Cost == 0:
	case known:
		parts = append(parts, money(cost, b.CurrencyOf()))
	default:
		parts = append(parts, "no cost in "+b.CurrencyOf())
	}
	switch _, known := used.Tokens(); {
	case b.Tokens == 0:
	case known:
		parts = append(parts, TokenCount(used)+" tokens")
	default:
		parts = append(parts, "no tokens")
	}
	return strings.Join(parts, " and ")
}
