package plan_test

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/plan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// wideReads records the cards of the queries for which MongoDB also examines finished rows.
type wideReads struct {
	trigger.Store
	cardIDs []string
}

func (s *wideReads) EffectList(ctx context.Context, q trigger.EffectQuery) ([]trigger.Effect, error) {
	if len(q.States) > 1 {
		s.cardIDs = append(s.cardIDs, q.CardIDs...)
	}
	return s.Store.EffectList(ctx, q)
}

func TestAPlanReadsAllRowsOnlyOfCardsWithLiveOrHeldRows(t *testing.T) {
	virtual(t, func(w *world) {
		for range 30 {
			w.issue(0)
		}
		w.apply("name: later, on: {board: team, to: ready}, for: 2d, bot: bot", "name: paused, if: {labels_all: [go]}, bot: bot", "name: queued, if: {labels_all: [now]}, bot: bot")
		w.pause("paused")
		w.edit("1", tracker.Account{}, tracker.Edit{Column: "ready"})
		w.edit("2", tracker.Account{}, tracker.Edit{AddLabels: []string{"go"}})
		w.drain()
		w.round()
		w.edit("3", tracker.Account{}, tracker.Edit{AddLabels: []string{"now"}})
		w.drain()

		store := &wideReads{Store: w.store}
		planned := w.allPages(plan.Params{Store: store, TenantID: tenant, Days: 7, Time: time.Hour})
		require.Len(w, lines(planned), 3, "a waiting, a held and a pending row")
		require.ElementsMatch(w, []string{"2", "3"}, store.cardIDs)
	})
}
