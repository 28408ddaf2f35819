package trigger_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// The run was stored by version 0.4.0, and goes on past midnight with more questions than its steps remember.
func TestRun_ByDay(t *testing.T) {
	t.Parallel()
	cost := func(amount float64) *trigger.RunUsage { return &trigger.RunUsage{Cost: &amount, Currency: "USD"} }
	evening := time.Date(2026, 3, 1, 23, 59, 0, 0, time.UTC)
	night := evening.Add(time.Minute)
	row := trigger.Effect{State: trigger.StateRunning, Run: &trigger.Run{
		State: trigger.RunGoing, HeardAt: evening, Usage: cost(0.1), Steps: []trigger.RunStep{{N: 1, At: evening, State: trigger.RunNeedsInput}},
	}}
	hear := func(r trigger.Report) { row.Run = row.Hear(&r, &trigger.BotSpec{Reports: true}, night).Run }
	for i := range 60 {
		hear(trigger.Report{State: trigger.RunNeedsInput, Text: fmt.Sprint("Question ", i/2), Usage: cost(0.3)}) // each comes twice
	}
	hear(trigger.Report{State: trigger.RunGoing})
	hear(trigger.Report{State: trigger.RunDeferred})
	hear(trigger.Report{State: trigger.RunSucceeded, Usage: cost(1)})
	require.Equal(t, []trigger.RunDay{{At: evening, Usage: cost(0.1), Questions: 1}, {At: night, Usage: cost(1.2), Questions: 30}}, row.Run.ByDay())
	require.Equal(t, evening, row.Run.BeganAt())
}
