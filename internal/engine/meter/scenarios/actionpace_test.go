package scenarios_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/testing/enginetest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// onCreation makes a trigger apply an action to each new card.
func onCreation(rank int, action trigger.CardAction) func(*trigger.Subscription) {
	return func(s *trigger.Subscription) {
		s.On.Kinds = []tracker.Kind{tracker.KindCreated}
		s.Rank = rank
		s.BotID = ""
		s.Do = &action
	}
}

// saveCommenters creates n members' triggers that comment on each new card with the label go.
func (w *world) saveCommenters(n int) {
	for i := range n {
		w.save(fmt.Sprintf("member%02d", i), "go", onCreation(0, trigger.CardAction{Comment: "Please update"}))
	}
}

// applied counts the applied actions of the members' triggers, or those of the operator's.
func (w *world) applied(members bool) (n int) {
	for _, row := range w.rows() {
		if (row.Members != "") == members && row.Outcome.Applied() {
			n++
		}
	}
	return n
}

func TestW9_MembersActionsHaveAPace(t *testing.T) {
	const cards, triggers = 10, 20
	play(t, func(t *testing.T, w *world) {
		w.limit(10_000)
		w.saveCommenters(triggers)
		w.save("ours-first", "go", ofOperator, onCreation(-1, trigger.CardAction{Comment: "First"}))
		w.save("ours-last", "go", ofOperator, onCreation(1, trigger.CardAction{Comment: "Last"}))
		w.StartCore(t)
		w.create(cards, "go")

		enginetest.Pass(time.Second)
		require.Equal(t, 2*cards, w.applied(false), "the operator's actions don't wait")

		enginetest.Pass(3 * time.Second)
		require.Positive(t, w.applied(true))
		require.LessOrEqual(t, w.applied(true), 4*10+21, "ten actions a second, and a burst")
		last := w.rows()[cards*(triggers+2)-3]
		wait, err := ops.WaitFor(t.Context(), w.store, &last)
		require.NoError(t, err)
		require.EqualValues(t, waitcause.MemberPace, wait.Code)

		enginetest.Pass(20 * time.Second)
		require.Equal(t, cards*triggers, w.applied(true))
	})
}

func TestW9_ActionsHaveNoPaceWithoutAMonthlyLimit(t *testing.T) {
	const cards, triggers = 20, 10
	play(t, func(t *testing.T, w *world) {
		w.saveCommenters(triggers)
		w.StartCore(t)
		w.create(cards, "go")

		enginetest.Pass(3 * time.Second)
		require.Equal(t, cards*triggers, w.applied(true))
	})
}

func assignMona(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
	card.Assignees = []string{"mona"}
	return card, &tracker.BoardEvent{Kind: tracker.KindAssigned, Actor: enginetest.Mona}, nil
}

func TestA2_AnOpposingActionWaitsForAPacedOne(t *testing.T) {
	t.Parallel()
	const triggers = 50
	for name, c := range map[string]struct {
		removesOn  tracker.Kind
		cardsAhead int
	}{
		"of the same event":                     {tracker.KindCreated, 2},
		"of a later event, behind a long queue": {tracker.KindAssigned, 20}, // longer than window.Opposed
	} {
		t.Run(name, func(t *testing.T) {
			play(t, func(t *testing.T, w *world) {
				w.limit(10_000)
				w.saveCommenters(triggers)
				w.save("adds", "last", onCreation(1, trigger.CardAction{AddLabels: []string{"late"}}))
				w.save("removes", "last", ofOperator, onCreation(2, trigger.CardAction{RemoveLabels: []string{"late"}}),
					func(s *trigger.Subscription) { s.On.Kinds = []tracker.Kind{c.removesOn} })
				w.create(c.cardsAhead, "go")
				id := w.create(1, "last")
				w.Change(t, tenant, id, assignMona)
				w.StartCore(t)

				enginetest.Pass(2 * time.Minute)
				require.Equal(t, c.cardsAhead*triggers+1, w.applied(true))
				card, err := tracker.CardGet(t.Context(), w.store, tenant, id)
				require.NoError(t, err)
				require.Equal(t, []string{"last"}, card.Labels)
			})
		})
	}
}
