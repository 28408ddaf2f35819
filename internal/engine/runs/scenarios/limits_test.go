package scenarios_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func lasts(d string) func(*trigger.BotSpec) { return func(s *trigger.BotSpec) { s.MaxDuration = d } }

// openFailures returns how many failed launches need attention. All places must agree.
func openFailures(w *enginetest.LeaveWorld) (n int) {
	w.T.Helper()
	ctx := w.T.Context()
	list, err := ops.Causes(ctx, w.Store, ops.CausesParams{TenantID: enginetest.Tenant})
	require.NoError(w.T, err)
	for _, c := range list.Causes {
		n += c.Count
	}
	overview, err := ops.ReadOverview(ctx, w.Store, enginetest.Tenant)
	require.NoError(w.T, err)
	view, err := ops.NewExplainer(w.Store).BoardView(ctx, ops.BoardViewParams{TenantID: enginetest.Tenant, BoardID: "b1"})
	require.NoError(w.T, err)
	fleet, err := w.Store.FleetCount(ctx, w.Store.Now(), nil, 100)
	require.NoError(w.T, err)
	require.Equal(w.T, []int{n, n, n}, []int{overview.Failed.N, view.Sums.Failed, int(fleet.Effects[trigger.FleetFailed])})
	return n
}

func TestW14_MaxDuration(t *testing.T) {
	enginetest.InLeaveWorld(t, "a silent run", func(t *testing.T, w *enginetest.LeaveWorld) {
		w.Begin("", enginetest.WithAllActions)
		enginetest.Pass(time.Minute)
		w.RequireLaunches("run_failed")
		require.Equal(t, []string{"2/s"}, w.Remote.Stops)
		require.Equal(t, "the run failed: it exceeded max_duration (100s) and was stopped", wording.Of(w.First()).Text)
		require.Equal(t, "open, started, failed", w.ColumnAndComments(t))
		_, err := w.Runs.Report(t.Context(), enginetest.Tenant, w.First().ID, 0, &trigger.Report{State: trigger.RunSucceeded})
		require.ErrorIs(t, err, trigger.ErrStop)
	}, lasts("100s"))
	enginetest.InLeaveWorld(t, "reports don't extend it, and a question does", func(t *testing.T, w *enginetest.LeaveWorld) {
		w.Begin("")()
		w.Report(t, w.First(), trigger.RunNeedsInput, "Which?")
		enginetest.Pass(time.Hour)
		for range 3 {
			require.Equal(t, trigger.StateRunning, w.Report(t, w.First(), trigger.RunGoing, "").State)
			enginetest.Pass(30 * time.Second)
		}
		require.True(t, w.Report(t, w.First(), trigger.RunGoing, "").RunFailed())
	}, lasts("100s"))
	enginetest.InLeaveWorld(t, "a success during an outage counts", func(t *testing.T, w *enginetest.LeaveWorld) {
		w.Begin("")()
		enginetest.Pass(10 * time.Minute)
		w.Another(w.Store).StartAll(t)
		w.RequireLaunches("running")
		w.Report(t, w.First(), trigger.RunSucceeded, "")
		w.RequireLaunches("succeeded")
	}, lasts("100s"))
}

func TestW14_RetryRuns(t *testing.T) {
	enginetest.InLeaveWorld(t, "only the last failure counts", func(t *testing.T, w *enginetest.LeaveWorld) {
		w.Begin("", enginetest.WithAllActions, func(s *trigger.Subscription) { s.If.Columns = []string{"ready"} })
		failed := w.First()
		w.Report(t, failed, trigger.RunFailed, "flaky")
		require.Equal(t, "the run failed, so retry 1 follows: flaky", wording.Of(w.First()).Text)
		_, err := w.Runs.Report(t.Context(), enginetest.Tenant, failed.ID, 0, &trigger.Report{State: trigger.RunFailed})
		require.ErrorIs(t, err, trigger.ErrStop, "a repeated report starts no second retry")
		w.RequireLaunches("running")
		w.Report(t, w.First(), trigger.RunGoing, "")
		enginetest.Pass(62 * time.Minute) // it is lost, and its event is old
		w.RequireLaunches("running")
		require.Zero(t, openFailures(w))
		require.Empty(t, w.Kinds(t))
		w.Report(t, w.First(), trigger.RunFailed, "broken")
		w.RequireLaunches("run_failed")
		require.Equal(t, []string{"2/s", "2/s#1", "2/s#2"}, w.Remote.Launched)
		require.Equal(t, "open, started, started, started, failed", w.ColumnAndComments(t))
		require.Equal(t, []string{"run.failed"}, w.Kinds(t))
		require.Equal(t, 1, openFailures(w))
	}, enginetest.RetriesRuns(2), func(s *trigger.BotSpec) { s.SilentAfter = "61m" })
	for name, c := range map[string]struct {
		before func(w *enginetest.LeaveWorld)
		want   string
	}{
		"after a person's stop": {func(w *enginetest.LeaveWorld) {
			_, _, _ = w.Runs.Stop(w.T.Context(), enginetest.Tenant, w.First().ID, "mona")
		}, "run_failed"},
		"moved back":        {func(w *enginetest.LeaveWorld) { w.Move("open") }, "run_failed"},
		"without its label": {func(w *enginetest.LeaveWorld) { w.Change(w.T, enginetest.Tenant, "c1", enginetest.DropLabel("go")) }, "run_failed"},
		"moved forward":     {func(w *enginetest.LeaveWorld) { w.Move("doing") }, "running"},
	} {
		enginetest.InLeaveWorld(t, name, func(t *testing.T, w *enginetest.LeaveWorld) {
			w.Begin(trigger.LeaveKeep)
			c.before(w)
			w.Report(t, w.First(), trigger.RunFailed, "")
			w.RequireLaunches(c.want)
		}, enginetest.RetriesRuns(1))
	}
	enginetest.InLeaveWorld(t, "the card leaves before the retry", func(t *testing.T, w *enginetest.LeaveWorld) {
		w.Begin(trigger.LeaveKeep)
		w.Report(t, w.First(), trigger.RunFailed, "")
		w.Move("done")
		w.RequireLaunches("stopped")
		require.Len(t, w.Remote.Launched, 1)
	}, enginetest.RetriesRuns(1))
}

func TestFailuresAreMadeGood(t *testing.T) {
	// skipped returns why a retry of the first launch's cause would skip it; "" if it would not.
	// Without a cause, it retries all failed launches.
	skipped := func(w *enginetest.LeaveWorld, causes ...string) string {
		b, err := w.Dead.BulkDryRun(w.T.Context(), ops.BulkParams{
			TenantID: enginetest.Tenant, Action: trigger.ActionReplay, By: "mona", Filter: trigger.EffectFilter{State: trigger.StateFailed}, Only: trigger.Selection{Causes: causes},
		})
		require.NoError(w.T, err)
		if b.Count == 1 {
			return ""
		}
		return wording.LeftOut(&b.LeftOutSample[0])
	}
	enginetest.InLeaveWorld(t, "by a later success", func(t *testing.T, w *enginetest.LeaveWorld) {
		w.Begin("")
		w.Report(t, w.First(), trigger.RunFailed, "broken")
		list, err := ops.Causes(t.Context(), w.Store, ops.CausesParams{TenantID: enginetest.Tenant})
		require.NoError(t, err)
		cause := list.Causes[0].ID
		require.Empty(t, skipped(w, cause))
		w.Move("done")
		require.Equal(t, wording.Finished, skipped(w, cause))
		require.Empty(t, skipped(w))
		w.Move("ready")
		w.RequireLaunches("run_failed", "running")
		require.Equal(t, 1, openFailures(w))
		w.Report(t, &w.Launches()[1], trigger.RunSucceeded, "")
		w.RequireLaunches("run_failed", "succeeded")
		require.Zero(t, openFailures(w))
		require.Equal(t, wording.MadeGood, skipped(w, cause))
		require.Equal(t, wording.MadeGood, skipped(w))

		w.Decide(t, w.First().ID, trigger.ActionReplay)
		w.Report(t, w.First(), trigger.RunFailed, "again")
		w.RequireLaunches("run_failed", "succeeded")
		require.Equal(t, 1, openFailures(w), "this run is the later one")
	})
	enginetest.InLeaveWorld(t, "that ends first", func(t *testing.T, w *enginetest.LeaveWorld) {
		w.Begin("")
		w.Move("open", "ready")
		w.RequireLaunches("running", "running")
		w.Report(t, &w.Launches()[1], trigger.RunSucceeded, "")
		w.RequireLaunches("running", "succeeded")
		w.Report(t, w.First(), trigger.RunFailed, "")
		w.RequireLaunches("run_failed", "succeeded")
		require.Zero(t, openFailures(w))
	})
}

func TestW15_AReplacedLaunchIsNotReleased(t *testing.T) {
	enginetest.InLeaveWorld(t, "a maintainer sets the label again", func(t *testing.T, w *enginetest.LeaveWorld) {
		w.Subscribe(t, enginetest.Tenant, "s", "bot", "agent")
		w.StartAll(t)
		w.Change(t, enginetest.Tenant, "c1", func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			card, e, err := enginetest.AddLabel("agent")(card, now)
			e.Account = tracker.Account{Login: "stranger", Presumed: tracker.Outsider}
			return card, e, err
		})
		w.RequireLaunches("outsider")
		w.Change(t, enginetest.Tenant, "c1", enginetest.DropLabel("agent"))
		w.Change(t, enginetest.Tenant, "c1", enginetest.AddLabel("agent"))
		w.RequireLaunches("outsider", "running")
		w.Decide(t, w.First().ID, trigger.ActionRelease)
		w.RequireLaunches("launched_since", "running")
		require.Len(t, w.Remote.Launched, 1)
	})
}

func TestPreviewSaysWhatWouldEnd(t *testing.T) {
	enginetest.InLeaveWorld(t, "a run and a waiting launch", func(t *testing.T, w *enginetest.LeaveWorld) {
		w.Begin(trigger.LeaveStop)
		w.Move("doing", "ready")
		w.RequireLaunches("running", "pending")
		card, err := w.Board.CardGet(t.Context(), enginetest.Tenant, "c1")
		require.NoError(t, err)
		for column, want := range map[string][]bool{"open": {true, false}, "doing": {false}} {
			e, err := w.Board.Foresee(t.Context(), card, enginetest.EditBy(enginetest.Mona, tracker.Edit{Column: column}))
			require.NoError(t, err)
			previews, err := ops.NewExplainer(w.Store).Preview(t.Context(), card, []*tracker.BoardEvent{e})
			require.NoError(t, err)
			var stops []bool
			for _, end := range previews[0].Ends {
				stops = append(stops, end.Stops)
			}
			require.Equal(t, want, stops, column)
		}
		w.Move("open")
		w.RequireLaunches("stopping", "card_left")
	}, func(s *trigger.BotSpec) { s.RunningMax = 1 })
}
