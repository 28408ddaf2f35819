package scenarios_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func (stories appStories) playInVirtualTime(t *testing.T) {
	t.Helper()
	for name, story := range stories {
		t.Run(name, func(t *testing.T) {
			enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) { story(t, newVirtualWorld(t, r)) })
		})
	}
}

func (w *appWorld) explained(key string) string {
	w.t.Helper()
	explanation, err := ops.NewExplainer(w.Store).Explain(w.t.Context(), tenant, w.card(key).ID, w.subID("rule"))
	require.NoError(w.t, err)
	return explanation.Short
}

// requireFiresAfter checks that the card gets the label Seen after a time, and from one action.
func (w *appWorld) requireFiresAfter(d time.Duration) {
	w.t.Helper()
	enginetest.Pass(d - time.Minute)
	require.Empty(w.t, w.card("T-1").Labels)
	enginetest.Pass(2 * time.Minute)
	require.Equal(w.t, []string{"Seen"}, w.card("T-1").Labels)
	applied := 0
	for _, row := range w.Rows(w.t, tenant) {
		if row.Outcome.Applied() {
			applied++
		}
	}
	require.Equal(w.t, 1, applied)
}

// switchOnly retires the board or brings it back, as a replica does that crashes before it updates the timers.
func (w *appWorld) switchOnly(retired bool) {
	w.t.Helper()
	board, err := w.Store.Boards().Get(w.t.Context(), tenant, "work")
	require.NoError(w.t, err)
	board.Declared = new(*board.Declared)
	board.Declared.Retired = retired
	board.Declared.SwitchedAt = w.Store.Now()
	board.Declared.TimersPending = true
	board.Revision++
	require.NoError(w.t, w.Store.Boards().Save(w.t.Context(), board))
}

func TestW17_ARetiredBoardHasNoTimers(t *testing.T) { //nolint:tparallel // enginetest.Virtual calls t.Parallel
	t.Parallel()
	const seen = ", do: {add_labels: [Seen]}"
	const afterAnHour = "name: rule, on: {board: work, to: doing}, for: 1h" + seen
	// begin starts the timer of a card, and lets some time pass.
	begin := func(w *appWorld, rule string, d time.Duration) {
		w.rules(rule)
		w.StartAll(w.t)
		w.create("T-1")
		enginetest.Pass(d)
	}
	restarts := func(rule string) func(*testing.T, *appWorld) {
		return func(t *testing.T, w *appWorld) {
			begin(w, rule, 30*time.Minute)
			require.Equal(t, 1, w.Count(t, trigger.StateWaiting))
			w.declare(deleted)
			require.Zero(t, w.Count(t, trigger.StateWaiting))
			w.send("T-1", tracker.CardChange{Actor: "mona", Comment: "Activity"})
			enginetest.Pass(time.Minute)
			require.Zero(t, w.Count(t, trigger.StateWaiting))
			assert.Equal(t, "its board is retired", w.explained("T-1"))
			enginetest.Pass(2 * time.Hour)
			w.declare()
			w.requireFiresAfter(time.Hour)
		}
	}
	// held lets the timer fall due during a pause.
	held := func(w *appWorld) {
		begin(w, afterAnHour, time.Minute)
		w.PauseSub(w.t, w.subID("rule"))
		enginetest.Pass(2 * time.Hour)
		require.Equal(w.t, 1, w.Count(w.t, trigger.StateHeld))
	}
	appStories{
		"for":             restarts(afterAnHour),
		"idle":            restarts("name: rule, on: {board: work}, idle: 1h" + seen),
		"without a board": restarts("name: rule, if: {labels_none: [bug]}, for: 1h" + seen),
		"no change starts one": func(t *testing.T, w *appWorld) {
			begin(w, "name: rule, on: {board: work}, if: {assignees: [u2]}, for: 1h"+seen, time.Minute)
			w.declare(deleted)
			w.send("T-1", tracker.CardChange{Actor: "mona", Assign: []string{"u2"}})
			enginetest.Pass(time.Minute)
			assert.Empty(t, w.Rows(t, tenant))
		},
		"the tail lags behind the return": func(t *testing.T, w *appWorld) {
			w.rules(afterAnHour)
			w.create("T-1")
			w.declare(deleted)
			enginetest.Pass(30 * time.Minute)
			w.declare()
			w.StartAll(t)
			w.requireFiresAfter(time.Hour)
		},
		"a crash after the retirement": func(t *testing.T, w *appWorld) {
			begin(w, afterAnHour, 30*time.Minute)
			w.switchOnly(true)
			enginetest.Pass(time.Hour)
			assert.Equal(t, trigger.OutcomeNoLongerMatches, w.Rows(t, tenant)[0].Outcome)
			w.declare()
			w.requireFiresAfter(time.Hour)
		},
		"a crash after the return": func(_ *testing.T, w *appWorld) {
			begin(w, afterAnHour, 30*time.Minute)
			w.switchOnly(false)
			w.requireFiresAfter(time.Hour)
		},
		"a duplicate finishes an interrupted return": func(_ *testing.T, w *appWorld) {
			begin(w, afterAnHour, 30*time.Minute)
			w.declare(deleted)
			w.switchOnly(false)
			w.declare(func(c *tracker.BoardChange) { c.Version = 1 })
			w.requireFiresAfter(time.Hour)
		},
		"the next snapshot finishes an interrupted return": func(_ *testing.T, w *appWorld) {
			begin(w, afterAnHour, 30*time.Minute)
			w.declare(deleted)
			w.switchOnly(false)
			w.declare()
			w.requireFiresAfter(time.Hour)
		},
		"a held timer ends": func(t *testing.T, w *appWorld) {
			held(w)
			w.declare(deleted)
			w.ResumeSub(t, w.subID("rule"))
			enginetest.Pass(time.Minute)
			assert.Equal(t, trigger.OutcomeNoLongerMatches, w.Rows(t, tenant)[0].Outcome)
		},
		"a held timer starts from zero": func(t *testing.T, w *appWorld) {
			held(w)
			w.declare(deleted)
			w.declare()
			w.ResumeSub(t, w.subID("rule"))
			w.requireFiresAfter(time.Hour)
		},
		"a sweep": func(t *testing.T, w *appWorld) {
			w.rules("name: rule, on: {board: work, schedule: '0 * * * *'}" + seen)
			w.create("T-1")
			w.declare(deleted)
			w.StartAll(t)
			w.StartScheduler(t)
			enginetest.Pass(90 * time.Minute)
			assert.Empty(t, w.Rows(t, tenant))
			assert.Contains(t, w.explained("T-1"), "its board is retired")
			w.declare()
			w.requireFiresAfter(30 * time.Minute)
		},
	}.playInVirtualTime(t)
}

func TestW17_RetiringABoardEndsOnlyItsOwnTimers(t *testing.T) {
	t.Parallel()
	appStories{"two boards": func(t *testing.T, w *appWorld) {
		w.declare()
		w.rules("name: rule, if: {labels_none: [bug]}, for: 1h, do: {comment: Hello}")
		w.create("T-1")
		w.create("T-2")
		w.send("T-2", tracker.CardChange{Actor: "mona", Board: "side"})
		w.Drain(t, tenant)
		w.declare(deleted)
		rows := w.Rows(t, tenant)
		require.Len(t, rows, 2)
		assert.Equal(t, trigger.OutcomeNoLongerMatches, rows[0].Outcome)
		assert.Equal(t, trigger.StateWaiting, rows[1].State)
		w.declare()
		w.Drain(t, tenant)
		assert.Equal(t, 2, w.Count(t, trigger.StateWaiting))
	}}.playOnBothStores(t)
}

func TestW17_FinishedCardsOfADeclaredBoard(t *testing.T) { //nolint:tparallel // enginetest.Virtual calls t.Parallel
	t.Parallel()
	// blocked lets T-2 wait for T-1.
	blocked := func(w *appWorld) {
		w.rules(onTodo + "wait_for_blockers: true, do: {add_labels: [Seen]}")
		w.StartAll(w.t)
		w.StartScheduler(w.t)
		w.create("T-1")
		w.send("T-2", tracker.CardChange{Actor: "mona", Create: &tracker.CardContent{Board: "work", Column: "doing", BlockedBy: []string{"key:T-1"}}})
	}
	appStories{
		"a column becomes terminal": func(t *testing.T, w *appWorld) {
			blocked(w)
			w.moveToTodo("T-2")
			enginetest.Pass(time.Hour)
			require.Equal(t, 1, w.Count(t, trigger.StateWaiting))
			w.declare(func(c *tracker.BoardChange) { c.Columns[1].Terminal = true })
			enginetest.Pass(30 * time.Second)
			assert.Equal(t, []string{"Seen"}, w.card("T-2").Labels)
		},
		"a blocker is in a retired terminal column": func(t *testing.T, w *appWorld) {
			blocked(w)
			w.send("T-1", tracker.CardChange{Actor: "mona", Move: "done"})
			w.declare(withoutColumn("done"))
			w.moveToTodo("T-2")
			enginetest.Pass(time.Minute)
			assert.Equal(t, []string{"Seen"}, w.card("T-2").Labels)
		},
		"a new trigger with for skips a finished card": func(t *testing.T, w *appWorld) {
			w.create("T-1")
			w.send("T-1", tracker.CardChange{Actor: "mona", Move: "done"})
			w.Drain(t, tenant)
			w.rules("name: rule, on: {board: work}, if: {labels_none: [bug]}, for: 1h, do: {add_labels: [Seen]}")
			w.StartAll(t)
			w.StartScheduler(t)
			enginetest.Pass(2 * time.Hour)
			assert.Empty(t, w.card("T-1").Labels)
		},
		"idle skips such a card": func(t *testing.T, w *appWorld) {
			w.rules("name: rule, on: {board: work}, idle: 1h, do: {add_labels: [Seen]}")
			w.StartAll(t)
			w.create("T-1")
			w.send("T-1", tracker.CardChange{Actor: "mona", Move: "done"})
			w.declare(withoutColumn("done"))
			w.send("T-1", tracker.CardChange{Actor: "mona", Comment: "Activity"})
			enginetest.Pass(2 * time.Hour)
			assert.Empty(t, w.card("T-1").Labels)
		},
		"card.finished reads the board that the card has entered since": func(t *testing.T, w *appWorld) {
			w.declare(func(c *tracker.BoardChange) { c.Board = "side" })
			w.rules("name: rule, when: '!card.finished', for: 1h, bot: bot, on_leave: keep")
			w.StartAll(t)
			w.create("T-1")
			w.PauseSub(t, w.subID("rule"))
			enginetest.Pass(2 * time.Hour)
			w.send("T-1", tracker.CardChange{Actor: "mona", Board: "side", Move: "done"})
			w.ResumeSub(t, w.subID("rule"))
			enginetest.Pass(time.Minute)
			assert.Equal(t, trigger.OutcomeNoLongerMatches, w.Rows(t, tenant)[0].Outcome)
		},
	}.playInVirtualTime(t)
}
