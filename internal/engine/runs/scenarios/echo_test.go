package scenarios_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The practice bot shows a run of some seconds. A process that was not there when it began ends it.
func TestRuns_ThePracticeBotSaysHello(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		began := launch.New(launch.HTTPParams{})
		r.Runs.Launcher, r.Worker.Evaluator.Launcher = launch.New(launch.HTTPParams{}), began
		r.ReportingBot(t, "echo", func(s *trigger.BotSpec) { *s = trigger.BotSpec{Kind: trigger.BotEcho} })
		r.Subscribe(t, enginetest.Tenant, "s1", "echo", "bug")
		r.StartAll(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(time.Second)
		row := r.Rows(t, enginetest.Tenant)[0]
		require.Equal(t, []any{trigger.StateRunning, trigger.RunGoing}, []any{row.State, row.LatestRun().State})
		require.NotEmpty(t, row.Run.Text)
		enginetest.Pass(4 * time.Second)
		row = r.Rows(t, enginetest.Tenant)[0]
		require.Equal(t, []any{trigger.StateDone, trigger.OutcomeSucceeded, "Hello!"}, []any{row.State, row.Outcome, row.Run.Text})
		require.GreaterOrEqual(t, row.DoneAt.Sub(row.Run.StartedAt), 2*time.Second, "people have to see it run")
	})
}
