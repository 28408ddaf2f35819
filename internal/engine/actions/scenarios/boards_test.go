package scenarios_test

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// verdict returns what explain and a dry run say about a trigger and an event.
func (w *appWorld) verdict(name string, e *trigger.Event) match.Verdict {
	w.t.Helper()
	sub, err := w.Store.Subscriptions().Get(w.t.Context(), tenant, name)
	require.NoError(w.t, err)
	return match.Stored(sub).Verdict(e)
}

// planned returns the steps that the plan has for all cards.
func (w *appWorld) planned() (steps []plan.CardStep) {
	w.t.Helper()
	params := plan.Params{Store: w.Store, TenantID: tenant, Days: 1}
	for {
		page, next, err := plan.Page(w.t.Context(), params)
		require.NoError(w.t, err)
		for i := range page.Cards {
			steps = append(steps, page.Cards[i].Steps...)
		}
		if next == nil {
			return steps
		}
		params.Place = *next
	}
}

func TestA7_AMoveBetweenBoardsLeavesOnePlaceAndEntersAnother(t *testing.T) {
	t.Parallel()
	triggers := []struct {
		name, rule string
		fires      bool
	}{
		{"bug-on-side", "on: {board: side}, if: {labels_all: [bug]}", true},
		{"bug-on-work", "on: {board: work}, if: {labels_all: [bug]}", false},
		{"bug-anywhere", "if: {labels_all: [bug]}", false},
		{"in-side", "on: {board: side}, if: {columns: [doing]}", true},
		{"from-side", "on: {board: side, from: doing}", false},
		{"from-work", "on: {board: work, from: doing}", true},
		{"from-work-todo", "on: {board: work, from: todo}", false},
		{"within-work", "on: {board: work, from: doing, to: doing}", false},
		{"within-side", "on: {board: side, from: doing, to: doing}", false},
		{"still-on-work", "on: {board: work, from: doing}, if: {columns: [doing]}", false},
		{"to-side", "on: {board: side, to: doing}", true},
		{"to-work", "on: {board: work, to: doing}", false},
	}
	appStories{"triggers": func(t *testing.T, w *appWorld) {
		w.create("T-1", "bug")
		w.Drain(t, tenant)
		var rules, want, inPlan []string
		for _, c := range triggers {
			rules = append(rules, "name: "+c.name+", "+c.rule+", do: {add_labels: ["+c.name+"]}")
			if c.fires {
				want = append(want, c.name)
			}
		}
		w.rules(rules...)
		w.send("T-1", tracker.CardChange{Actor: "mona", Board: "side"})
		events, err := w.Store.EventListByCard(t.Context(), tenant, w.card("T-1").ID, 100, 1)
		require.NoError(t, err)
		for _, step := range w.planned() {
			inPlan = append(inPlan, step.Trigger)
		}
		assert.ElementsMatch(t, want, inPlan)
		w.settle()
		assert.ElementsMatch(t, want, w.card("T-1").Labels[1:])
		for _, c := range triggers {
			verdict := w.verdict(c.name, &events[0])
			assert.Equal(t, c.fires, verdict.Fires, c.name)
			assert.Equal(t, c.fires, len(verdict.Unmet()) == 0, "%s: %s", c.name, verdict.Summary)
			explained, err := ops.NewExplainer(w.Store).Explain(t.Context(), tenant, w.card("T-1").ID, w.subID(c.name))
			require.NoError(t, err)
			assert.Equal(t, c.fires, explained.Row != nil, c.name)
		}
		assert.Contains(t, w.verdict("from-side", &events[0]).Summary, `found from "doing" on the board work`)
	}}.playOnBothStores(t)
}

func TestA3_AMoveToAnotherBoardWins(t *testing.T) {
	t.Parallel()
	mona := tracker.Actor{Kind: tracker.ActorHuman, ID: "mona", Via: tracker.ViaApplication}
	application := tracker.Actor{Kind: tracker.ActorBot, ID: tracker.ViaApplication, Via: tracker.ViaApplication}
	// held moves a card to some boards while the trigger's action is held. The action must only add its label.
	held := func(on, actor string, want trigger.SkippedMove, boards ...string) func(*testing.T, *appWorld) {
		return func(t *testing.T, w *appWorld) {
			w.rules("name: finish, on: " + on + ", do: {move: done, add_labels: [seen]}")
			w.PauseSub(t, w.subID("finish"))
			w.create("T-1")
			for _, board := range boards {
				w.send("T-1", tracker.CardChange{Actor: actor, Board: board})
			}
			w.settle()
			steps := w.planned()
			require.NotEmpty(t, steps)
			assert.Empty(t, steps[0].Move)
			w.ResumeSub(t, w.subID("finish"))
			row := w.settle()[0]
			assert.Equal(t, trigger.OutcomeMoveSkipped, row.Outcome)
			assert.Equal(t, &want, row.Skipped)
			assert.Equal(t, boards[len(boards)-1]+"/doing", w.place("T-1"))
			assert.Equal(t, []string{"seen"}, w.card("T-1").Labels)
		}
	}
	byMona := func(board string) trigger.SkippedMove {
		return trigger.SkippedMove{To: "done", Reason: trigger.SkipPersonMoved, By: mona, Column: "doing", Board: board}
	}
	byApplication := trigger.SkippedMove{To: "done", Reason: trigger.SkipOtherBoard, By: application, Column: "doing", Board: "side"}
	const entering = "{board: work, to: doing}"
	appStories{
		"the same columns":      held(entering, "mona", byMona("side"), "side"),
		"the column is missing": held(entering, "mona", byMona("inbox"), "inbox"),
		"there and back":        held("{board: work, to: doing, kinds: [card.created]}", "mona", byMona("side"), "side", "work"),
		"no person moved it":    held(entering, "bot:application", byApplication, "side"),
		"a promotion": func(t *testing.T, w *appWorld) {
			w.rules("name: promote, on: " + entering + ", bot: bot, mode: promote, to_column: review")
			w.create("T-1")
			w.send("T-1", tracker.CardChange{Actor: "mona", Board: "side"})
			assert.Equal(t, trigger.OutcomePromoted, w.settle()[0].Outcome)
			assert.Equal(t, "side/doing", w.place("T-1"))
		},
		"then": func(t *testing.T, w *appWorld) {
			w.rules("name: run, on: " + entering + ", bot: bot, on_leave: keep, then: {succeeded: {move: done}}")
			w.create("T-1")
			launch := w.settle()[0]
			w.send("T-1", tracker.CardChange{Actor: "mona", Board: "side"})
			w.Report(t, &launch, trigger.RunSucceeded, "")
			rows := w.settle()
			require.Len(t, rows, 2)
			assert.Equal(t, new(byMona("side")), rows[1].Skipped)
			assert.Equal(t, "side/doing", w.place("T-1"))
		},
	}.playOnBothStores(t)
}

func TestW6_ACardLeavesWithItsBoard(t *testing.T) {
	t.Parallel()
	appStories{
		"a run stops": func(t *testing.T, w *appWorld) {
			w.rules("name: run, on: {board: work, to: doing}, bot: bot, on_leave: stop")
			w.create("T-1")
			w.settle()
			w.send("T-1", tracker.CardChange{Actor: "mona", Board: "side"})
			left := w.settle()[0].Left
			require.NotNil(t, left)
			assert.True(t, left.Stops)
			assert.Equal(t, "side", left.Board)
		},
		"a state ends": func(t *testing.T, w *appWorld) {
			w.rules("name: bug, on: {board: work}, if: {labels_all: [bug]}, do: {comment: Hello}")
			w.create("T-1", "bug")
			w.send("T-1", tracker.CardChange{Actor: "mona", Board: "side"})
			assert.Equal(t, trigger.OutcomeNoLongerMatches, w.settle()[0].Outcome)
		},
		"a timer ends, and another starts": func(t *testing.T, w *appWorld) {
			w.rules(
				"name: work, on: {board: work, to: doing}, for: 1s, do: {add_labels: [work]}",
				"name: side, on: {board: side, to: doing}, for: 1s, do: {add_labels: [side]}",
			)
			w.create("T-1")
			w.send("T-1", tracker.CardChange{Actor: "mona", Board: "side"})
			w.settle()
			assert.Equal(t, []string{"side"}, w.card("T-1").Labels)
		},
	}.playOnBothStores(t)
}
