package actions

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/partialrows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestFields_Actions(t *testing.T) {
	partialrows.Compare(t, func(t *testing.T, w *partialrows.World, see func(any, error)) {
		ctx := t.Context()
		x := &Executor{Outbox: w.Store, Config: w.Store, Store: w.Store}
		moves := w.Subs[0]
		moves.Do = &trigger.CardAction{Move: "todo"}
		moves.Revision++
		require.NoError(t, w.Store.Subscriptions().Save(ctx, &moves))
		for _, row := range w.Rows {
			card, err := tracker.CardGet(ctx, w.Store, row.TenantID, row.CardID)
			require.NoError(t, err)
			see(x.superseded(ctx, &row, card))
			see(x.superseded(ctx, &row, nil))
			see(x.laterRunStarted(ctx, &row))
			err = x.pruneMarks(ctx, &row, card)
			see(card.ActionMarks, err)
			row.EventSeq = 0 // so that the tail has passed it
			see(x.mayBeMoved(ctx, &row, card))
		}
	})
}
