package enginetest

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func (b *Bundle) TestBulkChange(t *testing.T) {
	ctx := t.Context()
	var ids []string
	for i := range 60 {
		ids = append(ids, fmt.Sprintf("c%02d", i))
	}
	made, err := b.Board.ChangeMany(ctx, Tenant, ids, func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return &tracker.Card{Title: "t", BoardID: "b1", ColumnID: "open"}, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: Mona}, nil
	})
	require.NoError(t, err)
	for _, c := range made {
		require.NoError(t, c.Err)
		require.True(t, c.Written)
	}
	moved, err := b.Board.ChangeMany(ctx, Tenant, append([]string{"nobody"}, ids...), MoveTo("done"))
	require.NoError(t, err)
	require.ErrorIs(t, moved[0].Err, tracker.ErrNotFound)
	events := b.Events(t)
	require.Len(t, events, 120)
	for i, e := range events[60:] {
		require.Equal(t, ids[i], e.CardID, "in the order of the cards")
		require.Equal(t, tracker.KindMoved, e.Kind)
		require.Equal(t, "open", e.Before.ColumnID)
		require.Equal(t, moved[i+1].Event.EID, e.EID)
	}
	RequireContiguous(t, b)
	again, err := b.Board.ChangeMany(ctx, Tenant, ids, MoveTo("done"))
	require.NoError(t, err)
	for _, c := range again {
		require.False(t, c.Written)
	}
	_, err = b.Board.ChangeMany(ctx, Tenant, []string{"c01", "c01"}, MoveTo("open"))
	require.Error(t, err)
	_, err = b.Board.ChangeMany(ctx, Tenant, make([]string, board.ChangeManyMax+1), MoveTo("open"))
	require.Error(t, err)
}

func (b *Bundle) TestBulkChange_LostAnswersAndConflicts(t *testing.T) {
	ctx := t.Context()
	ids := []string{"a", "b", "c"}
	for _, id := range ids {
		b.Create(t, id, "open")
	}
	for n, point := range []string{"CardsWrite:before", "CardsWrite:after"} {
		to := fmt.Sprint("col", n)
		b.SetCut(FailOnce(t, point))
		out, err := b.Board.ChangeMany(ctx, Tenant, ids, MoveTo(to))
		b.SetCut(nil)
		require.NoError(t, err)
		for _, c := range out {
			require.NoError(t, c.Err, point)
		}
		moves := 0
		for _, e := range b.Events(t) {
			if e.ToColumn == to {
				moves++
			}
		}
		require.Equal(t, 3, moves, "%s: each card moved once", point)
	}
	// Others change one of the cards in between: it is read again.
	once := sync.Once{}
	b.SetHook(func(op string) {
		if op == "CardsWrite" {
			once.Do(func() {
				plain := &engine.Board{Cards: b.Real, Log: b.Real, Clock: b.Real, Relay: b.Relay}
				_, err := plain.Change(context.WithoutCancel(ctx), Tenant, "b", Retitle("meanwhile"))
				require.NoError(t, err)
			})
		}
	})
	out, err := b.Board.ChangeMany(ctx, Tenant, ids, MoveTo("last"))
	b.SetHook(nil)
	require.NoError(t, err)
	require.NoError(t, out[1].Err)
	card, err := tracker.CardGet(ctx, b.Real, Tenant, "b")
	require.NoError(t, err)
	require.Equal(t, "meanwhile", card.Title)
	require.Equal(t, "last", card.ColumnID)
	RequireContiguous(t, b)
}
