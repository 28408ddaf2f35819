package wording

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestUsage(t *testing.T) {
	t.Parallel()
	for want, usage := range map[string]*trigger.RunUsage{
		"unknown":                      nil,
		"tokens unknown, cost unknown": {},
		"48,213,907 input tokens, output tokens unknown, cost unknown": {InputTokens: new(int64(48_213_907))},
		"0 input tokens, 999 output tokens, 0.00 USD":                  {InputTokens: new(int64(0)), OutputTokens: new(int64(999)), Cost: new(0.0), Currency: "USD"},
		"tokens unknown, 0.42 (currency unknown)":                      {Cost: new(0.42)},
		"tokens unknown, 1.00 USD and 2.50 EUR":                        {Cost: new(1.0), Currency: "USD", OtherCosts: []trigger.Cost{{Cost: 2.5, Currency: "EUR"}}},
	} {
		require.Equal(t, want, Usage(usage))
	}
	for amount, want := range map[float64]string{0.00002: "less than 0.0001", 0.0031: "0.0031", 0.025: "0.025", 0.05: "0.05", 0.09999: "0.10", 0.1 + 0.2: "0.30", 999.999: "1,000.00"} {
		require.Equal(t, want+" USD", money(amount, "USD"))
	}
}

func TestRunFactsMentionUsageOnlyWhereItIsExpected(t *testing.T) {
	t.Parallel()
	run := &trigger.Run{State: trigger.RunSucceeded}
	require.Empty(t, RunFacts(run, false))
	require.Equal(t, []Fact{{"Usage", "unknown"}}, RunFacts(run, true))
	run.Work = &trigger.RunWork{Dir: "/work/a", Branch: "fix", Uncommitted: 3, UncommittedFiles: []string{"a.go", "b.go"}}
	require.Equal(t, []Fact{{"Branch", "fix, no new commits"}, {"Uncommitted", "3 files in /work/a: a.go, b.go and 1 more"}, {"Usage", "unknown"}}, RunFacts(run, false))
}
