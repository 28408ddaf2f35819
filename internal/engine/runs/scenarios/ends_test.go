package scenarios_test

import (
	"context"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// asGitHub answers as pkg/launch does for repository_dispatch: the run is found, and nothing is said of how it goes.
type asGitHub struct{}

func (asGitHub) Launch(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
	return trigger.Launched{}, &trigger.LaunchError{Message: "no answer"}
}

func (asGitHub) Follow(context.Context, trigger.LaunchRequest) (trigger.Report, error) {
	return trigger.Report{RunID: "7", URL: "https://github.com/octo/hello/actions/runs/7"}, nil
}

func TestRuns_AFoundEventRunIsNotLost(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		onGitHub(t, r, asGitHub{}, func(s *trigger.BotSpec) { s.GitHub.Event = "ship" })
		r.StartAll(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(time.Hour)
		row := r.Rows(t, enginetest.Tenant)[0]
		require.Equal(t, []any{trigger.StateDone, trigger.OutcomeLaunched, trigger.Reason("")}, []any{row.State, row.Outcome, row.Reason}, "%v", r.Kinds(t))
	})
}

// The day is used up, and a person takes the label off while the launch waits for tomorrow.
func TestW13_ALabelIsNotSpentADayBefore(t *testing.T) {
	var launches atomic.Int32
	enginetest.Virtual(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		launches.Add(1)
		return trigger.Launched{}, nil
	}, func(t *testing.T, r *enginetest.Replica) {
		r.LimitPerDay(t, 1)
		r.Bot(t, enginetest.Tenant, "bot")
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "ship-it", func(s *trigger.Subscription) { s.Consume = []string{"ship-it"} })
		r.Patient().StartCore(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "ship-it")
		enginetest.Pass(time.Minute)
		r.CreateCard(t, enginetest.Tenant, "c2", "ship-it")
		enginetest.Pass(5 * time.Minute)
		require.EqualValues(t, 1, launches.Load())
		card, err := r.Board.CardGet(t.Context(), enginetest.Tenant, "c2")
		require.NoError(t, err)
		if len(card.Labels) > 0 {
			r.Change(t, enginetest.Tenant, "c2", enginetest.DropLabel("ship-it"))
		}
		enginetest.Pass(25 * time.Hour)
		require.EqualValues(t, 1, launches.Load(), "the person has taken the label off")
	})
}

// An instance dies with a launch. When its lease ends, the database fails for a second.
func TestW14_ATakeoverThatFailsOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		cut := &enginetest.Faults{Store: boardmem.New()}
		r := enginetest.NewReplica(cut, "r1", nil)
		r.ReportingBot(t, "bot", enginetest.Pulls)
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		r.StartAll(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(time.Second)
		require.Len(t, r.Fetch(t, "one", "f1"), 1)
		failed := 0
		cut.SetCut(func(point string) error {
			if point == "CardsGet:before" && failed < 2 {
				failed++
				return enginetest.ErrCut
			}
			return nil
		})
		enginetest.Pass(5 * time.Minute)
		require.Len(t, r.Fetch(t, "two", "f2"), 1)
	})
}

// A bot reports, then answers that it is done. The database fails once right then.
func TestW14_TheEndInAnAnswerIsNotLost(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		cut := &enginetest.Faults{Store: boardmem.New()}
		var r *enginetest.Replica
		r = enginetest.NewReplica(cut, "r1", func(ctx context.Context, l trigger.LaunchRequest) (trigger.Launched, error) {
			if _, err := r.Runs.Report(ctx, l.TenantID, l.EffectID, l.Generation, &trigger.Report{State: trigger.RunGoing, Text: "1 of 2"}); err != nil {
				panic(err)
			}
			time.Sleep(time.Second)
			cut.SetCut(enginetest.FailOnce(t, "EffectUpdateMany release:before"))
			return trigger.Launched{State: trigger.RunSucceeded, Text: "2 of 2"}, nil
		})
		r.ReportingBot(t, "bot")
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		r.StartAll(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(time.Hour)
		row := r.Rows(t, enginetest.Tenant)[0]
		require.Equal(t, []any{trigger.StateDone, trigger.OutcomeSucceeded}, []any{row.State, row.Outcome}, "%s %v", row.Reason, r.Kinds(t))
	})
}

// A bot says 429 with Retry-After: 1h to one launch, and drops the others' connections.
func TestW9_ABrokenConnectionEndsNoRetryAfter(t *testing.T) {
	var launches atomic.Int32
	enginetest.Virtual(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		n := launches.Add(1)
		if n == 1 || n > 14 {
			time.Sleep(100 * time.Millisecond)
			return trigger.Launched{}, &trigger.LaunchError{Message: "429", Status: 429, Definite: true, Busy: true, RetryAfter: time.Hour}
		}
		time.Sleep(10 * time.Second)
		return trigger.Launched{}, &trigger.LaunchError{Message: "connection reset"}
	}, func(t *testing.T, r *enginetest.Replica) {
		r.Bot(t, enginetest.Tenant, "bot")
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug", func(s *trigger.Subscription) { none := 0; s.MaxPerMinute = &none })
		for i := range 14 {
			r.CreateCard(t, enginetest.Tenant, fmt.Sprint("c", i), "bug")
		}
		r.Drain(t, enginetest.Tenant)
		r.Patient().StartCore(t)
		enginetest.Pass(5 * time.Second)
		all, err := trigger.ReadPauses(t.Context(), r.Store.Pauses(), r.Store.Now())
		require.NoError(t, err)
		require.Len(t, all, 1)
		enginetest.Pass(25 * time.Minute)
		require.EqualValues(t, 14, launches.Load(), "the bot asked for an hour")
	})
}

// A workflow that asks for input is given up before the announcer has told of the question.
func TestRuns_AWorkflowThatIsGivenUpIsCancelled(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		w := &lateID{workflow: workflow{ends: time.Now().Add(time.Hour)}}
		onGitHub(t, r, w)
		r.StartAll(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(time.Minute)
		r.Announcer.Stop()
		row := r.Rows(t, enginetest.Tenant)[0]
		r.Report(t, &row, trigger.RunNeedsInput, "deploy?")
		_, err := r.Dead.Decide(t.Context(), trigger.Decision{TenantID: enginetest.Tenant, EffectID: row.ID, Action: trigger.ActionDiscard, By: "mona"})
		require.NoError(t, err)
		require.NoError(t, r.Announcer.Start(context.WithoutCancel(t.Context())))
		enginetest.Pass(time.Hour)
		require.EqualValues(t, 1, w.stopped.Load(), "%v", r.Kinds(t))
	})
}

// A bot that does not report says on which page its run is.
func TestRuns_APageIsNoRun(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		r.Bot(t, enginetest.Tenant, "bot")
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		r.StartAll(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(time.Minute)
		row := r.Rows(t, enginetest.Tenant)[0]
		require.Equal(t, trigger.StateDone, row.State)
		_, err := r.Runs.Report(t.Context(), enginetest.Tenant, row.ID, 0, &trigger.Report{URL: "https://ci.example/7"})
		require.NoError(t, err)
		enginetest.Pass(time.Hour)
		row = r.Rows(t, enginetest.Tenant)[0]
		require.Equal(t, trigger.StateDone, row.State, "%s %v", row.Reason, r.Kinds(t))
	})
}

// One bulk change makes 150 launches that wait for a yes. The bot that tells a person of them is paused.
func TestStorm_ABulkOfHeldLaunchesCountsOnce(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		r.Bot(t, enginetest.Tenant, "bot")
		r.Bot(t, enginetest.Tenant, "slack")
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug", func(s *trigger.Subscription) { s.Approve = true })
		r.Subscribe(t, enginetest.Tenant, "tell", "slack", "bug", func(s *trigger.Subscription) {
			s.If = trigger.Conditions{}
			s.On.Kinds = []tracker.Kind{trigger.KindEffectHeld}
		})
		r.StartAll(t)
		var ids []string
		for i := range 150 {
			ids = append(ids, fmt.Sprint("c", i))
			r.CreateCard(t, enginetest.Tenant, ids[i])
			enginetest.Pass(time.Second)
		}
		_, err := r.Board.ChangeMany(t.Context(), enginetest.Tenant, ids, enginetest.AddLabel("bug"))
		require.NoError(t, err)
		enginetest.Pass(10 * time.Minute)
		require.False(t, r.Subscription(t, "tell").Paused)
	})
}

// slowToFind takes some time to find a run, as GitHub does after it has answered 502 to many launches.
type slowToFind struct{}

func (w *slowToFind) Launch(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
	return trigger.Launched{}, &trigger.LaunchError{Message: "no answer"}
}

func (w *slowToFind) Follow(ctx context.Context, r trigger.LaunchRequest) (trigger.Report, error) {
	time.Sleep(200 * time.Millisecond)
	return trigger.Report{State: trigger.RunGoing, RunID: "of " + r.Key}, ctx.Err()
}

// More launches are in doubt than can be looked for at the same time.
func TestW8_ManyLaunchesInDoubt(t *testing.T) {
	tier.Slow(t)
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		w := &slowToFind{}
		r.Runs.Launcher, r.Worker.Evaluator.Launcher = w, w
		for i := range 5 {
			id := fmt.Sprint("bot", i)
			r.ReportingBot(t, id, func(s *trigger.BotSpec) {
				*s = trigger.BotSpec{Kind: trigger.BotGitHub, RunningMax: 100, GitHub: trigger.GitHubSpec{IDInput: "launch"}}
			})
			r.Subscribe(t, enginetest.Tenant, "s"+id, id, id)
			for n := range 24 {
				r.CreateCard(t, enginetest.Tenant, fmt.Sprint(id, "-", n), id)
			}
		}
		r.Drain(t, enginetest.Tenant)
		r.StartAll(t)
		enginetest.Pass(10 * time.Minute)
		require.Empty(t, r.Kinds(t), "running: %d", r.Count(t, trigger.StateRunning))
	})
}

// A bot that is down uses up the launches of its tenant's day: no other bot of the tenant launches.
func TestW13_ABotThatIsDownLeavesTheDayToOthers(t *testing.T) {
	tier.Slow(t)
	enginetest.Virtual(t, func(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
		if r.BotID == "down" {
			return trigger.Launched{}, &trigger.LaunchError{Message: "connection refused", Definite: true}
		}
		return trigger.Launched{}, nil
	}, func(t *testing.T, r *enginetest.Replica) {
		r.LimitPerDay(t, 20)
		require.NoError(t, r.Store.Bots().Save(t.Context(), &trigger.Bot{TenantID: enginetest.Tenant, ID: "down", BotSpec: trigger.BotSpec{URL: "http://bot.invalid", RetryFor: "5d"}, Secret: "s", Revision: 1}))
		r.Bot(t, enginetest.Tenant, "fine")
		r.Subscribe(t, enginetest.Tenant, "s1", "down", "bug")
		r.Subscribe(t, enginetest.Tenant, "s2", "fine", "idea")
		r.Patient().StartCore(t)
		for i := range 25 {
			r.CreateCard(t, enginetest.Tenant, fmt.Sprint("c", i), "bug")
		}
		enginetest.Pass(26 * time.Hour)
		r.CreateCard(t, enginetest.Tenant, "other", "idea")
		enginetest.Pass(4 * time.Hour)
		require.Equal(t, 1, r.Count(t, trigger.StateDone), "the other bot's only launch, on the second day")
	})
}

// The replica dies between the settle and the report of the run's end.
func TestW14_ACrashAfterTheAnswer(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store := boardmem.New()
		cut := &enginetest.Faults{Store: store}
		still := enginetest.NewReplica(store, "still", enginetest.AcceptsAll)
		r := enginetest.NewReplica(cut, "r1", func(ctx context.Context, l trigger.LaunchRequest) (trigger.Launched, error) {
			if _, err := still.Runs.Report(ctx, l.TenantID, l.EffectID, l.Generation, &trigger.Report{State: trigger.RunGoing}); err != nil {
				panic(err)
			}
			cut.SetCut(func(point string) error {
				if point == "EffectSettleMany:after" {
					cut.Dead = true // from the next call on
				}
				return nil
			})
			return trigger.Launched{State: trigger.RunSucceeded}, nil
		})
		still.ReportingBot(t, "bot")
		still.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		stop := r.StartAll(t)
		still.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(time.Minute)
		stop()
		still.StartAll(t)
		enginetest.Pass(2 * time.Hour)
		row := still.Rows(t, enginetest.Tenant)[0]
		require.Equal(t, trigger.OutcomeSucceeded, row.Outcome, row.Reason)
	})
}

// The pause of an approving subscription ends: a person is asked for each launch.
func TestW13_ApprovalAfterAPause(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		r.Bot(t, enginetest.Tenant, "bot")
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug", func(s *trigger.Subscription) { s.Approve = true })
		r.StartAll(t)
		r.PauseSub(t, "s1")
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(time.Minute)
		require.Empty(t, r.Kinds(t))
		r.ResumeSub(t, "s1")
		enginetest.Pass(time.Minute)
		require.Equal(t, []string{"effect.held"}, r.Kinds(t))
	})
}

// A pull bot's row leaves its claim through a report, so no worker's settle wakes the rows that it has outranked.
func TestW7_AReportWakesTheOutrankedRow(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		r.ReportingBot(t, "bot", enginetest.Pulls)
		for id, rank := range map[string]int{"loser": 2, "winner": 1} {
			r.Subscribe(t, enginetest.Tenant, id, "bot", "ship", func(s *trigger.Subscription) {
				s.Consume = []string{"ship"}
				s.Rank = rank
			})
		}
		r.StartAll(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "ship")
		enginetest.Pass(time.Second)
		require.Len(t, r.Fetch(t, "one", "f1"), 1)
		rows := r.Rows(t, enginetest.Tenant)
		require.Greater(t, time.Until(rows[0].NotBefore), time.Minute, "the loser waits for the winner")

		for _, state := range []trigger.RunState{trigger.RunGoing, trigger.RunSucceeded} {
			_, err := r.Runs.Report(t.Context(), enginetest.Tenant, rows[1].ID, 0, &trigger.Report{State: state, Claim: "fetch-f1"})
			require.NoError(t, err)
		}
		require.Empty(t, r.Fetch(t, "one", "f2"))
		require.Equal(t, trigger.StateDone, r.Rows(t, enginetest.Tenant)[0].State)
	})
}
