package keyed_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/app/keyed"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// declare sends a snapshot of the board work, with the label completed.
func (w *world) declare(version int64, terminal bool) {
	w.t.Helper()
	change := tracker.BoardChange{
		Board: "work", Version: version, Columns: []tracker.Column{{ID: "todo"}, {ID: "ready"}},
		Labels: []tracker.BoardLabel{{ID: "completed", Terminal: terminal}},
	}
	_, err := keyed.ApplyBoardChange(w.t.Context(), w.Store, w.Board, tenant, change)
	require.NoError(w.t, err)
}

func (w *world) create(key string, labels ...string) {
	w.t.Helper()
	content := in("todo")
	content.Labels = labels
	w.apply(tracker.CardChange{Key: key, Version: 1, Actor: "u", Create: content})
}

func TestATerminalLabelFinishesItsCard(t *testing.T) {
	sweep := trigger.SubscriptionSpec{}
	sweep.On.BoardID = "work"
	sweep.On.Schedule = "0 * * * *"
	triggers := map[string]trigger.SubscriptionSpec{
		"sweep": sweep, "stale": {Idle: "10m"}, "in-todo": {Idle: "10m", If: trigger.Conditions{Columns: []string{"todo"}}},
		"names":    {Idle: "10m", If: trigger.Conditions{LabelsAll: []string{"completed"}}},
		"tests":    {Idle: "10m", When: `"completed" in card.labels`},
		"finished": {When: "card.finished"},
	}
	run(t, triggers, func(t *testing.T, w *world) {
		w.declare(1, true)
		w.create("open")
		w.create("done")
		w.apply(tracker.CardChange{Key: "done", Version: 2, Actor: "u", AddLabels: []string{"completed"}})
		want := []string{"sweep open", "stale open", "in-todo open", "names done", "tests done", "finished done"}
		assert.ElementsMatch(t, want, w.launchedWithin(time.Hour))

		w.apply(tracker.CardChange{Key: "done", Version: 3, Actor: "bot:reopen", RemoveLabels: []string{"completed"}})
		assert.ElementsMatch(t, []string{"stale done", "in-todo done"}, w.launchedWithin(11*time.Minute))
	})
}

func TestW17_TimersFollowALabelsTerminalFlag(t *testing.T) {
	triggers := map[string]trigger.SubscriptionSpec{"stale": {Idle: "10m"}, "archive": {For: "10m", When: "card.finished"}}
	run(t, triggers, func(t *testing.T, w *world) {
		w.declare(1, false)
		w.create("open")
		w.create("done", "completed")
		time.Sleep(time.Minute)
		w.declare(2, true)
		assert.ElementsMatch(t, []string{"stale open", "archive done"}, w.launchedWithin(time.Hour))

		w.declare(3, false)
		assert.Empty(t, w.launchedWithin(9*time.Minute))
		assert.Equal(t, []string{"stale done"}, w.launchedWithin(time.Hour))
		w.declare(4, false)
		assert.Empty(t, w.launchedWithin(time.Hour))
	})
}

func TestW17_ATerminalLabelUnblocks(t *testing.T) {
	start := on(tracker.KindMoved)
	start.WaitForBlockers = true
	run(t, map[string]trigger.SubscriptionSpec{"start": start}, func(t *testing.T, w *world) {
		w.declare(1, false)
		w.create("flagged", "completed")
		w.create("labeled")
		for key, blocker := range map[string]string{"a": "key:flagged", "b": "key:labeled"} {
			content := in("todo")
			content.BlockedBy = []string{blocker}
			w.apply(tracker.CardChange{Key: key, Version: 1, Create: content})
			w.apply(tracker.CardChange{Key: key, Version: 2, Move: "ready"})
		}
		assert.Empty(t, w.launchedWithin(time.Minute))
		w.declare(2, true)
		assert.Equal(t, []string{"start a"}, w.launchedWithin(3*time.Minute))
		w.apply(tracker.CardChange{Key: "labeled", Version: 2, AddLabels: []string{"completed"}})
		assert.Equal(t, []string{"start b"}, w.launchedWithin(10*time.Second))
	})
}

func TestW6_ATerminalLabelCancelsAWaitingLaunch(t *testing.T) {
	start := on(tracker.KindMoved)
	start.WaitForBlockers = true
	start.OnLeave = trigger.LeaveCancel
	run(t, map[string]trigger.SubscriptionSpec{"start": start}, func(t *testing.T, w *world) {
		w.declare(1, true)
		w.create("blocker")
		for _, key := range []string{"open", "done"} {
			content := in("todo")
			content.BlockedBy = []string{"key:blocker"}
			w.apply(tracker.CardChange{Key: key, Version: 1, Create: content})
			w.apply(tracker.CardChange{Key: key, Version: 2, Move: "ready"})
		}
		time.Sleep(time.Minute)
		w.apply(tracker.CardChange{Key: "done", Version: 3, AddLabels: []string{"completed"}})
		time.Sleep(time.Minute)
		w.apply(tracker.CardChange{Key: "blocker", Version: 2, Delete: true})
		assert.Equal(t, []string{"start open"}, w.launchedWithin(time.Minute))
	})
}

func TestE10_AnEmptyListDiffersFromAnAbsentOne(t *testing.T) {
	none := []tracker.BoardLabel{}
	some := []tracker.BoardLabel{{ID: "bug"}}
	run(t, nil, func(t *testing.T, w *world) {
		for i, step := range []struct {
			fromOutbox bool
			labels     []tracker.BoardLabel
			allowsAny  bool
		}{
			{false, none, false},
			{false, nil, true},
			{true, none, true}, // a mapper's default
			{true, some, false},
			{true, none, false},
			{true, none, false},
			{true, nil, true},
		} {
			apply := keyed.ApplyBoardChange
			if step.fromOutbox {
				apply = keyed.ApplyOutboxBoardChange
			}
			change := tracker.BoardChange{Board: "work", Version: int64(i + 1), Labels: step.labels}
			if step.labels != nil {
				change.People = make([]tracker.BoardPerson, len(step.labels))
			}
			for i := range change.People {
				change.People[i].ID = "mona"
			}
			changed, err := apply(t.Context(), w.Store, w.Board, tenant, change)
			require.NoError(t, err)
			for _, kind := range []declared.Kind{declared.OfLabels, declared.OfPeople} {
				list, err := declared.Read(t.Context(), w.Store, changed.Board, kind)
				require.NoError(t, err)
				assert.Equal(t, step.allowsAny, list.Allows("other"), "the %s of version %d", kind, change.Version)
			}
		}
		repeat := tracker.BoardChange{Board: "work", Version: 7, Labels: none}
		_, err := keyed.ApplyBoardChange(t.Context(), w.Store, w.Board, tenant, repeat)
		require.NoError(t, err, "stored digests don't tell an empty list from an absent one")
	})
}
