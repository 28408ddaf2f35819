package scenarios_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func oneAssignee(c *tracker.BoardChange) {
	c.OneAssignee = true
	c.People = append(c.People, tracker.BoardPerson{ID: "u3"})
}

func assigns(who ...string) tracker.CardChange { return tracker.CardChange{Actor: "mona", Assign: who} }

// reassigning declares a board with one assignee, and fires a rule that gives U1's card to u2.
func (w *appWorld) reassigning() {
	w.t.Helper()
	w.declare(oneAssignee)
	w.rules(onTodo + "do: {assign: [u2], add_labels: [bug]}")
	w.create("T-1")
	w.send("T-1", assigns("U1"))
	w.moveToTodo("T-1")
}

func TestA3_TheOnlyAssigneeIsOneValue(t *testing.T) {
	t.Parallel()
	crossedBy := func(later tracker.CardChange, want ...string) func(*testing.T, *appWorld) {
		return func(t *testing.T, w *appWorld) {
			w.reassigning()
			w.send("T-1", later)
			w.settle()
			assert.ElementsMatch(t, want, w.card("T-1").Assignees)
			assert.Equal(t, []string{"bug"}, w.card("T-1").Labels)
		}
	}
	appStories{
		"the former one is replaced": crossedBy(tracker.CardChange{Actor: "mona", Comment: "hi"}, "u2"),
		"a person has chosen":        crossedBy(assigns("u3"), "u3"),
		"a person has cleared":       crossedBy(tracker.CardChange{Actor: "mona", Unassign: []string{"U1"}}),
		"no person has chosen":       crossedBy(tracker.CardChange{Actor: "bot:sync", Assign: []string{"u3"}}, "u2"),
		"a person chooses while the result is on its way": func(t *testing.T, w *appWorld) {
			w.reassigning()
			w.settle()
			w.send("T-1", tracker.CardChange{Actor: "mona", Assign: []string{"u3"}, Unassign: []string{"U1"}})
			assert.Equal(t, []string{"u3"}, w.card("T-1").Assignees)
			w.send("T-1", assigns("u3", "U1"))
			assert.Equal(t, []string{"U1"}, w.card("T-1").Assignees, "the last of several stays")
		},
		"an undeclared person replaces nobody": func(t *testing.T, w *appWorld) {
			w.reassigning()
			w.declare(oneAssignee, func(c *tracker.BoardChange) { c.People = c.People[:1] })
			w.settle()
			assert.Equal(t, []string{"U1"}, w.card("T-1").Assignees)
		},
		"the preview": func(t *testing.T, w *appWorld) {
			w.declare(oneAssignee)
			w.rules(onTodo + "do: {assign: [u2]}")
			w.create("T-1")
			w.send("T-1", assigns("U1"))
			assert.Equal(t, "assign Omar and unassign Lisa", w.foreseen("T-1").Does)
		},
	}.playOnBothStores(t)
}

func TestA5_UndoTreatsTheOnlyAssigneeAsOneValue(t *testing.T) {
	t.Parallel()
	undone := func(want []string, later ...tracker.CardChange) func(*testing.T, *appWorld) {
		return func(t *testing.T, w *appWorld) {
			w.reassigning()
			w.settle()
			require.Equal(t, []string{"u2"}, w.card("T-1").Assignees)
			for _, change := range later {
				w.send("T-1", change)
			}
			w.undo(w.Store.Now().Add(-time.Hour))
			assert.ElementsMatch(t, want, w.card("T-1").Assignees)
			assert.Empty(t, w.card("T-1").Labels)
		}
	}
	appStories{
		"the former one returns": undone([]string{"U1"}),
		"a person has chosen":    undone([]string{"u3"}, assigns("u3")),
		"a person has cleared":   undone(nil, tracker.CardChange{Actor: "mona", Unassign: []string{"u2"}}),
	}.playOnBothStores(t)
}

func TestA2_AssignmentsOfTheOnlyAssigneeApplyInOrder(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		w := newVirtualWorld(t, r)
		w.declare(oneAssignee)
		w.rules(onTodo+"on_leave: keep, do: {assign: [U1]}", "name: review, on: {board: work, to: review}, do: {assign: [u2]}")
		w.create("T-1")
		w.moveToTodo("T-1")
		w.send("T-1", tracker.CardChange{Actor: "mona", Move: "review"})
		w.Drain(t, tenant)
		_, err := w.Store.EffectUpdateMany(t.Context(), w.Rows(t, tenant)[:1], trigger.DueStep(w.Store.Now().Add(time.Second)))
		require.NoError(t, err)
		w.StartAll(t)
		enginetest.Pass(time.Minute)
		assert.Equal(t, 2, w.Count(t, trigger.StateDone))
		assert.Equal(t, []string{"u2"}, w.card("T-1").Assignees)
	})
}
