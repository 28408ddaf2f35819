package undo

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/growth"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var closeStale = trigger.CardAction{Move: "done", AddLabels: []string{"stale"}, RemoveLabels: []string{"bug"}}

const untouched = "open [bug] []"

func TestA5_RestoresEveryField(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.CreateCard(t, tenant, "c2", "Stale")
		w.edit("c1", tracker.Edit{Assign: []string{"Ann"}, Due: new("2031-01-02")})
		do := closeStale
		do.Assign = []string{"bob"}
		do.Unassign = []string{"ann"}
		do.Due = "2032-03-04"
		do.Comment = "Closing."
		do.Create = &trigger.NewCard{Title: "Follow up"}
		w.action("sweep", do)
		w.apply("sweep", "c1", "c2")
		active := w.card("c1").LastActive()

		dry := newUndo(w.Replica, "sweep", w.since)
		dry.DryRun = true
		plan := complete(t, dry)
		require.Equal(t, "done [stale] [bob]2032-03-04", w.state("c1"))
		require.False(t, w.Subscription(t, "sweep").Paused)

		done := w.undo("sweep")
		require.Equal(t, plan, done)
		require.Equal(t, []string{
			"Restored 2 cards.", "The trigger sweep is paused. Correct it before you resume it.", "These stay: 2 comments, 2 created cards.",
		}, done.Result("sweep"))
		require.Equal(t, "open [bug] [Ann]2031-01-02", w.state("c1"))
		require.Equal(t, "open [Stale] []", w.state("c2"))
		require.Equal(t, active, w.card("c1").LastActive())

		seq := w.head().Seq
		again := w.undo("sweep")
		require.Zero(t, again.Cards+again.CardsLeft)
		require.Equal(t, seq, w.head().Seq)
	})
}

func TestA5_APageOfLargeCardsIsShortened(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		const cards = 40
		const perPage = pageBytes/tracker.BodyMaxBytes + 1
		seed(t, w.Replica, cards, tracker.Edit{AddLabels: []string{"stale"}})
		for i := range cards {
			w.edit("s"+strconv.Itoa(i), tracker.Edit{Body: new(strings.Repeat("x", tracker.BodyMaxBytes))})
		}
		w.Drain(t, tenant)

		restored := 0
		for u := newUndo(w.Replica, "sweep", w.since); !u.Finished(); {
			step, err := u.Step(t.Context(), 0)
			require.NoError(t, err)
			require.LessOrEqual(t, step.Cards, perPage)
			restored += step.Cards
		}
		require.Equal(t, cards, restored)
		for i := range cards {
			card := w.card("s" + strconv.Itoa(i))
			require.Empty(t, card.Labels)
			require.Len(t, card.Body, tracker.BodyMaxBytes)
		}
	})
}

func TestA5_PeopleWin(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.CreateCard(t, tenant, "c2", "bug")
		w.CreateCard(t, tenant, "c3", "bug")
		w.action("sweep", closeStale)
		w.apply("sweep", "c1", "c2", "c3")
		w.edit("c1", tracker.Edit{Column: "ready", RemoveLabels: []string{"stale"}})
		w.edit("c1", tracker.Edit{Column: "done", AddLabels: []string{"stale", "mine"}})
		for i := range 25 { // more than the first read of a history
			w.edit("c1", tracker.Edit{Title: new(strconv.Itoa(i))})
		}
		w.edit("c2", tracker.Edit{Column: "review"})
		w.apply("sweep", "c2")

		faults := &enginetest.Faults{Store: w.Store}
		race := sync.OnceFunc(func() { // its event stays pending
			_, err := w.Board.Change(t.Context(), tenant, "c3", enginetest.EditBy(enginetest.Mona, tracker.Edit{Column: "doing"}))
			require.NoError(t, err)
		})
		faults.SetHook(func(op string) {
			if op == "CardsWrite" {
				race()
			}
		})
		done := complete(t, newUndo(enginetest.NewReplica(faults, "r2", nil), "sweep", w.since))
		require.ElementsMatch(t, []CardValue{
			{"b1-1", "column", "open", "done", "mona has changed it since", ""},
			{"b1-1", "label", "", "stale", "mona has changed it since", ""},
			{"b1-3", "column", "open", "done", "mona has changed it since", ""},
		}, done.Left)
		require.Zero(t, w.undo("sweep").Cards)
		require.Equal(t, "done [bug mine stale] []", w.state("c1"))
		require.Equal(t, "review [bug] []", w.state("c2"))
		require.Equal(t, "doing [bug] []", w.state("c3"))
	})
}

func TestA5_APersonsOnlyAssigneeStays(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		_, err := w.Board.Change(t.Context(), tenant, "c1", func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			card.External = &tracker.External{Provider: "linear", Repo: "ENG", Number: 1, Key: "ENG-1"}
			card.Assignees = []string{"ana"}
			return card, nil, nil
		})
		require.NoError(t, err)
		w.action("sweep", trigger.CardAction{Unassign: []string{"ana"}})
		w.apply("sweep", "c1")
		w.edit("c1", tracker.Edit{Assign: []string{"bo"}})
		require.Len(t, w.undo("sweep").Left, 1)
		require.Equal(t, []string{"bo"}, w.card("c1").Assignees)

		w.edit("c1", tracker.Edit{Unassign: []string{"bo"}})
		w.undo("sweep")
		require.Equal(t, []string{"ana"}, w.card("c1").Assignees)
	})
}

func TestA5_UndoneChangesDoNotCount(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.action("sweep", closeStale)
		w.rule("park", trigger.SubscriptionSpec{If: having("stale"), Do: &trigger.CardAction{Move: "review"}})
		w.rule("deploy", trigger.SubscriptionSpec{On: trigger.EventFilter{To: "review"}})
		w.apply("sweep", "c1")
		require.NoError(t, w.Store.Subscriptions().Delete(t.Context(), tenant, w.Subscription(t, "sweep").ID, 1))

		done := w.undo("sweep")
		require.Equal(t, "review [bug] []", w.state("c1"))
		require.Equal(t, []Reaction{{Trigger: "deploy", Launches: 1}, {Trigger: "park", Actions: 1, Command: done.Command("park")}}, done.Reactions)
		w.undo("park")
		require.Equal(t, "done [bug] []", w.state("c1"))
		require.Empty(t, w.undo("sweep").Left)
		require.Equal(t, untouched, w.state("c1"))

		_, err := newUndo(w.Replica, "swep", w.since).Step(t.Context(), time.Hour)
		require.ErrorIs(t, err, tracker.ErrNotFound)
		w.undo("deploy")
		require.False(t, w.Subscription(t, "deploy").Paused, "it has no do")
	})
}

func TestA5_FiresOnlyTheTimersOfActions(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		other := enginetest.WorkBoard()
		other.ID = "b2"
		require.NoError(t, w.Store.Boards().Save(t.Context(), other))
		copied := trigger.ProjectionSpec{FromBoardID: "b1", ToBoardID: "b2", Columns: map[string]string{"open": "open", "done": "done"}}
		require.NoError(t, w.Store.Projections().Save(t.Context(), &trigger.Projection{TenantID: tenant, ID: "copy", Revision: 1, ProjectionSpec: copied}))
		w.action("sweep", closeStale)
		w.apply("sweep", "c1")
		require.Equal(t, "done [] []", w.state("c1@b2"))
		comment := &trigger.CardAction{Comment: "Hello"}
		for name, spec := range map[string]trigger.SubscriptionSpec{
			"state":     {If: having("bug"), Do: comment},
			"moved":     {On: trigger.EventFilter{To: "open"}},
			"unlabeled": {On: trigger.EventFilter{Kinds: []tracker.Kind{tracker.KindUnlabeled, tracker.KindActivity}}},
			"mirror":    {On: trigger.EventFilter{BoardID: "b2", To: "open"}},
			"bot-timer": {If: having("bug"), For: "1d"},
			"bot-idle":  {Idle: "1d"},
			"timer":     {If: having("bug"), For: "1d", Do: comment},
			"idle":      {Idle: "1d", Do: comment},
		} {
			w.rule(name, spec)
		}
		seq := w.head().Seq
		w.undo("sweep")
		w.settle()
		require.Equal(t, []string{"idle waiting", "timer waiting"}, w.rows(seq))
		require.Equal(t, "open [] []", w.state("c1@b2"))
		events, err := w.Store.EventList(t.Context(), tenant, seq, seq+10)
		require.NoError(t, err)
		require.Len(t, events, 2)
		for i := range events {
			require.True(t, events[i].IsUndo())
			require.Zero(t, events[i].Cause.Depth)
			require.Regexp(t, "^undo:", events[i].Bulk)
		}
	})
}

func TestA5_StopsNoRun(t *testing.T) {
	t.Parallel()
	for want, approve := range map[string]bool{"running": false, string(trigger.OutcomeCardLeft): true} {
		enginetest.InLeaveWorld(t, want, func(t *testing.T, w *enginetest.LeaveWorld) {
			since := w.Store.Now()
			w.Subscribe(t, tenant, "ship", "bot", "go", func(s *trigger.Subscription) {
				s.On = trigger.EventFilter{BoardID: "b1", To: "ready"}
				s.OnLeave = trigger.LeaveStop
				s.Approve = approve
			})
			w.StartAll(t)
			w.Change(t, tenant, "c1", byAction(tracker.Edit{Column: "ready"}))
			enginetest.Pass(time.Minute)
			require.Equal(t, 1, complete(t, newUndo(w.Replica, "sweep", since)).Cards)
			w.RequireLaunches(want)
			require.Equal(t, approve, w.First().Left != nil)
		})
	}
}

func TestA5_StopsTheTriggerFirst(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.action("sweep", closeStale)
		w.fire("sweep", "c1", "c1")
		now := w.Store.Now()
		claimed, err := w.Store.EffectClaim(t.Context(), trigger.ClaimParams{
			TenantID: tenant, Lane: trigger.LaneActions, ClaimID: "claim", Worker: "r2", Limit: 1, Now: now.Add(time.Minute), LeaseEnd: now.Add(time.Hour),
		})
		require.NoError(t, err)
		w.PauseSub(t, "sweep")
		w.fire("sweep", "c1")
		sweep := w.Subscription(t, "sweep").ManualSweep("request", lisa, now)
		w.Edit(t, "sweep", func(s *trigger.Subscription) { s.Schedule.Sweep = sweep })
		require.True(t, w.Subscription(t, "sweep").Schedule.Sweep.Active())

		u := newUndo(w.Replica, "sweep", w.since)
		for range finished {
			_, err := u.Step(t.Context(), 0)
			require.NoError(t, err)
		}
		require.False(t, u.Finished(), "a worker is applying an action")
		// The worker writes the card, and dies before its relay. The scheduler appends another page.
		_, err = w.Board.Change(t.Context(), tenant, "c1", byAction(tracker.Edit{Column: "done"}))
		require.NoError(t, err)
		require.NoError(t, w.Store.EffectUpdate(t.Context(), claimed[0].Fence(), trigger.SetField("not_before", w.since, trigger.StateClaimed)))
		_, _, err = w.Board.Relay.AppendNew(t.Context(), sweep.Event(w.Subscription(t, "sweep"), w.card("c1")), time.Now())
		require.NoError(t, err)

		require.Equal(t, 1, complete(t, u).Discarded)
		w.Drain(t, tenant)
		require.Equal(t, []string{"sweep claimed", "sweep discarded", "sweep discarded", "sweep discarded"}, w.rows(0))
		require.False(t, w.Subscription(t, "sweep").Schedule.Sweep.Active())
		require.Equal(t, untouched, w.state("c1"))
	})
}

// claimsAfterListing is a store in which a worker claims the pending actions as soon as they are listed.
type claimsAfterListing struct{ trigger.Store }

func (s claimsAfterListing) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	rows, err := s.Store.EffectList(ctx, q)
	if err == nil && q.State == trigger.StatePending {
		_, err = s.EffectClaim(ctx, trigger.ClaimParams{
			TenantID: tenant, Lane: trigger.LaneActions, ClaimID: "claim", Worker: "r2", Limit: 1, Now: s.Now().Add(time.Minute), LeaseEnd: s.Now(),
		})
	}
	return rows, err
}

func TestARowThatAWorkerTookIsNotCounted(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.action("sweep", closeStale)
		w.fire("sweep", "c1", "c1")
		u := newUndo(w.Replica, "sweep", w.since)
		u.Store = claimsAfterListing{w.Store}
		require.Equal(t, 1, complete(t, u).Discarded)
		require.Equal(t, []string{"sweep claimed", "sweep discarded"}, w.rows(0))
	})
}

func TestTimersThatAreNotDueStay(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.rule("sweep", trigger.SubscriptionSpec{If: having("old"), For: "1d", Do: &closeStale})
		w.edit("c1", tracker.Edit{AddLabels: []string{"old"}})
		w.Drain(t, tenant)
		w.undo("sweep")
		require.Equal(t, []string{"sweep waiting"}, w.rows(0))
		require.Equal(t, lisa.ID, w.Subscription(t, "sweep").PausedBy)
	})
}

func TestA5_ADiscardedTimerStartsAgain(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.CreateCard(t, tenant, "c2")
		w.rule("sweep", trigger.SubscriptionSpec{If: having("old"), For: "1d", Do: &closeStale})
		w.Edit(t, "sweep", func(s *trigger.Subscription) { s.Timer.Since = w.since })
		w.edit("c1", tracker.Edit{AddLabels: []string{"old"}})
		w.edit("c2", tracker.Edit{AddLabels: []string{"old"}})
		w.Drain(t, tenant)
		timers := w.Rows(t, tenant)
		_, err := w.Store.EffectUpdateMany(t.Context(), timers, trigger.SetField("due_at", w.since, trigger.StateWaiting))
		require.NoError(t, err)
		_, err = w.Dead.Decide(t.Context(), trigger.Decision{TenantID: tenant, EffectID: timers[1].ID, Action: trigger.ActionDiscard, By: "mona"})
		require.NoError(t, err)

		for range 2 {
			w.undo("sweep")
			w.Drain(t, tenant)
			require.Equal(t, []string{"sweep discarded", "sweep discarded", "sweep waiting"}, w.rows(0))
		}
		restarted := w.Rows(t, tenant)[2]
		require.Equal(t, "c1", restarted.CardID, "a person has discarded the other one")
		require.False(t, restarted.DueAt.Before(timers[0].DueAt), "the wait counts from the undo")
	})
}

func TestA5_CrashAtEveryStep(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.CreateCard(t, tenant, "c2", "bug")
		w.action("sweep", closeStale)
		for n, crashed := 0, true; crashed; n++ {
			w.ResumeSub(t, "sweep")
			w.apply("sweep", "c1", "c2")
			w.fire("sweep", "c1")
			seq := w.head().Seq
			seen := 0
			faults := &enginetest.Faults{Store: w.Store}
			faults.SetCut(enginetest.DieAt(t, n, &seen))
			_, err := newUndo(enginetest.NewReplica(faults, "r2", nil), "sweep", w.since).Step(t.Context(), time.Hour)
			crashed = seen > n
			require.True(t, crashed || err == nil, err)

			require.Empty(t, w.undo("sweep").Left, n)
			require.Equal(t, []string{untouched, untouched}, []string{w.state("c1"), w.state("c2")}, n)
			events, err := w.Store.EventList(t.Context(), tenant, seq, seq+100)
			require.NoError(t, err)
			require.Len(t, slices.DeleteFunc(events, func(e trigger.Event) bool { return e.Source == trigger.SourceVoid }), 2, n)
			require.NoError(t, w.Store.EventFillVoids(t.Context(), tenant, []int64{seq + 1, seq + 2})) // the tail need not wait for holes
		}
	})
}

func TestThePeriod(t *testing.T) {
	enginetest.Virtual(t, nil, func(t *testing.T, r *enginetest.Replica) {
		const cards = pageSize + 50
		w := &world{Replica: r, t: t}
		require.NoError(t, w.Store.Boards().Save(t.Context(), enginetest.WorkBoard()))
		began := w.Store.Now()
		seed(t, r, cards, tracker.Edit{Column: "ready"})
		enginetest.Pass(time.Hour)
		seed(t, r, cards, tracker.Edit{Column: "review"}, tracker.Edit{Column: "done"})

		w.since = began.Add(time.Hour)
		dry := newUndo(r, "sweep", w.since)
		dry.DryRun = true
		require.Equal(t, cards, complete(t, dry).Cards, "a card on two pages counts once")
		require.Greater(t, dry.From, int64(cards), "it skips older events")
		require.Zero(t, w.undo("sweep").LogBegins)
		require.Equal(t, "ready [] []", w.state("s0"))

		require.NoError(t, w.Store.EventRemoveMany(t.Context(), tenant, []int64{1}))
		w.since = began.Add(-time.Hour)
		require.Equal(t, began, w.undo("sweep").LogBegins)
		require.Equal(t, "open [] []", w.state("s0"))
	})
}

func TestWhatCannotBeRestored(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.CreateCard(t, tenant, "c2")
		w.action("sweep", closeStale)
		w.apply("sweep", "c1", "c2")
		_, err := w.Board.Delete(t.Context(), tenant, "c2", lisa)
		require.NoError(t, err)
		w.CreateCard(t, tenant, "c2", "stale")
		board := enginetest.WorkBoard()
		board.Columns = board.Columns[1:]
		board.Revision++
		require.NoError(t, w.Store.Boards().Save(t.Context(), board))
		require.Equal(t, []CardValue{{"b1-1", "column", "open", "done", "the column no longer exists", ""}}, w.undo("sweep").Left)
		require.Equal(t, "done [bug] []", w.state("c1"))
		require.Equal(t, "open [stale] []", w.state("c2"))
	})
}

// On Gitea, adding an exclusive label removes the other labels of its scope.
func TestALabelThatTheTrackerReplaced(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.Change(t, tenant, "c2", func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			card, event, err := enginetest.Issue("c2", "size/s")(card, now)
			card.Upstream.Facts = map[string]tracker.Fact{"label/1": {Value: "size/s"}}
			return card, event, err
		})
		w.Change(t, tenant, "c2", byAction(tracker.Edit{AddLabels: []string{"size/l"}}))
		row := trigger.HookEffectID(trigger.EventID(tenant, w.head().Seq), "hook", "")
		write := provider.Write{Field: provider.WriteLabel, Value: "size/l"}
		w.Change(t, tenant, "c2", mirror.Sending(mirror.Mapping{}, write, row, w.Store.Now()))
		w.Change(t, tenant, "c2", mirror.Sent(mirror.Mapping{}, write, provider.Written{At: w.Store.Now(), Replaced: []provider.Named{{ID: "1", Name: "size/s"}}}))
		require.Equal(t, "open [size/l] []", w.state("c2"))
		w.undo("sweep")
		require.Equal(t, "open [size/s] []", w.state("c2"))
		require.Empty(t, w.card("c2").Setters)
	})
}

func TestA5_ARestoredValueKeepsItsSetter(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.Change(t, tenant, "c2", enginetest.Issue("c2"))
		eve := tracker.Account{Login: "eve", Presumed: tracker.Outsider}
		for i, account := range []tracker.Account{eve, {}, eve, {}} {
			w.Change(t, tenant, "c2", func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
				card, event, err := enginetest.EditBy(enginetest.Mona, tracker.Edit{AddLabels: []string{strconv.Itoa(i)}})(card, now)
				event.Account = account
				return card, event, err
			})
		}
		before := w.card("c2").Setters
		require.Len(t, before, 4)
		for _, labels := range [][]string{{"1"}, {"0", "3"}, {"0", "1", "2", "3"}} {
			w.Change(t, tenant, "c2", byAction(tracker.Edit{Column: "done", RemoveLabels: labels}))
			w.undo("sweep")
			require.Equal(t, before, w.card("c2").Setters, labels)
		}

		card := w.card("c2")
		restoreSetter(card, key{"label", "old"}, change{was: "old", event: &trigger.Event{}})
		require.Equal(t, tracker.Outsider, card.SetterOf(func(s tracker.Setting) bool { return s.Label == "old" }).Presumed, "0.6.0 recorded no setter")
	})
}

// BenchmarkUndo shows that the cost grows with the number of cards, and no faster. Each card has a queued reaction.
func BenchmarkUndo(b *testing.B) {
	growth.Benchmark(b, func(b *testing.B, store trigger.Store, cards int) func() {
		b.Helper()
		r := enginetest.NewReplica(store, "r1", nil)
		require.NoError(b, r.Store.Boards().Save(b.Context(), enginetest.WorkBoard()))
		reaction := &trigger.Subscription{TenantID: tenant, ID: "thanks", SubscriptionSpec: thanks}
		reaction.Edited(store.Now())
		require.NoError(b, store.Subscriptions().Save(b.Context(), reaction))
		u := newUndo(r, "sweep", r.Store.Now().Add(-time.Hour))
		u.Reactions = true
		seed(b, r, cards, tracker.Edit{Column: "done", AddLabels: []string{"stale"}})
		for more := true; more; {
			drained, err := r.Tail.Drain(b.Context(), tenant)
			require.NoError(b, err)
			more = drained.More
		}
		return func() {
			done := complete(b, u)
			require.Equal(b, cards, done.Cards)
			require.Equal(b, cards, done.Ended.Actions)
		}
	})
}
