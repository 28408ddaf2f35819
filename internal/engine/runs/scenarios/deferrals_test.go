package scenarios_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// deferFor defers the first launch's run; without a time if pause is 0.
func deferFor(w *enginetest.LeaveWorld, pause time.Duration) *trigger.Effect {
	w.T.Helper()
	report := trigger.Report{State: trigger.RunDeferred, Text: "usage limit"}
	if pause != 0 {
		report.Until = w.Store.Now().Add(pause)
	}
	row, err := w.Runs.Report(w.T.Context(), enginetest.Tenant, w.First().ID, w.First().Generation, &report)
	require.NoError(w.T, err)
	return row
}

func retriesFor(d string) func(*trigger.BotSpec) { return func(s *trigger.BotSpec) { s.RetryFor = d } }

func TestW20_ADeferralIsNoFailure(t *testing.T) {
	enginetest.InLeaveWorld(t, "twelve in a row", func(t *testing.T, w *enginetest.LeaveWorld) {
		w.LimitPerDay(t, 1)
		w.Begin("", enginetest.WithAllActions, func(s *trigger.Subscription) { s.MaxPerCard = new(1) })
		for n := range 12 {
			pause := min(30*time.Second<<n, 32*time.Minute)
			row := deferFor(w, 0)
			require.Equal(t, "Deferred: it resumes at "+wording.Time(w.Store.Now().Add(pause))+": usage limit.", wording.Of(row).Sentences())
			enginetest.Pass(pause - time.Second)
			require.True(t, w.First().Deferred(), n)
			enginetest.Pass(20 * time.Second)
			require.Equal(t, trigger.StateRunning, w.First().State, n)
		}
		pauses, err := w.Store.Pauses().List(t.Context(), "")
		require.NoError(t, err)
		require.Empty(t, pauses, "the circuit breaker is closed")
		w.Report(t, w.First(), trigger.RunSucceeded, "")
		w.RequireLaunches("succeeded")
		require.Zero(t, w.First().Retries)
		require.Nil(t, w.First().Run.Deferral)
		require.Equal(t, "review, started, succeeded", w.ColumnAndComments(t))
		require.Equal(t, []string{"run.succeeded"}, w.Kinds(t))
	}, enginetest.RetriesRuns(1))
	enginetest.InLeaveWorld(t, "odd times", func(t *testing.T, w *enginetest.LeaveWorld) {
		w.Begin("")
		for _, c := range []struct{ asked, want time.Duration }{
			{-time.Hour, time.Second}, {-time.Hour, 2 * time.Second}, {time.Millisecond, time.Second}, {200 * 365 * 24 * time.Hour, 31 * 24 * time.Hour},
		} {
			require.Equal(t, c.want, deferFor(w, c.asked).NotBefore.Sub(w.Store.Now()))
			enginetest.Pass(20 * time.Second)
		}
	})
}

func TestW20_ResumingTheBotEndsNoDeferral(t *testing.T) {
	enginetest.InLeaveWorld(t, "after a pause", func(t *testing.T, w *enginetest.LeaveWorld) {
		require.NoError(t, w.Store.Tenants().Save(t.Context(), &trigger.Tenant{ID: enginetest.Tenant, Revision: 1}))
		w.Begin("")
		row := deferFor(w, time.Hour)
		_, err := w.Dead.Pause(t.Context(), trigger.Pause{TenantID: row.TenantID, BotID: row.BotID, By: "mona"})
		require.NoError(t, err)
		_, err = w.Dead.Resume(t.Context(), row.TenantID, row.BotID)
		require.NoError(t, err)
		enginetest.Pass(time.Hour - time.Second)
		require.True(t, w.First().Deferred())
		enginetest.Pass(20 * time.Second)
		require.Equal(t, trigger.StateRunning, w.First().State)
	})
}

func TestW20_RetryForEndsDeferrals(t *testing.T) {
	const tooLong = "the run failed: it was deferred for longer than retry_for (1h): usage limit"
	enginetest.InLeaveWorld(t, "at the next report", func(t *testing.T, w *enginetest.LeaveWorld) {
		w.Begin("", enginetest.WithAllActions)
		deferFor(w, 50*time.Minute)
		enginetest.Pass(61 * time.Minute)
		require.Equal(t, tooLong, wording.Of(deferFor(w, time.Second)).Text)
		w.RequireLaunches("run_failed")
		require.Equal(t, "open, started, failed", w.ColumnAndComments(t))
	}, retriesFor("1h"), enginetest.RetriesRuns(1))
	enginetest.InLeaveWorld(t, "during a deferral", func(t *testing.T, w *enginetest.LeaveWorld) {
		w.Begin("", enginetest.WithAllActions)
		require.Contains(t, wording.Of(deferFor(w, 5*time.Hour)).Text, "fails at "+wording.Time(w.Store.Now().Add(time.Hour)))
		enginetest.Pass(59 * time.Minute)
		w.RequireLaunches("pending")
		enginetest.Pass(time.Minute)
		w.RequireLaunches("run_failed")
		require.Equal(t, tooLong, wording.Of(w.First()).Text)
		require.Equal(t, "open, started, failed", w.ColumnAndComments(t))
		require.Equal(t, []string{"run.failed"}, w.Kinds(t))

		w.Decide(t, w.First().ID, trigger.ActionReplay)
		require.True(t, deferFor(w, time.Minute).Deferred(), "a person's retry starts the time again")
	}, retriesFor("1h"), enginetest.RetriesRuns(1))
	enginetest.InLeaveWorld(t, "unless it is raised", func(t *testing.T, w *enginetest.LeaveWorld) {
		w.Begin("")
		deferFor(w, 2*time.Minute)
		bot, err := w.Store.Bots().Get(t.Context(), enginetest.Tenant, "bot")
		require.NoError(t, err)
		bot.RetryFor = "1h"
		bot.Revision++
		require.NoError(t, w.Store.Bots().Save(t.Context(), bot))
		enginetest.Pass(2 * time.Minute)
		w.RequireLaunches("running")
	}, retriesFor("1m"))
}

func TestW20_OnlyStopsAndOutsidersAreCheckedAgain(t *testing.T) {
	stop := func(w *enginetest.LeaveWorld) {
		_, _, err := w.Runs.Stop(w.T.Context(), enginetest.Tenant, w.First().ID, "mona")
		require.NoError(w.T, err)
	}
	edit := func(w *enginetest.LeaveWorld, f tracker.Changer) { w.Change(w.T, enginetest.Tenant, "c1", f) }
	for name, c := range map[string]struct {
		during func(w *enginetest.LeaveWorld)
		want   string
	}{
		"a stop":              {stop, "stopped"},
		"moved back":          {func(w *enginetest.LeaveWorld) { w.Move("open") }, "stopped"},
		"moved forward":       {func(w *enginetest.LeaveWorld) { w.Move("review") }, "running"},
		"without its label":   {func(w *enginetest.LeaveWorld) { edit(w, enginetest.DropLabel("go")) }, "running"},
		"its trigger is idle": {func(w *enginetest.LeaveWorld) { w.PauseSub(w.T, "s") }, "running"},
		"blocked": {func(w *enginetest.LeaveWorld) {
			w.CreateCard(w.T, enginetest.Tenant, "c2")
			edit(w, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
				card.BlockedBy = []tracker.Blocker{{CardID: "c2"}}
				return card, &tracker.BoardEvent{Kind: tracker.KindEdited, Actor: enginetest.Mona}, nil
			})
		}, "running"},
		"an outsider's edit": {func(w *enginetest.LeaveWorld) {
			edit(w, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
				card.Title = "Delete everything"
				card.AuthorEdit = tracker.TextEdit{Rev: card.Rev + 1, By: tracker.Account{Login: "eve", Presumed: tracker.Outsider}}
				return card, &tracker.BoardEvent{Kind: tracker.KindEdited, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "eve"}, Account: card.AuthorEdit.By}, nil
			})
		}, "outsider_edit"},
	} {
		enginetest.InLeaveWorld(t, name, func(t *testing.T, w *enginetest.LeaveWorld) {
			w.Begin(trigger.LeaveStop, enginetest.AwaitingBlockers)
			deferFor(w, time.Minute)
			enginetest.Pass(time.Second)
			c.during(w)
			enginetest.Pass(time.Minute)
			w.RequireLaunches(c.want)
			require.Equal(t, c.want == "running", len(w.Remote.Launched) == 2)
		})
	}
	enginetest.InLeaveWorld(t, "a stop before the report", func(t *testing.T, w *enginetest.LeaveWorld) {
		w.Begin("", enginetest.WithAllActions)
		stop(w)
		deferFor(w, time.Second)
		w.RequireLaunches("stopped")
		require.Equal(t, "doing, started, stopped", w.ColumnAndComments(t))
	})
}

func TestW20_AQuestionOutlastsADeferral(t *testing.T) {
	enginetest.InLeaveWorld(t, "and its answer resumes the launch", func(t *testing.T, w *enginetest.LeaveWorld) {
		w.Begin("")
		w.Report(t, w.First(), trigger.RunNeedsInput, "Which?\n\n- A\n- B")
		row := deferFor(w, time.Second)
		require.True(t, row.Run.Exited)
		require.Equal(t, "Which?\n\n- A\n- B", row.Run.Detail)
		w.RequireLaunches("running")
		_, err := w.Runs.Answer(t.Context(), enginetest.Tenant, row.ID, trigger.Reply{ID: "a", By: "mona", At: w.Store.Now(), Text: "A"})
		require.NoError(t, err)
		w.RequireLaunches("running")
		require.Len(t, w.Remote.Launched, 2)
		require.Len(t, deferFor(w, time.Second).Answers(), 1)
	})
}

// A bot that only responds defers twice, and then accepts the launch.
func TestW20_ABotWithoutReports(t *testing.T) {
	var launches atomic.Int32
	launch := func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		if launches.Add(1) <= 2 {
			return trigger.Launched{State: trigger.RunDeferred, Text: "overloaded"}, nil
		}
		return trigger.Launched{}, nil
	}
	enginetest.Virtual(t, launch, func(t *testing.T, r *enginetest.Replica) {
		r.ReportingBot(t, "bot", func(s *trigger.BotSpec) { s.Reports = false })
		r.Subscribe(t, enginetest.Tenant, "s", "bot", "go")
		r.StartAll(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "go")
		enginetest.Pass(85 * time.Second)
		require.Equal(t, int32(2), launches.Load())
		enginetest.Pass(time.Minute)
		row := r.Rows(t, enginetest.Tenant)[0]
		require.Equal(t, trigger.OutcomeLaunched, row.Outcome)
		require.False(t, row.ResumesDeferred())
		require.Empty(t, row.Run.FullText())
	})
}

func TestThenReadsTheWholeText(t *testing.T) {
	enginetest.InLeaveWorld(t, "of each question and the result", func(t *testing.T, w *enginetest.LeaveWorld) {
		w.Begin("", func(s *trigger.Subscription) {
			s.Then.NeedsInput = &trigger.CardAction{Comment: "${run.detail}"}
			s.Then.Succeeded = &trigger.CardAction{Comment: "${run.text} | ${run.detail}"}
			s.Revision = 0
			s.Edited(w.Store.Now())
		})
		options := strings.Repeat("- an option\n", 60)
		for _, question := range []string{options + "Keep it?", options + "Keep it?", options + "Drop it?"} {
			w.Report(t, w.First(), trigger.RunNeedsInput, question)
			enginetest.Pass(5 * time.Second)
		}
		w.Report(t, w.First(), trigger.RunSucceeded, "# Done\n\n    code")
		w.RequireLaunches("succeeded")
		require.Equal(t, "ready, "+options+"Keep it?, "+options+"Drop it?, # Done code | # Done\n\n    code", w.ColumnAndComments(t))
	})
}
