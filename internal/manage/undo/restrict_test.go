package undo

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/pausedby"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestA5_OnlyTheNamedCards(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		for _, id := range []string{"right", "queued-wrong", "queued-right"} {
			w.CreateCard(t, tenant, id, "bug")
		}
		w.action("sweep", trigger.CardAction{AddLabels: []string{"stale"}, Comment: "Closing soon."})
		w.rule("react", trigger.SubscriptionSpec{If: having("stale"), Do: &trigger.CardAction{Move: "review"}})
		w.apply("sweep", "c1", "right")
		w.fire("sweep", "queued-wrong", "queued-right")
		w.Edit(t, "sweep", func(s *trigger.Subscription) {
			s.Paused = true
			s.PausedBy = pausedby.Policy("mona")
		})

		u := newUndo(w.Replica, "sweep", w.since)
		u.Options = Options{Cards: []string{"c1", "queued-wrong"}, Reactions: true, Comment: "Sorry."}
		done := complete(t, u)
		require.Equal(t, []int{1, 1, 1}, []int{done.Cards, done.Corrections, done.Discarded})
		w.settle()
		require.Equal(t, 1, w.Count(t, trigger.StateHeld))
		sub := w.Subscription(t, "sweep")
		require.Equal(t, lisa.ID, sub.PausedBy, "resuming the policy must not end this pause")

		w.ResumeSub(t, sub.ID)
		w.settle()
		const warned = "review [bug stale] []"
		for id, want := range map[string]string{"c1": untouched, "queued-wrong": untouched, "right": warned, "queued-right": warned} {
			require.Equal(t, want, w.state(id), id)
		}
	})
}

func TestA5_OnlyTheCardsWithALabel(t *testing.T) {
	onBothStores(t, func(t *testing.T, w *world) {
		roadmap := []string{"roadmap"}
		w.CreateCard(t, tenant, "earlier", roadmap...)
		w.CreateCard(t, tenant, "then", roadmap...)
		w.CreateCard(t, tenant, "now")
		w.edit("earlier", tracker.Edit{RemoveLabels: roadmap})
		w.action("sweep", trigger.CardAction{Move: "done"})
		w.apply("sweep", "c1", "earlier", "then", "now")
		w.edit("then", tracker.Edit{RemoveLabels: roadmap})
		w.edit("now", tracker.Edit{AddLabels: roadmap})

		u := newUndo(w.Replica, "sweep", w.since)
		u.Labels = []string{"Roadmap"}
		require.Equal(t, 2, complete(t, u).Cards)
		for id, want := range map[string]string{"c1": "done", "earlier": "done", "then": "open", "now": "open"} {
			require.Equal(t, want, w.card(id).ColumnID, id)
		}
	})
}
