package handover_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// nudges returns a timer, whose delay is a field such as "for: 5s".
func nudges(name, delay string) string {
	return "{name: " + name + ", if: {labels_all: [bug]}, " + delay + ", do: {comment: Anyone}}"
}

// runTimers runs the whole engine for a minute of virtual time.
func (w *world) runTimers() {
	w.t.Helper()
	stop := w.StartAll(w.t)
	stopScheduler := w.StartScheduler(w.t)
	time.Sleep(time.Minute)
	stopScheduler()
	stop()
}

// runOverdueTimers is runTimers, followed by the timers that an apply has made due.
func (w *world) runOverdueTimers() {
	w.t.Helper()
	w.runTimers()
	time.Sleep(trigger.SaveGrace)
	w.runTimers()
}

// timerBacklog leaves one card whose timer has fired, one whose timer runs, and one that the tail has not seen.
func (w *world) timerBacklog() {
	w.t.Helper()
	w.addCard("bug")
	w.runTimers()
	w.requireServed("Anyone", "Other")
	w.addCard("bug")
	w.Drain(w.t, tenant)
	w.addCard("bug")
}

func inVirtualTime(t *testing.T, test func(*world)) {
	t.Helper()
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { test(newWorld(t, boardmem.New())) })
}

func TestA6_ARenamedTimerFiresOnce(t *testing.T) { //nolint:tparallel // each crash decides whether another follows
	t.Parallel()
	for _, final := range []string{"a", "b", "c"} {
		eachCrash(t, final, func(w *world, writes int) bool {
			w.prune = final == "c"
			w.apply(tidy(nudges("a", "for: 20s")))
			w.timerBacklog()
			crashed := w.crashes(tidy(nudges("b", "for: 20s")), writes)
			w.addCard("bug")
			if final == "b" { // the timers of both names become due
				w.runTimers()
			}
			time.Sleep(time.Second)
			w.apply(tidy(nudges(final, "for: 20s")))
			w.runTimers()
			w.requireServed("Anyone", "Other")
			return crashed
		})
	}
}

func TestA6_ARenamedTimerLosesNoCard(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		w.apply(tidy(nudges("a", "for: 3d")))
		stop := w.StartScheduler(t)
		wait.Until(t, "the backfill", func() bool { return w.Subscription(t, "a").Schedule.Backfill.Done })
		stop()
		w.addCard("bug")
		w.Drain(t, tenant)
		w.addCard("bug")
		w.addCard()
		require.Contains(t, w.apply(tidy(nudges("b", "for: 3d"))).Notices()[0], "b: replaces a")
		w.Drain(t, tenant)
		var waiting []string
		for _, row := range w.Rows(t, tenant) {
			if tracker.NameOf(row.SubscriptionID) == "b" && row.Reason == trigger.ReasonNotDue {
				waiting = append(waiting, row.CardID)
			}
		}
		require.ElementsMatch(t, []string{"c0", "c1"}, waiting)
	})
}

func TestA6_ActivityBeforeARenameRestartsAnIdleTimer(t *testing.T) {
	inVirtualTime(t, func(w *world) {
		w.apply(tidy(nudges("a", "idle: 20s")))
		w.addCard("bug")
		w.timerBacklog()
		w.Change(w.t, tenant, "c0", func(c *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			c.SetLabel("ui")
			return c, &tracker.BoardEvent{Kind: tracker.KindLabeled, Actor: enginetest.Mona, Added: []string{"ui"}}, nil
		})
		w.apply(tidy(nudges("b", "idle: 20s")))
		w.runTimers()
		require.ElementsMatch(w.t, []string{"Anyone", "Anyone", "Other"}, w.served("c0", nil))
		w.cards = w.cards[1:]
		w.requireServed("Anyone", "Other")
	})
}

func TestA6_ATimerThatChangesDuringItsRenameLosesNoCard(t *testing.T) {
	inVirtualTime(t, func(w *world) {
		w.apply(tidy(nudges("a", "for: 20s")))
		w.timerBacklog()
		require.True(w.t, w.crashes(tidy(nudges("b", "for: 20s")), 2))
		require.Contains(w.t, w.running(), "b")
		w.apply(tidy(nudges("b", "for: 25s")))
		w.runTimers()
		w.cards = w.cards[1:]
		w.requireServed("Anyone", "Other")
	})
}
