package scenarios_test

import (
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/undo"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// declare sends the next snapshot of the board work, after some edits of the usual one.
func (w *appWorld) declare(edits ...func(*tracker.BoardChange)) {
	w.t.Helper()
	w.versions["board"]++
	change := tracker.BoardChange{
		Board: "work", Version: w.versions["board"],
		Columns: []tracker.Column{{ID: "todo"}, {ID: "doing"}, {ID: "review", Name: "Review"}, {ID: "done", Terminal: true}},
		People:  []tracker.BoardPerson{{ID: "U1", Name: "Lisa"}, {ID: "u2", Name: "Omar"}},
		Labels: []tracker.BoardLabel{
			{ID: "Seen"}, {ID: "bug"}, {ID: "high", Group: "Priority"}, {ID: "medium", Group: "Priority"}, {ID: "low", Group: "Priority"},
		},
	}
	for _, edit := range edits {
		edit(&change)
	}
	_, err := engine.ApplyBoardChange(w.t.Context(), w.Store, w.Board, tenant, change)
	require.NoError(w.t, err)
}

func withoutColumn(id string) func(*tracker.BoardChange) {
	return func(c *tracker.BoardChange) {
		c.Columns = slices.DeleteFunc(c.Columns, func(column tracker.Column) bool { return column.ID == id })
	}
}

func deleted(c *tracker.BoardChange) {
	*c = tracker.BoardChange{Board: c.Board, Version: c.Version, Delete: true}
}

// foreseen returns what the preview of a card's move into todo says about the only trigger.
func (w *appWorld) foreseen(key string) ops.Foreseen {
	w.t.Helper()
	card := w.card(key)
	moved := card.Clone()
	event, err := tracker.Edit{Column: "todo"}.Apply(moved)
	require.NoError(w.t, err)
	event.Actor = tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}
	event.BoardID = card.BoardID
	event.CardID = card.ID
	event.Before = card.Snapshot()
	event.After = moved.Snapshot()
	previews, err := ops.NewExplainer(w.Store).Preview(w.t.Context(), card, []*tracker.BoardEvent{event})
	require.NoError(w.t, err)
	all := slices.Concat(previews[0].Starts, previews[0].Waits)
	require.Len(w.t, all, 1)
	return all[0]
}

func (w *appWorld) moveToTodo(key string) {
	w.t.Helper()
	w.send(key, tracker.CardChange{Actor: "mona", Move: "todo"})
}

// undo reverts the changes of the trigger rule since a time.
func (w *appWorld) undo(since time.Time) {
	w.t.Helper()
	u := &undo.Undo{
		Store: w.Store, Dead: w.Dead, TenantID: tenant, Trigger: "rule",
		By: tracker.Actor{Kind: tracker.ActorHuman, ID: "lisa"}, Place: undo.Place{ID: uuid.NewString(), Since: since},
	}
	for !u.Finished() {
		_, err := u.Step(w.t.Context(), time.Minute)
		require.NoError(w.t, err)
	}
}

const onTodo = "name: rule, on: {board: work, to: todo}, "

func TestA3_AnActionSkipsARetiredColumn(t *testing.T) {
	t.Parallel()
	want := &trigger.SkippedMove{To: "Review", Reason: trigger.SkipRetired}
	// Another column takes the retired one's name.
	replaced := func(c *tracker.BoardChange) { c.Columns[2].ID = "check" }
	skips := func(move string) func(*testing.T, *appWorld) {
		return func(t *testing.T, w *appWorld) {
			w.declare()
			w.rules(onTodo + "do: {move: '" + move + "', add_labels: [bug]}")
			w.create("T-1")
			w.declare(replaced)
			assert.Equal(t, "add the label bug (skipping the column Review, which the board doesn't declare)", w.foreseen("T-1").Does)
			w.moveToTodo("T-1")
			row := w.settle()[0]
			assert.Equal(t, trigger.OutcomeMoveSkipped, row.Outcome)
			assert.Equal(t, want, row.Skipped)
			assert.Equal(t, "the move to Review was skipped because the application has removed that column", wording.Of(&row).Text)
			assert.Equal(t, "work/todo", w.place("T-1"))
			assert.Equal(t, []string{"bug"}, w.card("T-1").Labels)
		}
	}
	appStories{
		"a literal":     skips("review"),
		"an expression": skips(`${"review"}`),
		"an expression finds a name": func(t *testing.T, w *appWorld) {
			w.declare()
			w.rules(onTodo + `do: {move: '${"Review"}'}`)
			w.create("T-1")
			w.declare(replaced)
			w.moveToTodo("T-1")
			w.settle()
			assert.Equal(t, "work/check", w.place("T-1"))
		},
		"a promotion": func(t *testing.T, w *appWorld) {
			w.declare()
			w.rules(onTodo + "bot: bot, mode: promote, to_column: review")
			w.create("T-1")
			w.declare(replaced)
			w.moveToTodo("T-1")
			row := w.settle()[0]
			assert.Equal(t, trigger.OutcomePromoted, row.Outcome)
			assert.Equal(t, want, row.Skipped)
			assert.Contains(t, wording.Of(&row).Text, "the move to Review was skipped")
			assert.Equal(t, "work/todo", w.place("T-1"))
		},
		"a retired board": func(t *testing.T, w *appWorld) {
			w.declare()
			w.rules(onTodo + "do: {move: review}")
			w.create("T-1")
			w.moveToTodo("T-1")
			w.declare(deleted)
			assert.Equal(t, want, w.settle()[0].Skipped)
		},
		"a card in a retired terminal column stays finished": func(t *testing.T, w *appWorld) {
			w.declare()
			w.rules(onTodo + "on_leave: keep, do: {move: review}")
			w.create("T-1")
			w.moveToTodo("T-1")
			w.send("T-1", tracker.CardChange{Actor: "bot:sync", Move: "done"})
			w.declare(withoutColumn("done"))
			require.NotNil(t, w.settle()[0].Skipped)
			assert.Equal(t, "work/done", w.place("T-1"))
		},
	}.playOnBothStores(t)
}

func TestA3_AnActionSkipsUndeclaredPeopleAndLabels(t *testing.T) {
	t.Parallel()
	shortened := func(c *tracker.BoardChange) {
		c.People = c.People[:1]
		c.Labels = c.Labels[:1]
	}
	appStories{
		"the rest applies": func(t *testing.T, w *appWorld) {
			w.declare()
			w.rules(onTodo + `do: {add_labels: ['${"seen"}', bug], remove_labels: [low], assign: ['${"u1"}', u2, '${actor.id}']}`)
			w.create("T-1", "low")
			w.declare(shortened)
			assert.Equal(t, "add the label Seen, remove a deleted label and assign Lisa, an unknown person (skipping the label bug, the assignee u2, which the board doesn't declare)",
				w.foreseen("T-1").Does)
			w.moveToTodo("T-1")
			steps := w.planned()
			require.Len(t, steps, 1)
			assert.Equal(t, []string{"Seen"}, steps[0].AddLabels)
			row := w.settle()[0]
			assert.Equal(t, &trigger.Undeclared{People: []string{"u2"}, Labels: []string{"bug"}}, row.Undeclared)
			assert.Equal(t, "the action was applied without the label bug, the assignee u2, which the board doesn't declare", wording.Of(&row).Text)
			assert.Equal(t, []string{"Seen"}, w.card("T-1").Labels)
			assert.Equal(t, []string{"U1", "mona"}, w.card("T-1").Assignees)
		},
		"nothing is left": func(t *testing.T, w *appWorld) {
			w.declare()
			w.rules(onTodo + "do: {assign: [u2]}")
			w.create("T-1")
			w.declare(shortened)
			w.moveToTodo("T-1")
			row := w.settle()[0]
			assert.Equal(t, "the action changed nothing: it skipped the assignee u2, which the board doesn't declare", wording.Of(&row).Text)
			assert.Empty(t, w.card("T-1").Assignees)
		},
		"an empty list restricts nothing": func(t *testing.T, w *appWorld) {
			w.declare(func(c *tracker.BoardChange) { c.People = nil })
			w.rules(onTodo + "do: {assign: [anybody]}")
			w.create("T-1")
			w.moveToTodo("T-1")
			assert.Nil(t, w.settle()[0].Undeclared)
			assert.Equal(t, []string{"anybody"}, w.card("T-1").Assignees)
		},
	}.playOnBothStores(t)
}

func TestNoRuleCreatesACardOnADeclaredBoard(t *testing.T) {
	t.Parallel()
	creates := func(edits ...func(*tracker.BoardChange)) func(*testing.T, *appWorld) {
		return func(t *testing.T, w *appWorld) {
			w.rules(onTodo + "do: {create: {title: Next}}")
			w.create("T-1")
			w.moveToTodo("T-1")
			w.declare(edits...)
			row := w.settle()[0]
			require.Equal(t, trigger.StateFailed, row.State)
			assert.Contains(t, row.Errors[0].Message, "only its application creates the cards of the board work")
		}
	}
	appStories{
		"an action":       creates(),
		"without columns": creates(deleted),
		"a projection": func(t *testing.T, w *appWorld) {
			mirror := &trigger.Projection{TenantID: tenant, ID: "mirror", Revision: 1}
			mirror.FromBoardID = "side"
			mirror.ToBoardID = "work"
			mirror.Columns = map[string]string{"doing": "doing"}
			require.NoError(t, w.Store.Projections().Save(t.Context(), mirror))
			w.declare()
			w.send("T-1", tracker.CardChange{Actor: "mona", Create: &tracker.CardContent{Board: "side", Column: "doing"}})
			row := w.settle()[0]
			require.Equal(t, trigger.StateFailed, row.State)
			assert.Contains(t, row.Errors[0].Message, "only its application may create")
		},
	}.playOnBothStores(t)
}

func TestA3_ALabelGroupIsOneValue(t *testing.T) {
	t.Parallel()
	// raised applies an action that adds high and bug, after a change that follows its event.
	raised := func(had []string, later tracker.CardChange, want ...string) func(*testing.T, *appWorld) {
		return func(t *testing.T, w *appWorld) {
			w.declare()
			w.rules(onTodo + "do: {add_labels: [high, bug]}")
			w.create("T-1", had...)
			w.moveToTodo("T-1")
			w.send("T-1", later)
			w.settle()
			assert.ElementsMatch(t, want, w.card("T-1").Labels)
		}
	}
	low := []string{"low"}
	medium := []string{"medium"}
	appStories{
		"the others are removed": raised(low, tracker.CardChange{Actor: "mona", AddLabels: []string{"Seen"}}, "high", "bug", "Seen"),
		"a person has chosen":    raised(nil, tracker.CardChange{Actor: "mona", AddLabels: medium}, "medium", "bug"),
		"a person has cleared":   raised(low, tracker.CardChange{Actor: "mona", RemoveLabels: low}, "bug"),
		"no person has chosen":   raised(nil, tracker.CardChange{Actor: "bot:sync", AddLabels: medium}, "high", "bug"),
		"the preview": func(t *testing.T, w *appWorld) {
			w.declare()
			w.rules(onTodo + "do: {add_labels: [high]}")
			w.create("T-1", "low")
			assert.Equal(t, "add the label Priority: high and remove the label Priority: low", w.foreseen("T-1").Does)
		},
	}.playOnBothStores(t)
}

// newVirtualWorld returns a world with a declared board, for enginetest.Virtual.
func newVirtualWorld(t *testing.T, r *enginetest.Replica) *appWorld {
	t.Helper()
	w := &appWorld{Replica: r, t: t, versions: make(map[string]int64)}
	w.ReportingBot(t, "bot")
	w.declare()
	return w
}

func TestA2_ActionsOnOneGroupApplyInOrder(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		w := newVirtualWorld(t, r)
		w.rules(onTodo+"on_leave: keep, do: {add_labels: [low]}", "name: raise, on: {board: work, to: review}, do: {add_labels: [high]}")
		w.create("T-1")
		w.moveToTodo("T-1")
		w.send("T-1", tracker.CardChange{Actor: "mona", Move: "review"})
		w.Drain(t, tenant)
		first := w.Rows(t, tenant)[:1]
		_, err := w.Store.EffectUpdateMany(t.Context(), first, trigger.DueStep(w.Store.Now().Add(time.Second)))
		require.NoError(t, err)
		w.StartAll(t)
		enginetest.Pass(time.Minute)
		assert.Equal(t, 2, w.Count(t, trigger.StateDone))
		assert.Equal(t, []string{"high"}, w.card("T-1").Labels)
	})
}

func TestA2_ATimerLeavesAGroupThatALaterActionHasSet(t *testing.T) {
	enginetest.Virtual(t, enginetest.AcceptsAll, func(t *testing.T, r *enginetest.Replica) {
		w := newVirtualWorld(t, r)
		w.rules("name: lower, on: {board: work, to: doing}, for: 1m, do: {add_labels: [low, Seen]}",
			"name: raise, on: {board: work, kinds: [card.assigned]}, do: {add_labels: [high]}")
		w.PauseSub(t, w.subID("lower"))
		w.create("T-1")
		w.StartAll(t)
		enginetest.Pass(2 * time.Minute)
		w.send("T-1", tracker.CardChange{Actor: "mona", Assign: []string{"u2"}})
		enginetest.Pass(time.Minute)
		w.ResumeSub(t, w.subID("lower"))
		enginetest.Pass(time.Minute)
		assert.Equal(t, []string{"high", "Seen"}, w.card("T-1").Labels)
	})
}

func TestA5_UndoOnADeclaredBoard(t *testing.T) {
	t.Parallel()
	// undone lets an action set the priority of a card that had low, and undoes that after some changes.
	undone := func(meanwhile func(*appWorld), place string, want ...string) func(*testing.T, *appWorld) {
		return func(t *testing.T, w *appWorld) {
			since := w.Store.Now()
			w.declare()
			w.rules(onTodo + `do: {move: review, add_labels: ['${card.title == "T-1" ? "high" : card.title}']}`)
			w.create("T-1", "low")
			w.moveToTodo("T-1")
			w.settle()
			meanwhile(w)
			w.settle()
			w.undo(since)
			assert.Equal(t, want, w.card("T-1").Labels)
			assert.Equal(t, place, w.place("T-1"))
		}
	}
	choose := func(w *appWorld) {
		w.send("T-1", tracker.CardChange{Actor: "mona", AddLabels: []string{"medium"}, RemoveLabels: []string{"high"}})
	}
	appStories{
		"the group is restored": undone(func(*appWorld) {}, "work/todo", "low"),
		"a person has chosen":   undone(choose, "work/todo", "medium"),
		"the rule has acted again": undone(func(w *appWorld) {
			choose(w)
			w.send("T-1", tracker.CardChange{Actor: "mona", Title: new("low"), Move: "todo"})
		}, "work/todo", "medium"),
		"the column is retired": undone(func(w *appWorld) { w.declare(withoutColumn("todo")) }, "work/review", "low"),
	}.playOnBothStores(t)
}
