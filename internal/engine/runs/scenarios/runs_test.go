package scenarios_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A one-shot launch whose bot AcceptsAll, goes silent, comes back and fails: each step is on the
// row and in the log.
func TestRuns_StoryOfASilentRun(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		r.ReportingBot(t, "bot")
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "ship-it", func(s *trigger.Subscription) { s.Consume = []string{"ship-it"} })
		stop := r.StartAll(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "ship-it")
		enginetest.Pass(time.Minute)
		row := &r.Rows(t, enginetest.Tenant)[0]
		require.Equal(t, trigger.StateRunning, row.State)
		require.True(t, row.ConsumeMarked)

		enginetest.Pass(20 * time.Minute)
		r.Report(t, row, trigger.RunGoing, "3 of 5 tests pass")
		enginetest.Pass(20 * time.Minute)
		require.Equal(t, trigger.StateRunning, r.Rows(t, enginetest.Tenant)[0].State, "each report counts from then on")
		enginetest.Pass(15 * time.Minute)
		lost := r.Rows(t, enginetest.Tenant)[0]
		require.Equal(t, []any{trigger.StateFailed, trigger.ReasonRunLost}, []any{lost.State, lost.Reason})

		require.Equal(t, trigger.StateRunning, r.Report(t, row, trigger.RunGoing, "still there").State)
		enginetest.Pass(time.Minute)
		r.Report(t, row, trigger.RunFailed, "the tests can't be made to pass")
		enginetest.Pass(time.Minute)

		end := r.Rows(t, enginetest.Tenant)[0]
		require.Equal(t, []any{trigger.StateFailed, trigger.ReasonRunFailed, ""}, []any{end.State, end.Reason, end.Slot})
		var steps []string
		for _, s := range end.Run.Steps {
			steps = append(steps, string(s.State)+": "+s.Text)
		}
		require.Equal(t, []string{
			"running: ", "lost: no report for 30 min", "running: still there", "failed: the tests can't be made to pass",
		}, steps)
		require.Equal(t, []string{"run.lost", "run.failed"}, r.Kinds(t))

		// Nothing more is owed by the row. So it is no reason for a person to look after a month.
		stop()
		enginetest.Pass(31 * 24 * time.Hour)
		require.NoError(t, r.Announcer.Announce(t.Context(), r.Store.Now()))
		require.Equal(t, trigger.StateDiscarded, r.Rows(t, enginetest.Tenant)[0].State)
		require.Equal(t, []string{"run.lost", "run.failed"}, r.Kinds(t))
	})
}

// A bot that could not report because triggerd was away has some minutes to do so.
func TestRuns_TriggerdWasAway(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		r.ReportingBot(t, "bot")
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		stop := r.StartAll(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		r.CreateCard(t, enginetest.Tenant, "c2", "bug")
		enginetest.Pass(time.Minute)
		stop()
		enginetest.Pass(40 * time.Minute)
		r.StartAll(t)
		enginetest.Pass(4 * time.Minute)
		rows := r.Rows(t, enginetest.Tenant)
		require.Equal(t, trigger.StateRunning, r.Report(t, &rows[0], trigger.RunGoing, "").State)
		require.Equal(t, trigger.StateRunning, rows[1].State)
		enginetest.Pass(2 * time.Minute)
		require.Equal(t, trigger.ReasonRunLost, r.Rows(t, enginetest.Tenant)[1].Reason, "it does not report again")
	})
}

// Reports count in every state of the row, once, and only for their own generation.
func TestRuns_Reports(t *testing.T) {
	var answers chan error
	enginetest.Virtual(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		return trigger.Launched{}, <-answers
	}, func(t *testing.T, r *enginetest.Replica) {
		answers = make(chan error) // in the test's bubble
		r.ReportingBot(t, "bot")
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		r.StartAll(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(time.Second)
		row := &r.Rows(t, enginetest.Tenant)[0]
		require.Equal(t, trigger.StateClaimed, row.State)

		// The end of the run overtakes the answer to the launch, which changes nothing then.
		require.Equal(t, trigger.OutcomeSucceeded, r.Report(t, row, trigger.RunSucceeded, "done").Outcome)
		answers <- nil
		enginetest.Pass(time.Second)
		got := r.Rows(t, enginetest.Tenant)[0]
		require.Equal(t, []any{trigger.StateDone, trigger.OutcomeSucceeded, ""}, []any{got.State, got.Outcome, got.Slot})

		// An ended run does not reopen.
		_, err := r.Runs.Report(t.Context(), enginetest.Tenant, row.ID, 0, &trigger.Report{State: trigger.RunGoing})
		require.ErrorIs(t, err, trigger.ErrStop)

		// A person launches it again. A late report of the first run does not touch the second one.
		_, err = r.Dead.Decide(t.Context(), trigger.Decision{TenantID: enginetest.Tenant, EffectID: row.ID, Action: trigger.ActionRerun, By: "mona"})
		require.NoError(t, err)
		answers <- nil
		enginetest.Pass(time.Second)
		require.Equal(t, trigger.StateRunning, r.Rows(t, enginetest.Tenant)[0].State)
		_, err = r.Runs.Report(t.Context(), enginetest.Tenant, row.ID, 0, &trigger.Report{State: trigger.RunFailed})
		require.ErrorIs(t, err, trigger.ErrStop)
		second := &r.Rows(t, enginetest.Tenant)[0]
		require.Equal(t, trigger.StateRunning, second.State)

		// A lost answer: the report proves that the bot accepted.
		r.Report(t, second, trigger.RunFailed, "")
		_, err = r.Dead.Decide(t.Context(), trigger.Decision{TenantID: enginetest.Tenant, EffectID: row.ID, Action: trigger.ActionReplay, By: "mona"})
		require.NoError(t, err)
		answers <- errors.New("no answer")
		enginetest.Pass(time.Millisecond)
		third := &r.Rows(t, enginetest.Tenant)[0]
		require.Equal(t, []any{trigger.StatePending, 2}, []any{third.State, third.Generation}, "it was launched as a new run")
		require.NotEmpty(t, third.Slot, "the bot may have started")
		r.Report(t, third, trigger.RunNeedsInput, "which branch?")
		enginetest.Pass(time.Hour)
		require.Greater(t, r.Rows(t, enginetest.Tenant)[0].NotBefore.Sub(r.Store.Now()), 6*24*time.Hour)
		require.Equal(t, trigger.StateRunning, r.Rows(t, enginetest.Tenant)[0].State, "a person may take some days to answer")

		// A person stops it.
		_, told, err := r.Runs.Stop(t.Context(), enginetest.Tenant, row.ID, "mona")
		require.NoError(t, err)
		require.False(t, told, "the bot has no stop_url")
		stopping := r.Report(t, third, trigger.RunGoing, "")
		require.False(t, stopping.Run.StopAt.IsZero(), "the answer to each report repeats it")
		r.Report(t, third, trigger.RunStopped, "")
		enginetest.Pass(time.Minute)
		require.Equal(t, trigger.OutcomeStopped, r.Rows(t, enginetest.Tenant)[0].Outcome)
		require.Equal(t, []string{"run.succeeded", "run.failed", "run.needs_input"}, r.Kinds(t))
	})
}

// A person who gives a run up frees its slot, and the bot is told to stop.
func TestRuns_GivenUp(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		r.ReportingBot(t, "bot", func(s *trigger.BotSpec) { s.RunningMax = 1 })
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		r.StartAll(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(time.Second)
		r.CreateCard(t, enginetest.Tenant, "c2", "bug")
		enginetest.Pass(time.Minute)
		rows := r.Rows(t, enginetest.Tenant)
		require.Equal(t, []trigger.State{trigger.StateRunning, trigger.StatePending}, []trigger.State{rows[0].State, rows[1].State})
		_, err := r.Dead.Decide(t.Context(), trigger.Decision{TenantID: enginetest.Tenant, EffectID: rows[0].ID, Action: trigger.ActionDiscard, By: "mona"})
		require.NoError(t, err)
		enginetest.Pass(time.Second)
		require.Equal(t, trigger.StateRunning, r.Rows(t, enginetest.Tenant)[1].State, "the next one need not wait for a sweep")
		_, err = r.Runs.Report(t.Context(), enginetest.Tenant, rows[0].ID, 0, &trigger.Report{State: trigger.RunGoing})
		require.ErrorIs(t, err, trigger.ErrStop)
	})
}

// Bots that don't report end with their answer, which may say how the run ended.
func TestRuns_TheAnswerMayEndTheRun(t *testing.T) {
	said := trigger.Launched{RunID: "7"}
	enginetest.Virtual(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) { return said, nil }, func(t *testing.T, r *enginetest.Replica) {
		r.Bot(t, enginetest.Tenant, "bot")
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		r.StartAll(t)
		for i, c := range []struct {
			said trigger.Launched
			want []any
		}{
			{trigger.Launched{RunID: "7"}, []any{trigger.StateDone, trigger.OutcomeLaunched, trigger.Reason("")}},
			{trigger.Launched{URL: "https://ci.example/7"}, []any{trigger.StateDone, trigger.OutcomeLaunched, trigger.Reason("")}},
			{trigger.Launched{State: trigger.RunSucceeded}, []any{trigger.StateDone, trigger.OutcomeSucceeded, trigger.Reason("")}},
			{trigger.Launched{State: trigger.RunFailed, Text: "no such branch"}, []any{trigger.StateFailed, trigger.Outcome(""), trigger.ReasonRunFailed}},
			{trigger.Launched{State: trigger.RunGoing}, []any{trigger.StateRunning, trigger.Outcome(""), trigger.Reason("")}},
		} {
			said = c.said
			r.CreateCard(t, enginetest.Tenant, string(rune('a'+i)), "bug")
			enginetest.Pass(time.Minute)
			row := r.Rows(t, enginetest.Tenant)[i]
			require.Equal(t, c.want, []any{row.State, row.Outcome, row.Reason}, c.said)
		}
	})
}

// W14: a bot reports its progress first, and then answers the launch that its run has succeeded.
func TestW14_AnAnswerEndsARunThatHasReported(t *testing.T) {
	var r *enginetest.Replica
	enginetest.Virtual(t, func(ctx context.Context, l trigger.LaunchRequest) (trigger.Launched, error) {
		_, err := r.Runs.Report(ctx, l.TenantID, l.EffectID, l.Generation, &trigger.Report{State: trigger.RunGoing, Text: "1 of 2"})
		if err != nil {
			panic(err)
		}
		time.Sleep(time.Second)
		return trigger.Launched{State: trigger.RunSucceeded, Text: "2 of 2", RunID: "7"}, nil
	}, func(t *testing.T, rr *enginetest.Replica) {
		r = rr
		r.ReportingBot(t, "bot")
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		r.StartAll(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(time.Hour)
		row := r.Rows(t, enginetest.Tenant)[0]
		t.Log(r.Kinds(t))
		require.Equal(t, []any{trigger.StateDone, trigger.OutcomeSucceeded, trigger.Reason("")}, []any{row.State, row.Outcome, row.Reason}, "the bot said that it is done")
	})
}
