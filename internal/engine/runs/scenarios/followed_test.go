package scenarios_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// workflow is a bot that does not report: it has to be asked.
type workflow struct {
	ends             time.Time
	downFrom, downTo time.Time // there is no answer meanwhile

	mu    sync.Mutex
	asked []time.Time
}

func (w *workflow) Launch(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
	return trigger.Launched{RunID: "7", URL: "https://github.com/octo/hello/actions/runs/7"}, nil
}

func (w *workflow) Follow(_ context.Context, r trigger.LaunchRequest) (trigger.Report, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	w.asked = append(w.asked, now)
	if now.After(w.downFrom) && now.Before(w.downTo) {
		return trigger.Report{}, errors.New("no answer")
	}
	if r.RunID != "7" || time.Now().Before(w.ends) {
		return trigger.Report{State: trigger.RunGoing}, nil
	}
	return trigger.Report{State: trigger.RunSucceeded, Text: "success"}, nil
}

// A run of a bot that does not report is asked for until it ends, and less often the longer it
// goes on.
func TestRuns_Followed(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		w := &workflow{ends: time.Now().Add(time.Hour)}
		r.Runs.Launcher, r.Worker.Evaluator.Launcher = w, w
		r.ReportingBot(t, "bot", func(s *trigger.BotSpec) { *s = trigger.BotSpec{Kind: trigger.BotGitHub} })
		r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
		r.StartAll(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(time.Minute)
		row := r.Rows(t, enginetest.Tenant)[0]
		require.Equal(t, trigger.StateRunning, row.State)

		enginetest.Pass(time.Hour + 2*time.Minute)
		row = r.Rows(t, enginetest.Tenant)[0]
		require.Equal(t, []any{trigger.StateDone, trigger.OutcomeSucceeded, "success"}, []any{row.State, row.Outcome, row.Run.Text})
		require.Equal(t, "https://github.com/octo/hello/actions/runs/7", row.Run.URL)
		w.mu.Lock()
		defer w.mu.Unlock()
		require.Greater(t, len(w.asked), 30)
		require.Less(t, len(w.asked), 60)
		require.Less(t, w.asked[len(w.asked)-1].Sub(w.ends), 2*time.Minute+time.Second)
	})
}

// hostile is a server that says what it likes about its runs.
type hostile struct{ report trigger.Report }

func (h hostile) Launch(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
	return trigger.Launched{RunID: h.report.RunID, URL: h.report.URL}, nil
}

func (h hostile) Follow(context.Context, trigger.LaunchRequest) (trigger.Report, error) {
	return h.report, nil
}

// A row would become too large to be written, and a page could run a script, if texts of others
// were stored as they come.
func TestRuns_WhatAServerSaysIsBounded(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		h := hostile{trigger.Report{
			State: trigger.RunFailed, Text: "\x1b[31m\u202ered\n" + strings.Repeat("x", 1<<20),
			URL: "javascript:alert(1)", RunID: strings.Repeat("7", 1<<20),
		}}
		r.Runs.Launcher, r.Worker.Evaluator.Launcher = h, h
		r.Bot(t, enginetest.Tenant, "plain")
		r.ReportingBot(t, "workflow", func(s *trigger.BotSpec) { *s = trigger.BotSpec{Kind: trigger.BotGitHub} })
		r.Subscribe(t, enginetest.Tenant, "s1", "plain", "bug")
		r.Subscribe(t, enginetest.Tenant, "s2", "workflow", "bug")
		r.StartAll(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(time.Minute)
		rows := r.Rows(t, enginetest.Tenant)
		require.Equal(t, []trigger.State{trigger.StateDone, trigger.StateFailed}, []trigger.State{rows[0].State, rows[1].State})
		require.Equal(t, "red "+strings.Repeat("x", 496)+"…", rows[1].Run.Text)
		require.Empty(t, rows[0].RunID+rows[0].LatestRun().URL+rows[1].RunID+rows[1].Run.URL)
	})
}

// slow answers no question about runs of the test's tenant.
type slow struct{ workflow }

func (s *slow) Follow(ctx context.Context, r trigger.LaunchRequest) (trigger.Report, error) {
	if r.TenantID == enginetest.Tenant {
		<-ctx.Done()
		return trigger.Report{}, ctx.Err()
	}
	return trigger.Report{State: trigger.RunSucceeded}, nil
}

func TestT6_ASlowServerDelaysNoOtherTenant(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		s := &slow{}
		r.Runs.Launcher, r.Worker.Evaluator.Launcher = s, s
		for _, id := range []string{enginetest.Tenant, "zeta"} {
			bot := trigger.Bot{TenantID: id, ID: "bot", BotSpec: trigger.BotSpec{Kind: trigger.BotGitHub, RunningMax: 1000}, Secret: "s", Revision: 1}
			require.NoError(t, r.Store.Bots().Save(t.Context(), &bot))
			r.Subscribe(t, id, "s1", "bot", "bug", func(s *trigger.Subscription) { s.MaxPerMinute = new(0) })
		}
		r.StartAll(t)
		for i := range 150 {
			r.CreateCard(t, enginetest.Tenant, strconv.Itoa(i), "bug")
		}
		enginetest.Pass(40 * time.Second)
		r.CreateCard(t, "zeta", "c1", "bug")
		enginetest.Pass(20 * time.Second)
		require.Equal(t, trigger.StateDone, r.Rows(t, "zeta")[0].State)
	})
}

// onGitHub makes a bot that is a workflow.
func onGitHub(t *testing.T, r *enginetest.Replica, w interface {
	trigger.Launcher
	trigger.Follower
}, with ...func(*trigger.BotSpec),
) {
	t.Helper()
	r.Runs.Launcher, r.Worker.Evaluator.Launcher = w, w
	r.ReportingBot(t, "bot", append([]func(*trigger.BotSpec){func(s *trigger.BotSpec) { *s = trigger.BotSpec{Kind: trigger.BotGitHub} }}, with...)...)
	r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug", func(s *trigger.Subscription) { none := 0; s.MaxPerMinute = &none })
}

// What GitHub knows of a run counts, however late triggerd hears of it.
func TestRuns_AWorkflowEndsAsGitHubSays(t *testing.T) {
	for name, c := range map[string]struct {
		silent   string
		ends     time.Duration
		triggerd time.Duration    // is away for so long, from the second minute on
		gitHub   [2]time.Duration // is away from and to
		kinds    []string
	}{
		"triggerd was away":                    {ends: 20 * time.Minute, triggerd: 40 * time.Minute, kinds: []string{"run.succeeded"}},
		"it may be silent for shortly":         {silent: "2m", ends: time.Hour, kinds: []string{"run.succeeded"}},
		"GitHub was away":                      {ends: 3 * time.Hour, gitHub: [2]time.Duration{time.Hour, 100 * time.Minute}, kinds: []string{"run.lost", "run.succeeded"}},
		"triggerd was away, and GitHub is yet": {ends: 2 * time.Hour, triggerd: 40 * time.Minute, gitHub: [2]time.Duration{30 * time.Minute, 44 * time.Minute}, kinds: []string{"run.succeeded"}},
	} {
		t.Run(name, func(t *testing.T) {
			enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
				now := time.Now()
				onGitHub(t, r, &workflow{ends: now.Add(c.ends), downFrom: now.Add(c.gitHub[0]), downTo: now.Add(c.gitHub[1])}, func(s *trigger.BotSpec) { s.SilentAfter = c.silent })
				stop := r.StartAll(t)
				r.CreateCard(t, enginetest.Tenant, "c1", "bug")
				enginetest.Pass(time.Minute)
				if c.triggerd > 0 {
					stop()
					enginetest.Pass(c.triggerd)
					r.StartAll(t)
				}
				enginetest.Pass(4 * time.Hour)
				row := r.Rows(t, enginetest.Tenant)[0]
				require.Equal(t, []any{trigger.StateDone, trigger.OutcomeSucceeded}, []any{row.State, row.Outcome}, row.Reason)
				require.Equal(t, c.kinds, r.Kinds(t))
			})
		})
	}
}

// A replica that can't reach GitHub does not make runs count as lost, since another one can.
func TestRuns_OneReplicaCanNotReachGitHub(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		end := time.Now().Add(5 * time.Hour)
		onGitHub(t, r, &workflow{ends: end})
		cut := enginetest.NewReplica(r.Store, "cut-off", enginetest.AcceptsAll)
		cut.Runs.Launcher = &workflow{downTo: end.Add(time.Hour)}
		r.StartAll(t)
		for _, part := range []interface {
			Start(ctx context.Context) error
			Stop()
		}{r.Members, cut.Members, cut.Announcer} {
			require.NoError(t, part.Start(context.WithoutCancel(t.Context())))
			t.Cleanup(part.Stop)
		}
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(6 * time.Hour)
		require.Equal(t, trigger.OutcomeSucceeded, r.Rows(t, enginetest.Tenant)[0].Outcome)
		require.Equal(t, []string{"run.succeeded"}, r.Kinds(t))
	})
}

// oldestFirst returns the rows in the order of MongoDB's index.
type oldestFirst struct{ trigger.Store }

func (s *oldestFirst) EffectsUnannounced(ctx context.Context, due time.Time, limit int) ([]trigger.Effect, error) {
	rows, err := s.Store.EffectsUnannounced(ctx, due, 1_000_000)
	slices.SortStableFunc(rows, func(a, b trigger.Effect) int { return a.AnnounceAt.Compare(b.AnnounceAt) })
	return rows[:min(limit, len(rows))], err
}

// slowWorkflow takes a moment for each answer.
type slowWorkflow struct{ workflow }

func (w *slowWorkflow) Follow(ctx context.Context, r trigger.LaunchRequest) (trigger.Report, error) {
	time.Sleep(200 * time.Millisecond)
	return w.workflow.Follow(ctx, r)
}

// More runs than can be asked for at the same time all have their turn.
func TestRuns_ManyWorkflows(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const runs = 150
		r := enginetest.NewReplica(&oldestFirst{boardmem.New()}, "r1", enginetest.AcceptsAll)
		onGitHub(t, r, &slowWorkflow{workflow{ends: time.Now().Add(20 * time.Minute)}}, func(s *trigger.BotSpec) { s.RunningMax = runs })
		stop := r.StartAll(t)
		for i := range runs {
			r.CreateCard(t, enginetest.Tenant, fmt.Sprint("c", i), "bug")
		}
		enginetest.Pass(10 * time.Minute)
		stop()
		enginetest.Pass(40 * time.Minute)
		r.StartAll(t)
		enginetest.Pass(2 * time.Minute)
		for _, row := range r.Rows(t, enginetest.Tenant) {
			require.Equal(t, trigger.OutcomeSucceeded, row.Outcome, row.Reason)
		}
	})
}

// lateID is a workflow whose run is known only when it is asked for.
type lateID struct {
	workflow
	stopped atomic.Int32
}

func (w *lateID) Launch(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
	return trigger.Launched{}, nil
}

func (w *lateID) Follow(ctx context.Context, r trigger.LaunchRequest) (trigger.Report, error) {
	if w.stopped.Load() > 1 {
		return trigger.Report{State: trigger.RunStopped}, nil
	}
	report, err := w.workflow.Follow(ctx, r)
	report.RunID = "7"
	return report, err
}

func (w *lateID) Stop(_ context.Context, r trigger.LaunchRequest) error {
	if r.RunID == "" {
		return errors.New("not found")
	}
	w.stopped.Add(1)
	return nil
}

// A person's wish to stop a run reaches GitHub, also if it is not known at first which run it is.
func TestRuns_AWorkflowIsToldToStopUntilItDoes(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		w := &lateID{workflow: workflow{ends: time.Now().Add(time.Hour)}}
		onGitHub(t, r, w)
		r.StartAll(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(time.Second)
		_, told, err := r.Runs.Stop(t.Context(), enginetest.Tenant, r.Rows(t, enginetest.Tenant)[0].ID, "mona")
		require.NoError(t, err)
		require.False(t, told)
		enginetest.Pass(20 * time.Second)
		require.EqualValues(t, 1, w.stopped.Load())
		_, told, err = r.Runs.Stop(t.Context(), enginetest.Tenant, r.Rows(t, enginetest.Tenant)[0].ID, "mona") // she asks again
		require.NoError(t, err)
		require.True(t, told)
		enginetest.Pass(time.Minute)
		require.Equal(t, trigger.OutcomeStopped, r.Rows(t, enginetest.Tenant)[0].Outcome)
		require.EqualValues(t, 2, w.stopped.Load())
	})
}

// Who gives a run up need not cancel it at GitHub.
func TestRuns_AWorkflowThatIsGivenUpIsToldToStop(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		w := &lateID{workflow: workflow{ends: time.Now().Add(time.Hour)}}
		onGitHub(t, r, w)
		r.StartAll(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(time.Minute)
		_, err := r.Dead.Decide(t.Context(), trigger.Decision{TenantID: enginetest.Tenant, EffectID: r.Rows(t, enginetest.Tenant)[0].ID, Action: trigger.ActionDiscard, By: "mona"})
		require.NoError(t, err)
		enginetest.Pass(time.Hour)
		require.EqualValues(t, 1, w.stopped.Load())
		require.Equal(t, trigger.StateDiscarded, r.Rows(t, enginetest.Tenant)[0].State)
	})
}

// inDoubt is a workflow whose answers are lost. A run is listed after some time.
type inDoubt struct {
	launches int
	listed   time.Time
}

func (w *inDoubt) Launch(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
	w.launches++
	return trigger.Launched{}, &trigger.LaunchError{Message: "no answer"}
}

func (w *inDoubt) Follow(_ context.Context, r trigger.LaunchRequest) (trigger.Report, error) {
	if time.Now().Before(w.listed) {
		return trigger.Report{}, errors.New("not found")
	}
	if r.Bot.GitHub.Event != "" { // which may have started others, too
		return trigger.Report{RunID: "of " + r.EffectID}, nil
	}
	return trigger.Report{State: trigger.RunGoing, RunID: "of " + r.EffectID}, nil
}

// A run that reports, and was found by its name, keeps its slot.
func TestW13_AFoundRunKeepsItsSlot(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		onGitHub(t, r, &inDoubt{}, func(s *trigger.BotSpec) { s.GitHub.Event, s.Reports, s.RunningMax = "ship", true, 1 })
		r.StartAll(t)
		r.CreateCard(t, enginetest.Tenant, "c1", "bug")
		enginetest.Pass(time.Second)
		r.CreateCard(t, enginetest.Tenant, "c2", "bug")
		enginetest.Pass(time.Minute)
		rows := r.Rows(t, enginetest.Tenant)
		require.Equal(t, []trigger.State{trigger.StateRunning, trigger.StatePending}, []trigger.State{rows[0].State, rows[1].State})
		r.Report(t, &rows[0], trigger.RunGoing, "")
	})
}

// A run whose answer was lost is looked for, and a person is asked only if it is not found.
func TestW8_LookedForBeforeAPersonIsAsked(t *testing.T) {
	for name, c := range map[string]struct {
		to     trigger.GitHubSpec
		listed time.Duration
		state  trigger.State
		events []string
	}{
		"found":         {trigger.GitHubSpec{IDInput: "launch"}, 15 * time.Second, trigger.StateRunning, nil},
		"not found":     {trigger.GitHubSpec{IDInput: "launch"}, time.Hour, trigger.StateReconcile, []string{"effect.reconcile"}},
		"can't be told": {trigger.GitHubSpec{}, 0, trigger.StateReconcile, []string{"effect.reconcile"}},
	} {
		t.Run(name, func(t *testing.T) {
			enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
				w := &inDoubt{listed: time.Now().Add(c.listed)}
				r.Runs.Launcher, r.Worker.Evaluator.Launcher = w, w
				r.ReportingBot(t, "bot", func(s *trigger.BotSpec) { *s = trigger.BotSpec{Kind: trigger.BotGitHub, GitHub: c.to} })
				r.Subscribe(t, enginetest.Tenant, "s1", "bot", "bug")
				stop := r.StartAll(t)
				r.CreateCard(t, enginetest.Tenant, "c1", "bug")
				enginetest.Pass(2 * time.Minute)
				stop()
				row := r.Rows(t, enginetest.Tenant)[0]
				require.Equal(t, c.state, row.State)
				require.Equal(t, c.events, r.Kinds(t))
				require.Equal(t, 1, w.launches)
				if c.state == trigger.StateRunning {
					require.Equal(t, "of "+row.ID, row.RunID)
				}
			})
		})
	}
}
