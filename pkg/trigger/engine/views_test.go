package engine

import (
	"fmt"
	"slices"
	"testing"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/engine/rounds"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/testing/partialrows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func engineOf(w *partialrows.World) *Engine {
	return New(Params{Store: w.Store, Logger: zerolog.Nop(), Name: "w1"})
}

func TestFields_Evaluator(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		ctx := t.Context()
		v := engineOf(w).Worker.Evaluator
		for _, row := range w.Rows {
			card, err := tracker.CardGet(ctx, w.Store, row.TenantID, row.CardID)
			require.NoError(t, err)
			sub := slices.IndexFunc(w.Subs, func(s trigger.Subscription) bool { return s.ID == row.SubscriptionID })
			over, _, err := rows.CountForCard(ctx, w.Store, &row, &w.Subs[sub], nil)
			see(over, err)
			body := trigger.LaunchBody{Card: &trigger.LaunchCard{}}
			see(&body, rounds.AddStory(ctx, w.Store, &body, &row, &trigger.Bot{ID: row.BotID}, card, nil))
			row.Run = nil // so that it is unsent
			see(v.screen().ReplacedWhileHeld(ctx, &row))
		}
	})
}

func TestFields_StormGuard(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		g := &guarding{Tail: engineOf(w).Tail, tenantID: partialrows.Tenant, cursor: int64(len(w.Rows))}
		for i := range w.Subs {
			var count stormCount
			for row, err := range g.earlier(t.Context(), w.Subs[i].ID) {
				see([]any{row.EventSeq, row.Event.LoggedAt, g.counts(&w.Subs[i], row), rows.ComesFromOutside(row.Event), count.add(row)}, err)
			}
			see(fmt.Sprint(count.units), nil) // JSON has no keys that are structs
		}
	})
}

func TestFields_Claims(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		see(engineOf(w).Worker.claimedBy(t.Context(), partialrows.Tenant, "claim1"))
	})
}
