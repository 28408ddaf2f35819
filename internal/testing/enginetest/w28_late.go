package enginetest

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// reportLate reports the cost of a run that has ended, and checks the launch's sum.
func (n *night) reportLate(run *trigger.Effect, cost, wantSum float64) {
	n.t.Helper()
	report := trigger.Report{State: trigger.RunStopped, Claim: run.ClaimID, Usage: dollars(cost)}
	_, err := n.runs.Report(n.t.Context(), Tenant, n.id, run.Generation, &report)
	require.ErrorIs(n.t, err, trigger.ErrStop)
	require.Equal(n.t, dollars(wantSum), n.row().Run.Usage)
}

func (b *Bundle) TestW28_UsageAfterTheEndCounts(t *testing.T) {
	n := b.newNight(t)
	fail := func(cost float64) (running *trigger.Effect) {
		n.begin("p")
		running = n.row()
		n.report(trigger.Report{State: trigger.RunFailed, Usage: dollars(cost)})
		b.Pass(time.Minute)
		return running
	}
	n.reportLate(fail(1), 2, 2)
	second := fail(10)
	n.begin("p")
	third := n.report(trigger.Report{Usage: dollars(100)})
	for _, cost := range []float64{20, 20, 15} { // repeated, and out of order
		n.reportLate(second, cost, 122)
	}
	require.Equal(t, dollars(222), n.report(trigger.Report{Usage: dollars(200)}).Run.Usage)

	b.nextNoon()
	require.Contains(t, n.report(trigger.Report{}).Run.Text, "max_duration")
	n.reportLate(&trigger.Effect{Generation: third.Generation, ClaimID: "another fetch"}, 900, 222)
	n.reportLate(third, 300, 322)
	require.True(t, n.row().RunFailed())
	bot := *n.bot
	bot.DailyBudget.Cost = 1
	today, err := bot.BudgetUsed(t.Context(), b.Real, b.Now())
	require.NoError(t, err)
	require.Equal(t, dollars(100), today)

	b.Pass(25 * time.Hour)
	n.reportLate(third, 900, 322)
}

func (b *Bundle) TestW28_AnAutomaticRetryWaits(t *testing.T) {
	b.nextNoon()
	n := b.newNight(t)
	SetBudget(t, b.Real, "bot1", trigger.Budget{Cost: 5})
	n.begin("p")
	before := n.report(trigger.Report{State: trigger.RunFailed, Usage: dollars(5)})
	b.Pass(time.Minute)
	ctx, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	got, err := n.worker.Fetch(ctx, n.bot, engine.Fetch{ID: "early", Instance: "laptop", Max: 1})
	require.NoError(t, err)
	require.Empty(t, got)
	require.Equal(t, before, n.row(), "it was not claimed")
	wait, err := ops.WaitFor(t.Context(), b.Real, before)
	require.NoError(t, err)
	require.Equal(t, wording.WaitBudget, wait.Code)

	b.Pass(24 * time.Hour)
	n.begin("p")
	n.report(trigger.Report{State: trigger.RunDeferred, ShutDown: true, Usage: dollars(5)})
	n.begin("p") // a retry that has begun continues
}
