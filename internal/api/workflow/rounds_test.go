package workflow

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/rule/words"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

func TestEachConditionOfTheWorkflowHasWords(t *testing.T) {
	t.Parallel()
	h := newTenant(t, "boards:\n"+board("app", usual))
	h.add("app")
	for _, name := range []string{"start", "fix", "revise", "finish", "back"} {
		if when := h.trigger(name).When; when != "" {
			require.NotEmpty(t, words.Expression(when), when)
		}
	}
}

func TestW6_TakingACardBackStopsAnyRound(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		titles, from, to string
		stopped          []string
	}{
		{usual, "in-progress", "backlog", []string{"start", "fix", "revise"}},
		{usual, "in-progress", "ready", []string{"fix", "revise"}},
		{usual, "in-progress", "review", nil},
		{usual, "review", "in-progress", nil},
		{usual, "backlog", "ready", nil},
		{"Todo, In Progress, Done", "in-progress", "todo", []string{"start", "fix", "revise"}},
		{"Backlog, Ready, Review, Done", "review", "backlog", []string{"start", "fix", "revise"}},
	} {
		h := newTenant(t, "boards:\n"+board("app", c.titles))
		plan := h.add("app")
		h.apply(plan.File, false)
		move := &tracker.BoardEvent{
			Kind: tracker.KindMoved, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}, At: time.Now(), CardRev: 9,
			Before: &tracker.Snapshot{BoardID: "app", ColumnID: c.from}, After: &tracker.Snapshot{BoardID: "app", ColumnID: c.to},
		}
		var stopped []string
		for _, name := range []string{"start", "fix", "revise"} {
			m := match.Stored(&trigger.Subscription{SubscriptionSpec: h.trigger(name).SubscriptionSpec})
			row := &trigger.Effect{State: trigger.StateRunning, Run: &trigger.Run{StartedAt: move.At.Add(-time.Minute)}}
			if left := m.Departure(row, move, &tracker.Board{BoardSpec: plan.board.BoardSpec}); left != nil && left.Stops {
				stopped = append(stopped, name)
			}
		}
		require.Equal(t, c.stopped, stopped, "%+v", c)
	}
}
