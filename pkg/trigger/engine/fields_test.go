package engine

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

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
		moves := w.Subs[0]
		moves.Do = &trigger.CardAction{Move: "todo"}
		moves.Revision++
		require.NoError(t, w.Store.Subscriptions().Save(ctx, &moves))
		for _, row := range w.Rows {
			card, err := tracker.CardGet(ctx, w.Store, row.TenantID, row.CardID)
			require.NoError(t, err)
			sub := slices.IndexFunc(w.Subs, func(s trigger.Subscription) bool { return s.ID == row.SubscriptionID })
			see(OverCardLimit(ctx, w.Store, &row, &w.Subs[sub]))
			see(v.superseded(ctx, &row, card))
			see(v.superseded(ctx, &row, nil))
			see(v.laterRunStarted(ctx, &row))
			err = v.pruneMarks(ctx, &row, card)
			see(card.ActionMarks, err)
			row.EventSeq = 0 // so that the tail has passed it
			see(v.mayBeMoved(ctx, &row, card))
			row.Run = nil // so that it is unsent
			see(v.replacedWhileHeld(ctx, &row))
		}
	})
}

func TestFields_Slots(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		for i := range w.Bots {
			slots, err := botSlots(t.Context(), w.Store, new(zerolog.Nop()), &w.Bots[i], w.Store.Now())
			slots.Over = nil
			see(slots, err)
		}
		see(w.Stored(t.Context()))
	})
}

func TestFields_ChecksOfWrites(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		e := engineOf(w)
		for i := range w.Rows {
			err := checkSkipped(t.Context(), w.Store, w.Rows[i:i+1], trigger.Step{From: trigger.States()}, 0)
			see(err != nil, nil)
		}
		see(e.Worker.claimedBy(t.Context(), partialrows.Tenant, "claim1"))
		see(nil, e.Announcer.markMadeGood(t.Context(), w.Rows))
		see(w.Stored(t.Context()))
	})
}

func TestFields_Causes(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		for _, cardID := range partialrows.Cards {
			see(InheritedCause(t.Context(), w.Store, partialrows.Tenant, partialrows.Board, cardID, w.Store.Now()))
		}
	})
}

func TestFields_Scheduler(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		scheduler := engineOf(w).Scheduler
		for _, row := range w.Rows {
			see(scheduler.busy(t.Context(), &w.Subs[2], row.Event.EID))
		}
	})
}

func TestFields_StormGuard(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		g := &guarding{Tail: engineOf(w).Tail, tenantID: partialrows.Tenant, cursor: int64(len(w.Rows))}
		for i := range w.Subs {
			var count stormCount
			for row, err := range g.earlier(t.Context(), w.Subs[i].ID, w.Store.Now().Add(-6*time.Hour)) {
				see([]any{row.EventSeq, counts(&w.Subs[i], row), count.add(row)}, err)
			}
			see(count.units, nil)
		}
	})
}

func TestFields_Runs(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		ctx := t.Context()
		runs := engineOf(w).Runs
		begin := trigger.SetField("state", trigger.StateRunning) // it applies to no row
		for _, row := range w.Rows {
			_, err := runs.apply(ctx, &row, begin, &w.Bots[1], false)
			see(errors.Is(err, trigger.ErrStop), nil)
		}
		for _, cardID := range partialrows.Cards {
			comment := &trigger.Event{TenantID: partialrows.Tenant, BoardEvent: tracker.BoardEvent{
				CardID: cardID, CommentID: "comment", At: w.Store.Now(), Comment: &tracker.CommentText{Text: "The first one"},
			}}
			see(runs.deliver(ctx, comment, nil))
			stored, err := w.Stored(ctx)
			see(stored, err)
			_, err = w.Store.EffectUpdateMany(ctx, stored, trigger.SetField("state", trigger.StateDone, trigger.StateRunning))
			require.NoError(t, err)
			see(runs.deliver(ctx, comment, nil)) // again, after the runs have ended
		}
	})
}

func TestFields_Approvals(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		v := engineOf(w).Worker.Evaluator
		for _, cardID := range partialrows.Cards {
			check := &textCheck{Evaluator: v, text: &tracker.Card{TenantID: partialrows.Tenant, ID: cardID}}
			err := check.searchHistory(t.Context())
			see(check.approvals, err)
		}
	})
}
