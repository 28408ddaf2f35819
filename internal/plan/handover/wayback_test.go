package handover_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const closesBugs = "{name: close, on: {board: b1}, if: {labels_all: [bug]}, for: 20s, do: {move: done}}"

func forEachTimer(t *testing.T, test func(w *world, delay string)) {
	t.Helper()
	t.Parallel()
	for _, delay := range []string{"for: 20s", "idle: 20s"} {
		t.Run(delay, func(t *testing.T) { inVirtualTime(t, func(w *world) { test(w, delay) }) })
	}
}

func TestW17_ADiscardRestartsTimersThatCloseNothing(t *testing.T) {
	forEachTimer(t, func(w *world, delay string) {
		w.apply(tidy(nudges("nudge", delay), closesBugs,
			"{name: lock, if: {labels_all: [bug]}, for: 20s, do: {lock: true}}",
			"{name: launch, if: {labels_all: [bug]}, for: 20s, bot: bot}"))
		w.pausePolicy()
		w.addCard("bug")
		w.addCard("bug")
		w.runTimers()
		for _, row := range w.Rows(w.t, tenant) {
			if row.CardID == "c0" && row.State == trigger.StateHeld {
				w.Decide(w.t, row.ID, trigger.ActionDiscard)
			}
		}
		w.Dead.Outbox = hooked{w.Store, func() error { // the tail sees the restart while the old rows are still held
			w.Drain(w.t, tenant)
			return nil
		}}
		changes, err := w.Dead.PolicyResume(w.t.Context(), tenant, "tidy", "mona", true)
		require.NoError(w.t, err)
		counts := make(map[string][2]int)
		for _, c := range changes {
			counts[c.After.Name()] = [2]int{c.TimersRestarted, c.TimersEnded}
		}
		assert.Equal(w.t, map[string][2]int{"nudge": {1, 0}, "close": {0, 1}, "lock": {0, 1}, "launch": {}, "kept": {}}, counts)

		stop := w.StartAll(w.t)
		time.Sleep(19 * time.Second)
		stop()
		w.requireServed("Other")
		w.runTimers()
		rows := w.Rows(w.t, tenant)
		assert.Equal(w.t, []string{"Other"}, w.served("c0", rows), "an earlier discard stays")
		assert.Equal(w.t, []string{"Other", "Anyone"}, w.served("c1", rows))
		assert.NotEqual(w.t, "done", w.card("c1").ColumnID)
	})
}

func TestA6_ARestoredTimerFiresOnce(t *testing.T) {
	forEachTimer(t, func(w *world, delay string) {
		w.apply(tidy(nudges("a", delay)))
		w.addCard("bug")
		w.timerBacklog()
		w.apply(tidy())
		w.runTimers()
		w.addCard("bug")
		for _, edit := range []tracker.Edit{{RemoveLabels: []string{"bug"}}, {AddLabels: []string{"bug"}}} {
			w.Change(w.t, tenant, "c0", enginetest.EditBy(enginetest.Mona, edit))
		}
		w.runTimers()

		w.requirePlanComesTrue(tidy(nudges("a", delay)), 4)

		assert.ElementsMatch(w.t, []string{"Anyone", "Anyone", "Other"}, w.served("c0", nil), "its state began again")
		w.cards = w.cards[1:]
		w.requireServed("Anyone", "Other")
	})
}

// expired hides the rows that ended before a time.
type expired struct {
	trigger.Store
	before time.Time
}

func (e expired) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	rows, err := e.Store.EffectList(ctx, q)
	return slices.DeleteFunc(rows, func(row trigger.Effect) bool { return row.State.Over() && row.DoneAt.Before(e.before) }), err
}

func TestA6_ARestoredTimerOutlastsItsRows(t *testing.T) {
	forEachTimer(t, func(w *world, delay string) {
		w.apply(tidy(nudges("a", delay)))
		w.timerBacklog()
		w.apply(tidy())
		w.runTimers()
		w.Replica = enginetest.NewReplica(expired{w.Store, w.Store.Now()}, "r1", enginetest.AcceptsAll)
		w.apply(tidy(nudges("a", delay)))
		w.runOverdueTimers()
		w.requireServed("Anyone", "Other")
	})
}

func TestA6_AdoptionChangesOnlyTheOwner(t *testing.T) {
	forEachTimer(t, func(w *world, delay string) {
		w.apply(tidy(nudges("a", delay)))
		w.timerBacklog()
		want := w.Subscription(w.t, "a")
		want.Policy = "second"
		want.Revision++
		moved := file("second", nudges("a", delay))
		_, err := w.applyTo(w.Store, moved)
		require.ErrorContains(w.t, err, "--adopt")

		w.post("apply", api.ApplyBody{File: moved, Adopt: true}, new(struct{}))
		w.apply(tidy())

		require.Equal(w.t, want, w.Subscription(w.t, "a"))
		w.runTimers()
		w.requireServed("Anyone", "Other")
	})
}

func TestApplyWarnsIfAClosingRuleLosesItsLastClearingRule(t *testing.T) {
	t.Parallel()
	clears := func(name, label string) string {
		return "{name: " + name + ", on: {kinds: [card.commented]}, do: {remove_labels: [" + label + "]}}"
	}
	for name, c := range map[string]struct {
		file  string
		warns bool
	}{
		"dropped":      {tidy(closesBugs), true},
		"edited":       {tidy(closesBugs, clears("clear", "ui")), true},
		"renamed":      {tidy(closesBugs, clears("answered", "Bug")), false},
		"only edits":   {tidy(closesBugs, "{name: edits, on: {kinds: [card.edited]}, do: {remove_labels: [bug]}}"), true},
		"only notices": {tidy(closesBugs, `{name: a, on: {kinds: [card.activity]}, when: 'event.notice.name == "pin"', do: {remove_labels: [bug]}}`), true},
		"both dropped": {tidy(), false},
		"no closing":   {tidy(nudges("close", "for: 20s")), false},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(w *world) {
				w.apply(tidy(closesBugs, clears("clear", "bug")))
				var planned plan.Plan
				w.post("plan", map[string]string{"file": c.file}, &planned)
				assert.Equal(w.t, c.warns, strings.Contains(strings.Join(planned.Shared, ""), "close loses its last clearing rule"))
				result := w.apply(c.file).String()
				assert.Equal(w.t, c.warns, strings.Contains(result, "close loses its last clearing rule"), result)
			})
		})
	}
}

func TestApplyNamesTheUndoOfRecentActions(t *testing.T) {
	inVirtualTime(t, func(w *world) {
		notices := func(triggers ...string) string { return strings.Join(w.apply(tidy(triggers...)).Notices(), "\n") }
		w.apply(tidy(comments("a", "Hello")))
		assert.NotContains(w.t, notices(comments("a", "Hi"), comments("b", "Bye")), "undo", "it has not acted")
		w.addCard()
		w.runTimers()
		assert.Empty(w.t, notices(comments("a", "Hi"), comments("b", "Bye")))
		got := notices(comments("a", "Hello"))
		assert.Contains(w.t, got, "triggerd triggers undo a ")
		assert.Contains(w.t, got, "triggerd triggers undo b ")
		time.Sleep(25 * time.Hour)
		assert.NotContains(w.t, notices(comments("a", "Hi")), "undo")
	})
}
