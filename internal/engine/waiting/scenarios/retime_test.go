package scenarios_test

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// revise edits the trigger as the API and apply do.
func (w *waitWorld) revise(edit func(*trigger.Subscription)) {
	w.t.Helper()
	w.save(func(s *trigger.Subscription) {
		was := *s
		edit(s)
		s.Replaces(&was)
	})
}

func exempting(labels ...string) func(*trigger.Subscription) {
	return func(s *trigger.Subscription) { s.If.LabelsNone = labels }
}

func idleFor(duration string) func(*trigger.Subscription) {
	return func(s *trigger.Subscription) { s.Idle = duration }
}

func TestW17_AnEditKeepsTimers(t *testing.T) {
	t.Parallel()
	playAll(t, map[string]func(*testing.T, *waitWorld){
		"only a card that failed the previous conditions gets a new timer": func(t *testing.T, w *waitWorld) {
			w.save(exempting("x"))
			w.idleCard()
			w.create("b", "b1", "done")
			w.create("c", "b1", "ready")
			w.do("c", tracker.Edit{AddLabels: []string{"y"}})
			w.after(waitDay)
			w.do("b", tracker.Edit{Column: "ready", AddLabels: []string{"x"}})
			w.after(waitDay)
			w.revise(exempting("y"))
			w.are("a not_due", "c no_longer_matches", "b not_due")
			w.after(waitDay)
			w.work()
			w.are("a launched", "c no_longer_matches", "b not_due")
			require.Equal(t, enginetest.Mona, w.Rows(t, enginetest.Tenant)[0].Event.Actor)
			w.after(waitDay)
			w.are("a launched", "c no_longer_matches", "b pending")
		},
		"another duration counts from the same start": func(t *testing.T, w *waitWorld) {
			w.idleCard()
			start := w.Store.Now()
			w.after(waitDay)
			w.revise(idleFor("10d"))
			cards := w.dryRun().Cards
			require.Len(t, cards, 1)
			require.Equal(t, start.Add(10*waitDay), cards[0].DueAt)
			w.after(4 * waitDay)
			w.are("a not_due")
			w.revise(idleFor("4d"))
			w.after(trigger.SaveGrace - time.Second)
			w.are("a not_due")
			w.after(time.Second)
			w.are("a pending")
		},
		"the event need not meet the new conditions": func(_ *testing.T, w *waitWorld) {
			w.idleCard()
			w.act("a", tracker.Edit{AddLabels: []string{"bug"}})
			w.after(2 * waitDay)
			w.revise(func(s *trigger.Subscription) { s.If.LabelsAll = []string{"bug"} })
			w.after(0)
			w.after(waitDay)
			w.work()
			w.are("a launched")
		},
		"a timer that has fired does not start again": func(_ *testing.T, w *waitWorld) {
			w.idleCard()
			w.after(3 * waitDay)
			w.work()
			w.revise(exempting("x"))
			w.after(10 * waitDay)
			w.are("a launched")
		},
		"two edits at once": func(_ *testing.T, w *waitWorld) {
			w.idleCard()
			w.after(2 * waitDay)
			w.revise(exempting("x"))
			w.revise(exempting("y"))
			w.after(time.Second)
			w.after(waitDay)
			w.are("a pending", "a no_longer_matches")
		},
		"a longer duration also holds for what fell due in a pause": func(t *testing.T, w *waitWorld) {
			w.idleCard()
			w.PauseSub(t, "s")
			w.after(4 * waitDay)
			w.revise(idleFor("30d"))
			w.ResumeSub(t, "s")
			w.work()
			w.after(25 * waitDay)
			w.are("a not_due")
			w.after(waitDay)
			w.are("a pending")
		},
		"a card to which 0.6.0 has given a second row fires once": func(t *testing.T, w *waitWorld) {
			w.save(forDays(3))
			w.after(0)
			w.create("a", "b1", "ready")
			w.after(waitDay)
			w.revise(forDays(4))
			card, err := w.Board.CardGet(t.Context(), enginetest.Tenant, "a")
			require.NoError(t, err)
			sub := w.Subscription(t, "s")
			backfilled := trigger.TimerEvent(sub, card)
			backfilled.Seq = 2
			_, err = w.Store.EffectMaterialize(t.Context(), enginetest.Tenant, []trigger.Effect{rows.New(sub, &backfilled, w.Store)})
			require.NoError(t, err)
			w.after(0)
			w.after(4 * waitDay)
			w.are("a no_longer_matches", "a pending")
		},
		"a finished card gets no timer": func(_ *testing.T, w *waitWorld) {
			w.save(forDays(3))
			w.save(func(s *trigger.Subscription) {
				s.On.To = ""
				s.If.LabelsNone = []string{"x"}
			})
			w.after(time.Second)
			w.create("a", "b1", "done")
			w.after(waitDay)
			w.revise(forDays(4))
			w.after(0)
			w.after(3 * waitDay)
			w.are()
		},
		"enabling starts a new timer, however soon": func(_ *testing.T, w *waitWorld) {
			w.idleCard()
			w.after(2 * waitDay)
			w.revise(func(s *trigger.Subscription) { s.Disabled = true })
			w.revise(func(s *trigger.Subscription) { s.Disabled = false })
			w.revise(exempting("x"))
			w.after(waitDay - time.Second)
			w.are("a no_longer_matches", "a not_due")
			w.after(time.Second)
			w.are("a no_longer_matches", "a pending")
		},
		"a reopened card's timer fires": func(_ *testing.T, w *waitWorld) {
			w.idleCard()
			w.move("a", "done")
			w.move("a", "open")
			w.after(3 * waitDay)
			w.work()
			w.are("a no_longer_matches", "a launched")
		},
	})
}

// The announcer of 0.6.0 ends each waiting row that lacks the id of the current timer.
func TestW17_AKeptTimerNeedsNoAnnouncer(t *testing.T) {
	t.Parallel()
	editAnd := func(step func(*testing.T, *waitWorld)) func(*testing.T, *waitWorld) {
		return func(t *testing.T, w *waitWorld) {
			w.idleCard()
			start := w.Store.Now()
			w.after(waitDay)
			w.revise(idleFor("10d"))
			step(t, w)
			kept := w.Rows(t, enginetest.Tenant)[0]
			require.Equal(t, w.Subscription(t, "s").Timer.ID, kept.Timer)
			require.Equal(t, start.Add(10*waitDay), kept.DueAt)
			require.Equal(t, 1, w.Count(t, trigger.StateWaiting))
		}
	}
	playAll(t, map[string]func(*testing.T, *waitWorld){
		"the scheduler skips the card": editAnd(func(t *testing.T, w *waitWorld) {
			require.NoError(t, w.Scheduler.Start(t.Context()))
			synctest.Wait()
			w.Scheduler.Stop()
		}),
		"the tail ends the row of an old scheduler": editAnd(func(t *testing.T, w *waitWorld) {
			card, err := w.Board.CardGet(t.Context(), enginetest.Tenant, "a")
			require.NoError(t, err)
			_, _, err = w.Board.Relay.AppendNew(t.Context(), trigger.TimerEvent(w.Subscription(t, "s"), card), time.Now())
			require.NoError(t, err)
			w.Drain(t, enginetest.Tenant)
		}),
	})
}

// flood creates more cards in a minute than the storm guard allows.
func (w *waitWorld) flood(prefix string) {
	for i := range 120 {
		w.create(prefix+strconv.Itoa(i), "b1", "ready")
	}
	w.after(0)
}

func (w *waitWorld) discard() int {
	w.t.Helper()
	_, n, err := w.Dead.SubscriptionDiscard(w.t.Context(), enginetest.Tenant, "s", "mona")
	require.NoError(w.t, err)
	w.after(time.Second)
	return n
}

func TestW17_StormsAndDiscardsSpareTimers(t *testing.T) {
	t.Parallel()
	playAll(t, map[string]func(*testing.T, *waitWorld){
		"an action's timers are no storm": func(t *testing.T, w *waitWorld) {
			w.save(func(s *trigger.Subscription) {
				s.BotID = ""
				s.Do = &trigger.CardAction{Comment: "Any news?"}
			})
			w.idleCard()
			w.flood("c")
			require.False(t, w.Subscription(t, "s").Paused)
		},
		"nor are those of a Slack message": func(t *testing.T, w *waitWorld) {
			w.ReportingBot(t, "chat", func(b *trigger.BotSpec) { b.Kind = trigger.BotSlack })
			w.save(func(s *trigger.Subscription) { s.BotID = "chat" })
			w.idleCard()
			w.flood("c")
			require.False(t, w.Subscription(t, "s").Paused)
		},
		"a discard covers the storm's timers, and no earlier or later ones": func(t *testing.T, w *waitWorld) {
			w.ReportingBot(t, "agent")
			w.save(func(s *trigger.Subscription) { s.BotID = "agent" })
			w.idleCard()
			for _, prefix := range []string{"c", "d", "e"} {
				w.after(time.Minute)
				w.flood(prefix)
			}
			require.True(t, w.Subscription(t, "s").Paused)
			w.after(time.Hour)
			w.create("later", "b1", "ready")
			require.Equal(t, 360, w.discard())
			w.after(3 * waitDay)
			require.Equal(t, map[trigger.State]int{trigger.StateDiscarded: 360, trigger.StatePending: 2}, w.States(t))
		},
		"a storm that was resumed stays accepted": func(t *testing.T, w *waitWorld) {
			w.idleCard()
			w.flood("c")
			w.ResumeSub(t, "s")
			w.PauseSub(t, "s")
			require.Zero(t, w.discard())
			require.Equal(t, map[trigger.State]int{trigger.StateWaiting: 121}, w.States(t))
		},
		"after a person's pause, it covers what is due": func(t *testing.T, w *waitWorld) {
			w.idleCard()
			w.PauseSub(t, "s")
			w.after(2 * waitDay)
			w.create("b", "b1", "ready")
			w.after(2 * waitDay)
			require.Equal(t, 1, w.discard())
			w.after(waitDay)
			w.work()
			require.Equal(t, trigger.OutcomeLaunched, w.Rows(t, enginetest.Tenant)[1].Outcome)
		},
	})
}
