package scenarios_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

const waitDay = 24 * time.Hour

// waitWorld is an engine whose loops the test runs by hand, on a clock that it moves.
type waitWorld struct {
	*enginetest.Replica
	t      *testing.T
	faults *enginetest.Faults
}

func newWaitWorld(t *testing.T) *waitWorld {
	t.Helper()
	f := &enginetest.Faults{Store: boardmem.New()}
	w := &waitWorld{Replica: enginetest.NewReplica(f, "r1", enginetest.AcceptsAll), t: t, faults: f}
	w.Bot(t, enginetest.Tenant, "bot")
	for _, id := range []string{"b1", "b2"} {
		require.NoError(t, f.Boards().Save(t.Context(), &tracker.Board{TenantID: enginetest.Tenant, ID: id, Revision: 1, BoardSpec: tracker.BoardSpec{
			Columns: []tracker.Column{{ID: "open"}, {ID: "ready"}, {ID: "later"}, {ID: "done", Terminal: true}},
		}}))
	}
	return w
}

// save creates or edits the trigger "s", which fires for cards in the column "ready".
func (w *waitWorld) save(edit func(*trigger.Subscription)) {
	w.t.Helper()
	s, err := w.Store.Subscriptions().Get(w.t.Context(), enginetest.Tenant, "s")
	if err != nil {
		s = &trigger.Subscription{TenantID: enginetest.Tenant, ID: "s"}
		s.BotID = "bot"
		s.On = trigger.EventFilter{BoardID: "b1", To: "ready"}
	}
	edit(s)
	s.Edited(w.Store.Now())
	require.NoError(w.t, match.Validate(s))
	require.NoError(w.t, w.Store.Subscriptions().Save(w.t.Context(), s))
}

func forDays(n int) func(*trigger.Subscription) {
	return func(s *trigger.Subscription) { s.For = strconv.Itoa(n) + "d" }
}

func (w *waitWorld) create(id, boardID, column string, blockers ...string) {
	w.t.Helper()
	w.Change(w.t, enginetest.Tenant, id, func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card := &tracker.Card{BoardID: boardID, ColumnID: column, Title: id}
		_, err := tracker.Edit{BlockedBy: &blockers}.Apply(card)
		return card, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: enginetest.Mona, ToColumn: column}, err
	})
}

func waitEdit(actor tracker.Actor, e tracker.Edit) tracker.Changer {
	return func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		event, err := e.Apply(card)
		event.Actor = actor
		return card, event, err
	}
}

func (w *waitWorld) do(id string, e tracker.Edit) {
	w.Change(w.t, enginetest.Tenant, id, waitEdit(enginetest.Mona, e))
}
func (w *waitWorld) move(id, column string) { w.do(id, tracker.Edit{Column: column}) }

func (w *waitWorld) remove(id string) {
	w.t.Helper()
	_, err := w.Board.Delete(w.t.Context(), enginetest.Tenant, id, enginetest.Mona)
	require.NoError(w.t, err)
	_, err = w.Board.Relay.Card(w.t.Context(), enginetest.Tenant, id)
	require.NoError(w.t, err)
}

// round runs the scheduler, the tail and the announcer once, and returns the first error.
func (w *waitWorld) round() error {
	ctx := w.t.Context()
	err := w.Scheduler.Start(ctx)
	synctest.Wait()
	w.Scheduler.Stop()
	for more := true; more && err == nil; {
		var d engine.Drained
		d, err = w.Tail.Drain(ctx, enginetest.Tenant)
		more = d.More
	}
	if err != nil {
		return err
	}
	return w.Announcer.Announce(ctx, w.Store.Now())
}

// after lets time pass, and runs a round.
func (w *waitWorld) after(d time.Duration) {
	w.t.Helper()
	w.faults.Pass(d)
	require.NoError(w.t, w.round())
}

// are checks the rows, each as its card and its reason, outcome or state.
func (w *waitWorld) are(want ...string) {
	w.t.Helper()
	w.after(0)
	var got []string
	for _, row := range w.Rows(w.t, enginetest.Tenant) {
		got = append(got, row.CardID+" "+slices.DeleteFunc([]string{string(row.Reason), string(row.Outcome), string(row.State)}, func(s string) bool { return s == "" })[0])
	}
	require.Equal(w.t, want, got)
}

// attempt claims the bot's next row and evaluates it. settle stores the result.
func (w *waitWorld) attempt() (ev engine.Evaluation, settle func()) {
	w.t.Helper()
	now := w.Store.Now()
	rows, err := w.Store.EffectClaim(w.t.Context(), trigger.ClaimParams{
		TenantID: enginetest.Tenant, Lane: trigger.LaneBot("bot"), ClaimID: now.String(), Now: now, LeaseEnd: now.Add(time.Minute), Limit: 1,
	})
	require.NoError(w.t, err)
	require.Len(w.t, rows, 1)
	ev = w.Worker.Evaluator.Evaluate(w.t.Context(), &rows[0])
	require.NoError(w.t, ev.Err)
	return ev, func() {
		s := trigger.Settle{Fence: rows[0].Fence(), At: now, To: ev.To, Reason: ev.Reason, Outcome: ev.Outcome}
		if ev.To == "" {
			s.To = trigger.StateDone
		}
		_, err := w.Store.EffectSettleMany(w.t.Context(), []trigger.Settle{s})
		require.NoError(w.t, err)
	}
}

func (w *waitWorld) work() {
	w.t.Helper()
	_, settle := w.attempt()
	settle()
}

func (w *waitWorld) release(i int) {
	w.t.Helper()
	_, err := trigger.Decide(w.t.Context(), w.Store, trigger.Decision{
		TenantID: enginetest.Tenant, EffectID: w.Rows(w.t, enginetest.Tenant)[i].ID, ID: "d", Action: trigger.ActionRelease, At: w.Store.Now(),
	})
	require.NoError(w.t, err)
}

func runWaitCases(t *testing.T, cases map[string]func(w *waitWorld)) {
	t.Helper()
	for name, run := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { run(newWaitWorld(t)) })
		})
	}
}

func TestW17_For(t *testing.T) {
	t.Parallel()
	start := func(w *waitWorld) {
		w.save(forDays(3))
		w.after(0)
		w.create("a", "b1", "ready")
	}
	runWaitCases(t, map[string]func(w *waitWorld){
		"fires once, and other edits don't restart it": func(w *waitWorld) {
			start(w)
			w.after(2 * waitDay)
			w.do("a", tracker.Edit{AddLabels: []string{"x"}})
			w.save(func(s *trigger.Subscription) { s.Args = map[string]string{"a": "b"} })
			w.after(waitDay - time.Minute)
			w.are("a not_due")
			w.after(time.Minute)
			w.work()
			w.do("a", tracker.Edit{AddLabels: []string{"y"}})
			w.after(10 * waitDay)
			w.are("a launched")
		},
		"a break within one batch restarts it, also a bot's": func(w *waitWorld) {
			start(w)
			w.faults.Pass(2 * waitDay)
			bot := tracker.Actor{Kind: tracker.ActorBot, ID: "bot"}
			w.Change(w.t, enginetest.Tenant, "a", waitEdit(bot, tracker.Edit{Column: "open"}))
			w.Change(w.t, enginetest.Tenant, "a", waitEdit(bot, tracker.Edit{Column: "ready"}))
			w.after(2 * waitDay)
			w.are("a no_longer_matches", "a not_due")
			w.after(waitDay)
			w.are("a no_longer_matches", "a pending")
		},
		"a break that the tail has not seen": func(w *waitWorld) {
			start(w)
			w.after(2 * waitDay)
			for _, column := range []string{"open", "ready"} {
				_, err := w.Board.Change(w.t.Context(), enginetest.Tenant, "a", waitEdit(enginetest.Mona, tracker.Edit{Column: column}))
				require.NoError(w.t, err)
			}
			w.after(waitDay)
			w.are("a not_due")
			_, err := w.Board.Relay.Card(w.t.Context(), enginetest.Tenant, "a")
			require.NoError(w.t, err)
			w.faults.Pass(time.Minute)
			require.NoError(w.t, w.Announcer.Announce(w.t.Context(), w.Store.Now()))
			w.are("a no_longer_matches", "a not_due")
		},
		"its event has expired": func(w *waitWorld) {
			start(w)
			w.after(2 * waitDay)
			require.NoError(w.t, w.Store.EventRemoveMany(w.t.Context(), enginetest.Tenant, []int64{1}))
			w.after(waitDay)
			w.work()
			w.are("a launched")
		},
		"the card is deleted": func(w *waitWorld) {
			start(w)
			w.remove("a")
			w.are("a card_gone")
		},
		"approval is requested when it is due": func(w *waitWorld) {
			w.save(func(s *trigger.Subscription) { s.Approve = true })
			start(w)
			w.are("a not_due")
			w.after(3 * waitDay)
			w.are("a approval")
		},
		"existing cards count from the save, once": func(w *waitWorld) {
			w.create("a", "b1", "ready")
			w.create("b", "b1", "open")
			w.create("c", "b2", "ready")
			w.after(10 * waitDay)
			w.save(forDays(3))
			w.move("b", "ready") // before the scheduler lists it
			w.after(3*waitDay - time.Minute)
			w.after(2 * time.Minute)
			var due []string
			for _, row := range w.Rows(w.t, enginetest.Tenant) {
				if row.State == trigger.StatePending {
					due = append(due, row.CardID)
				}
			}
			require.Equal(w.t, []string{"b", "a"}, due)
		},
		"enabling starts it again": func(w *waitWorld) {
			start(w)
			w.after(2 * waitDay)
			w.save(func(s *trigger.Subscription) { s.Disabled = true })
			w.are("a subscription_disabled")
			w.save(func(s *trigger.Subscription) { s.Disabled = false })
			w.after(2 * waitDay)
			w.are("a subscription_disabled", "a not_due")
		},
		"then it waits for blockers": func(w *waitWorld) {
			w.save(enginetest.AwaitingBlockers)
			start(w)
			w.create("x", "b1", "open")
			w.do("a", tracker.Edit{BlockedBy: &[]string{"x"}})
			w.after(3 * waitDay)
			w.are("a blocked")
			w.move("x", "done")
			w.are("a pending")
		},
	})
}

// More cards than one page and than the storm guard allows, with each kind of write failing once.
func TestW17_ACardWithAnUnloggedEventGetsOneTimer(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newWaitWorld(t)
		w.save(forDays(3))
		w.faults.SetCut(enginetest.MustInject(t, "the relay fails", func(point string) error {
			if strings.HasPrefix(point, "Seq") || strings.HasPrefix(point, "Event") {
				return enginetest.ErrCut
			}
			return nil
		}))
		_, err := w.Board.Change(t.Context(), enginetest.Tenant, "c", func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			return &tracker.Card{BoardID: "b1", ColumnID: "ready", Title: "c"}, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: enginetest.Mona, ToColumn: "ready"}, nil
		})
		require.NoError(t, err)
		_, err = w.Board.Relay.Card(t.Context(), enginetest.Tenant, "c")
		require.ErrorIs(t, err, enginetest.ErrCut)
		w.faults.SetCut(nil)
		w.after(0)
		_, err = w.Board.Relay.Card(t.Context(), enginetest.Tenant, "c")
		require.NoError(t, err)
		w.after(time.Minute)
		w.after(3 * waitDay)
		require.Equal(t, 1, w.States(t)[trigger.StatePending])
	})
}

func TestW17_ExistingCardsSurviveFailures(t *testing.T) {
	t.Parallel()
	synctest.Test(t, existingCardsSurviveFailures)
}

func existingCardsSurviveFailures(t *testing.T) {
	t.Helper()
	w := newWaitWorld(t)
	const cards = 520
	for i := range cards {
		w.create(fmt.Sprintf("c%03d", i), "b1", "ready")
	}
	w.after(0)
	w.save(forDays(3))
	failed, moved := make(map[string]bool), false
	w.faults.SetHook(func(op string) {
		if op == "ScheduleMove" && !moved { // the last card moves to the page that was listed
			moved = true
			w.do("c519", tracker.Edit{Position: "01"})
		}
	})
	w.faults.SetCut(enginetest.MustInject(t, "each point once", func(point string) error {
		if failed[point] || point[:4] != "Effe" && point[:4] != "Sche" {
			return nil
		}
		failed[point] = true
		return enginetest.ErrCut
	}))
	for range 10 {
		_ = w.round() // the next one repeats it
	}
	w.faults.SetCut(nil)
	w.after(0)
	require.Equal(t, map[trigger.State]int{trigger.StateWaiting: cards}, w.States(t))
	w.after(3 * waitDay)
	require.Equal(t, map[trigger.State]int{trigger.StatePending: cards}, w.States(t))
}
