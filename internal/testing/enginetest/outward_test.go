package enginetest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest/intercept"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// writes returns the ids of rows that write outside.
func (r *Replica) writes(t *testing.T) (ids []string) {
	t.Helper()
	for _, row := range r.Rows(t, Tenant) {
		if row.Kind == trigger.KindProjection {
			ids = append(ids, trigger.ShortID(row.ID))
		}
	}
	return ids
}

// withOutside has the replica write to a stand-in for GitHub.
func (r *Replica) withOutside() *outside {
	o := newOutside(r.Store)
	r.Worker.Evaluator.Outward = o
	return o
}

// launch returns the only launch.
func (r *Replica) launch(t *testing.T) *trigger.Effect {
	t.Helper()
	rows := slices.DeleteFunc(r.Rows(t, Tenant), func(e trigger.Effect) bool { return !e.Kind.Launches() })
	require.Len(t, rows, 1)
	return &rows[0]
}

func TestOutward_WhichEventsAreWritten(t *testing.T) {
	nothing := func(*trigger.Hook) {}
	for name, c := range map[string]struct {
		hook   func(*trigger.Hook)
		change tracker.Changer
		want   []string
	}{
		"a move":                {nothing, MoveTo("doing"), []string{"2/hook:issues"}},
		"a label":               {nothing, AddLabel("idea"), []string{"2/hook:issues"}},
		"a label taken off":     {nothing, DropLabel("old"), []string{"2/hook:issues"}},
		"a title":               {nothing, Retitle("new"), nil},
		"a launch":              {nothing, AddLabel("bug"), []string{"2/hook:issues", "2/hook:issues:s1"}},
		"without a token":       {func(h *trigger.Hook) { h.Token = "" }, AddLabel("bug"), nil},
		"of another board":      {func(h *trigger.Hook) { h.BoardID = "b2" }, AddLabel("bug"), nil},
		"perhaps another name":  {func(h *trigger.Hook) { h.Repositories = []string{"octo/other"} }, AddLabel("bug"), []string{"2/hook:issues", "2/hook:issues:s1"}}, // the writer asks
		"the owner":             {func(h *trigger.Hook) { h.Repositories = []string{"Octo/*"} }, MoveTo("doing"), []string{"2/hook:issues"}},
		"perhaps a project's":   {func(h *trigger.Hook) { h.Project = "https://github.com/orgs/octo/projects/5" }, MoveTo("doing"), []string{"2/hook:issues"}},
		"perhaps another owner": {func(h *trigger.Hook) { h.Project = "https://github.com/orgs/acme/projects/5" }, MoveTo("doing"), []string{"2/hook:issues"}},
		"on a different server": {func(h *trigger.Hook) { h.Server = "https://ghe.example.com" }, AddLabel("bug"), nil},
		"labels off":            {func(h *trigger.Hook) { h.Writes.Labels = trigger.Off }, AddLabel("bug"), []string{"2/hook:issues:s1"}},
		"moves off":             {func(h *trigger.Hook) { h.Writes.Moves = trigger.Off }, MoveTo("doing"), nil},
		"comments off":          {func(h *trigger.Hook) { h.Writes.Comments = trigger.Off }, AddLabel("bug"), []string{"2/hook:issues"}},
		"checks only":           {func(h *trigger.Hook) { h.Writes.Comments, h.Writes.Checks = trigger.Off, trigger.On }, AddLabel("bug"), []string{"2/hook:issues", "2/hook:issues:s1"}},
		"by GitHub itself": {nothing, func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			card, e, err := AddLabel("bug")(card, now)
			e.Actor = fromGitHub
			return card, e, err
		}, []string{"2/hook:issues:s1"}},
	} {
		t.Run(name, func(t *testing.T) {
			Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
				r.Bot(t, Tenant, "bot")
				r.Subscribe(t, Tenant, "s1", "bot", "bug")
				CreateHook(t, r.Store, c.hook)
				r.Change(t, Tenant, "c1", Issue("c1", "old"))
				r.Change(t, Tenant, "c1", c.change)
				r.Drain(t, Tenant)
				require.Equal(t, c.want, r.writes(t))
				// A card of its own is not written anywhere.
				before := len(r.writes(t))
				r.CreateCard(t, Tenant, "own", "old")
				r.Change(t, Tenant, "own", c.change)
				r.Drain(t, Tenant)
				require.Len(t, r.writes(t), before)
			})
		})
	}
}

// Two hooks of a board may both get the issue. One of them writes.
func TestOutward_OneOfTwoHooks(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		CreateHook(t, r.Store, func(h *trigger.Hook) { h.ID, h.Project = "a", "https://github.com/orgs/octo/projects/5" })
		CreateHook(t, r.Store, func(h *trigger.Hook) { h.ID, h.Repositories = "b", []string{"octo/hello"} })
		CreateHook(t, r.Store, func(h *trigger.Hook) { h.ID = "c" })
		r.Change(t, Tenant, "c1", Issue("c1"))
		r.Change(t, Tenant, "c1", MoveTo("doing"))
		r.Drain(t, Tenant)
		require.Equal(t, []string{"2/hook:b"}, r.writes(t))
	})
}

// countHooks is a store that counts who asks for hooks.
type countHooks struct {
	trigger.Store
	n *atomic.Int64
}

func (c countHooks) Hooks() trigger.Table[trigger.Hook] {
	return intercept.Table(c.Store.Hooks(), func(_ context.Context, _, _ string, do func() error) error {
		c.n.Add(1)
		return do()
	})
}

func TestOutward_CostsOthersNothing(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		asked := new(atomic.Int64)
		r.Tail.Config = countHooks{r.Store, asked}
		r.StartCore(t)
		r.CreateCard(t, Tenant, "c1", "bug")
		Pass(time.Minute)
		require.Zero(t, asked.Load())
		r.Change(t, Tenant, "c2", Issue("c2"))
		Pass(time.Minute)
		require.EqualValues(t, 1, asked.Load())
	})
}

// Each change of a launch is told immediately, and its progress within half a minute.
func TestOutward_StoryOfALaunch(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		r.ReportingBot(t, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		CreateHook(t, r.Store)
		o := r.withOutside()
		r.StartAll(t)
		r.Change(t, Tenant, "c1", Issue("c1", "bug"))
		Pass(time.Second)
		row := r.launch(t)
		require.Equal(t, "running ", o.told(row.ID))
		r.Report(t, row, trigger.RunGoing, "half way")
		Pass(43 * time.Second) // the row is due after 30 s, and the worker polls within 12.5 s
		require.Equal(t, "running half way", o.told(row.ID))
		r.Report(t, row, trigger.RunNeedsInput, "which?")
		Pass(time.Second)
		require.Equal(t, "running which?", o.told(row.ID))
		r.Report(t, row, trigger.RunFailed, "no idea")
		Pass(time.Second)
		require.Equal(t, "failed no idea", o.told(row.ID))
		progress, err := r.Store.EffectGet(t.Context(), Tenant, row.ProgressID())
		require.NoError(t, err)
		require.Equal(t, trigger.StateDone, progress.State)
		writes := o.written()
		Pass(time.Hour)
		require.Equal(t, writes, o.written(), "it rests")

		// A person launches it again.
		_, err = r.Dead.Decide(t.Context(), trigger.Decision{TenantID: Tenant, EffectID: row.ID, Action: trigger.ActionReplay, By: "mona"})
		require.NoError(t, err)
		Pass(time.Second)
		require.Equal(t, "running ", o.told(row.ID))
		_, err = r.Dead.Decide(t.Context(), trigger.Decision{TenantID: Tenant, EffectID: row.ID, Action: trigger.ActionDiscard, By: "mona"})
		require.NoError(t, err)
		Pass(time.Second)
		require.Equal(t, "discarded ", o.told(row.ID))
	})
}

// GitHub has an outage of a day. Launches go on, nothing is paused, and then all is written.
func TestOutward_AnOutageHoldsUpNoLaunch(t *testing.T) {
	tier.Slow(t)
	var launched atomic.Int64
	Virtual(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		launched.Add(1)
		return trigger.Launched{}, nil
	}, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug", func(s *trigger.Subscription) { s.MaxPerMinute = new(int) })
		CreateHook(t, r.Store)
		o := r.withOutside()
		o.answers(func(row, _ *trigger.Effect) error {
			if row.EventSeq%2 == 0 { // some requests hang, others fail
				time.Sleep(time.Minute)
			}
			return &trigger.LaunchError{Message: "github.com answered 503", Status: 503}
		})
		r.Patient().StartCore(t)
		for i := range 200 {
			id := fmt.Sprint("c", i)
			r.Change(t, Tenant, id, Issue(id, "bug"))
			r.Change(t, Tenant, id, MoveTo("doing"))
		}
		Pass(3 * time.Second)
		require.EqualValues(t, 200, launched.Load())
		Pass(20 * time.Hour)
		pauses, err := r.Store.Pauses().List(t.Context(), "")
		require.NoError(t, err)
		require.Empty(t, pauses)
		o.answers(nil)
		Pass(2 * time.Hour)
		for _, row := range r.Rows(t, Tenant) {
			require.Equal(t, trigger.StateDone, row.State, row.ID)
		}
		require.Equal(t, "doing", o.column("c199"))
	})
}

// While GitHub does not answer, a launch begins as fast as always.
func TestOutward_AHangingWriteDelaysNoLaunch(t *testing.T) {
	var launched time.Time
	Virtual(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		launched = time.Now()
		return trigger.Launched{}, nil
	}, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		CreateHook(t, r.Store)
		r.withOutside().answers(func(_, _ *trigger.Effect) error {
			time.Sleep(time.Minute)
			return nil
		})
		r.StartCore(t)
		Pass(time.Second)   // the worker knows that nothing is paused, and preclaims
		for i := range 30 { // more than a lane may have under way
			id := fmt.Sprint("c", i)
			r.Change(t, Tenant, id, Issue(id))
			r.Change(t, Tenant, id, MoveTo("doing"))
		}
		Pass(100 * time.Millisecond)
		began := time.Now()
		r.Change(t, Tenant, "c1", AddLabel("bug"))
		Pass(time.Second)
		require.False(t, launched.Before(began))
		require.Less(t, launched.Sub(began), 20*time.Millisecond)
	})
}

// A write that hangs gives its slot back.
func TestOutward_AHangingWriteKeepsNoSlot(t *testing.T) {
	launched := 0
	Virtual(t, func(context.Context, trigger.LaunchRequest) (trigger.Launched, error) {
		launched++
		return trigger.Launched{}, nil
	}, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		CreateHook(t, r.Store)
		o := r.withOutside()
		o.answers(func(_, _ *trigger.Effect) error {
			time.Sleep(time.Minute)
			return nil
		})
		r.Worker.Slots = 1
		r.StartCore(t)
		r.Change(t, Tenant, "c1", Issue("c1"))
		r.Change(t, Tenant, "c1", MoveTo("doing"))
		Pass(100 * time.Millisecond)
		require.Equal(t, 1, o.written())
		r.CreateCard(t, Tenant, "own", "bug")
		Pass(5 * time.Second)
		require.Equal(t, 1, launched)
	})
}

// GitHub fails for longer than a day.
func TestOutward_AWriteIsTriedForADay(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		CreateHook(t, r.Store)
		r.withOutside().answers(func(_, _ *trigger.Effect) error {
			return &trigger.LaunchError{Message: "github.com answered 503", Status: 503}
		})
		r.Change(t, Tenant, "c1", Issue("c1"))
		r.Change(t, Tenant, "c1", MoveTo("doing"))
		r.Drain(t, Tenant)
		r.Worker.Poll = time.Minute
		require.NoError(t, r.Worker.Start(t.Context()))
		defer r.Worker.Stop()
		Pass(23 * time.Hour)
		row := r.Rows(t, Tenant)[0]
		require.Equal(t, trigger.StatePending, row.State)
		require.Greater(t, row.Attempts, trigger.AttemptsMin)
		Pass(2 * time.Hour)
		require.Equal(t, trigger.StateFailed, r.Rows(t, Tenant)[0].State)
	})
}

// GitHub fails for one issue only. A bot that changes its mind all the time causes no more requests.
func TestOutward_NewsDoNotHurryAFailedAttempt(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		r.ReportingBot(t, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		CreateHook(t, r.Store)
		failed := 0
		r.withOutside().answers(func(_, launch *trigger.Effect) error {
			if launch == nil {
				return nil
			}
			failed++
			return &trigger.LaunchError{Message: "github.com answered 502", Status: 502}
		})
		r.StartAll(t)
		r.Change(t, Tenant, "c1", Issue("c1", "bug"))
		r.Change(t, Tenant, "c2", Issue("c2"))
		Pass(time.Second)
		launch := r.launch(t)
		for i := range 100 {
			r.Report(t, launch, []trigger.RunState{trigger.RunNeedsInput, trigger.RunGoing}[i%2], "")
			r.Change(t, Tenant, "c2", MoveTo([]string{"doing", "open"}[i%2]))
			Pass(time.Second)
		}
		require.Less(t, failed, 50)
	})
}

// A replica dies while it launches a bot. When another one finds that, it is told immediately.
func TestOutward_ALostLaunchIsTold(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		CreateHook(t, r.Store)
		o := r.withOutside()
		r.Change(t, Tenant, "c1", Issue("c1", "bug"))
		r.Drain(t, Tenant)
		launch := r.abandon(t, Tenant, "bot")[0]
		require.NoError(t, r.Store.EffectUpdate(t.Context(), launch.Fence(), trigger.StartStep(r.Store.Now(), "sent")))
		r.StartCore(t)
		Pass(time.Minute)
		require.Equal(t, "claimed ", o.told(launch.ID))
		Pass(engine.LeaseDefault - time.Minute + 5*time.Second)
		require.Equal(t, "reconcile ", o.told(launch.ID))
	})
}

// A rate limit is no failure, and only the hook's rows wait for it.
func TestOutward_RateLimit(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		CreateHook(t, r.Store)
		o := r.withOutside()
		free := time.Now().Add(50 * time.Minute)
		o.answers(func(_, _ *trigger.Effect) error {
			if wait := time.Until(free); wait > 0 {
				return &trigger.LaunchError{Message: "the limit is used up", Status: 403, Definite: true, Busy: true, RetryAfter: wait}
			}
			return nil
		})
		r.Patient().StartCore(t)
		for i := range 100 {
			id := fmt.Sprint("c", i)
			r.Change(t, Tenant, id, Issue(id))
			r.Change(t, Tenant, id, MoveTo("doing"))
		}
		Pass(49 * time.Minute)
		require.Less(t, o.written(), 600, "it is not asked in vain all the time")
		Pass(time.Hour)
		for _, row := range r.Rows(t, Tenant) {
			require.Equal(t, trigger.StateDone, row.State)
			require.Equal(t, 1, row.Attempts)
		}
	})
}

// What can't be written is found like every other failure, and a person can have it written again.
func TestOutward_AFailureWaitsForAPerson(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		CreateHook(t, r.Store)
		o := r.withOutside()
		o.answers(func(_, _ *trigger.Effect) error {
			return &trigger.LaunchError{Message: "the token may not write issues", Status: 403, Definite: true, Permanent: true}
		})
		r.StartAll(t)
		r.Change(t, Tenant, "c1", Issue("c1"))
		r.Change(t, Tenant, "c1", MoveTo("doing"))
		Pass(time.Minute)
		failed, err := r.Store.EffectList(t.Context(), trigger.EffectQuery{TenantID: Tenant, EffectFilter: trigger.EffectFilter{State: trigger.StateFailed}, Limit: 10})
		require.NoError(t, err)
		require.Len(t, failed, 1)
		require.Equal(t, []string{"effect.failed"}, r.Kinds(t))
		o.answers(nil)
		_, err = r.Dead.Decide(t.Context(), trigger.Decision{TenantID: Tenant, EffectID: failed[0].ID, Action: trigger.ActionReplay, By: "mona"})
		require.NoError(t, err)
		Pass(time.Minute)
		require.Equal(t, "doing", o.column("c1"))
	})
}

// A run takes days, and now and then GitHub fails. These failures don't add up.
func TestOutward_FailuresOfDaysDoNotAddUp(t *testing.T) {
	tier.Slow(t)
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		r.ReportingBot(t, "bot", func(s *trigger.BotSpec) { s.SilentAfter = "9d" })
		r.Subscribe(t, Tenant, "s1", "bot", "bug")
		CreateHook(t, r.Store)
		o := r.withOutside()
		n := 0
		o.answers(func(_, _ *trigger.Effect) error {
			if n++; n%50 == 0 {
				return &trigger.LaunchError{Message: "github.com answered 502", Status: 502}
			}
			return nil
		})
		r.Patient().StartAll(t)
		r.Change(t, Tenant, "c1", Issue("c1", "bug"))
		Pass(2 * 24 * time.Hour)
		require.Greater(t, n, 2500)
		i := slices.IndexFunc(r.Rows(t, Tenant), func(e trigger.Effect) bool { return e.LaunchID != "" })
		require.Equal(t, trigger.StatePending, r.Rows(t, Tenant)[i].State)
	})
}

// A bot is launched when something fails, and GitHub can't be told about that launch either.
func TestOutward_FailuresEndNoLoop(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "", OnAnnounced("bot", trigger.KindEffectFailed))
		CreateHook(t, r.Store)
		r.withOutside().answers(func(_, _ *trigger.Effect) error {
			return &trigger.LaunchError{Message: "no", Permanent: true, Definite: true}
		})
		r.StartAll(t)
		r.Change(t, Tenant, "c1", Issue("c1"))
		r.Change(t, Tenant, "c1", MoveTo("doing"))
		Pass(time.Hour)
		launched := 0
		for _, row := range r.Rows(t, Tenant) {
			if row.Outcome == trigger.OutcomeLaunched {
				launched++
			}
		}
		require.Equal(t, 1, launched)
	})
}

// Errors of the store don't count as GitHub's.
func TestOutward_ErrorsOfTheStore(t *testing.T) {
	tier.Slow(t)
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		CreateHook(t, r.Store)
		o := r.withOutside()
		o.answers(func(_, _ *trigger.Effect) error { return errors.New("the store does not respond") })
		r.Patient().StartCore(t)
		r.Change(t, Tenant, "c1", Issue("c1"))
		r.Change(t, Tenant, "c1", MoveTo("doing"))
		Pass(25 * time.Hour) // longer than a row is tried
		require.Equal(t, trigger.StatePending, r.Rows(t, Tenant)[0].State)
		o.answers(nil)
		Pass(time.Hour)
		require.Equal(t, "doing", o.column("c1"))
	})
}

// The timeline tells of a launch that it has spent its label. That GitHub was told is not repeated.
func TestOutward_ASpentLabelInTheTimeline(t *testing.T) {
	Virtual(t, AcceptsAll, func(t *testing.T, r *Replica) {
		r.Bot(t, Tenant, "bot")
		r.Subscribe(t, Tenant, "s1", "bot", "bug", OneShot("bug"))
		CreateHook(t, r.Store)
		o := r.withOutside()
		r.StartCore(t)
		r.Change(t, Tenant, "c1", Issue("c1", "bug"))
		Pass(time.Minute)
		timeline, err := ops.NewExplainer(r.Store).Timeline(t.Context(), Tenant, "c1", nil, 10)
		require.NoError(t, err)
		require.Len(t, timeline.Entries, 1)
		require.Len(t, timeline.Entries[0].Rows, 2, "the launch, and what tells about it")

		o.answers(func(_, _ *trigger.Effect) error {
			return &trigger.LaunchError{Message: "no", Permanent: true, Definite: true}
		})
		r.Change(t, Tenant, "c1", AddLabel("bug"))
		Pass(time.Minute)
		timeline, err = ops.NewExplainer(r.Store).Timeline(t.Context(), Tenant, "c1", nil, 10)
		require.NoError(t, err)
		require.Len(t, timeline.Entries, 3, "a failure is news")
	})
}
