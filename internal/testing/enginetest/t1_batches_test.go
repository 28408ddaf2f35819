package enginetest

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestT2_TransientErrorAbortsTheBatch(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	b.Subscribe(t, "s1", "bug")
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	b.SetCut(FailOnce(t, "EffectMaterialize:before"))
	b.Tail.Serve(ctx, Tenant)
	head, err := b.Real.HeadGet(ctx, Tenant)
	require.NoError(t, err)
	require.Zero(t, head.Cursor)
	// The tenant backs off, and comes back.
	dirty, err := b.Real.HeadsDirty(ctx, b.Real.Now(), 10)
	require.NoError(t, err)
	require.Empty(t, dirty)
	dirty, err = b.Real.HeadsDirty(ctx, b.Real.Now().Add(time.Minute), 10)
	require.NoError(t, err)
	require.Len(t, dirty, 1)
	require.Equal(t, Tenant, dirty[0].TenantID)
}

func TestT2_EventWithoutSnapshot(t *testing.T) {
	b := Embedded(t)
	ctx := t.Context()
	b.Subscribe(t, "s1", "bug", func(s *trigger.Subscription) { s.On.Kinds = []tracker.Kind{tracker.KindEdited} })
	b.Create(t, "c1", "open", "bug")
	b.Relayed(t, "c1")
	insert := func(seq int64, card string) {
		_, err := b.Allocate(ctx, Tenant, 1)
		require.NoError(t, err)
		require.NoError(t, b.Real.EventInsertMany(ctx, Tenant, []trigger.Event{{
			TenantID: Tenant, Seq: seq, Source: trigger.SourceBoard,
			BoardEvent: tracker.BoardEvent{EID: fmt.Sprint("board:", seq), Kind: tracker.KindEdited, CardID: card, Actor: Mona},
		}}))
	}
	insert(2, "gone")
	insert(3, "c1")
	// Any error but "not found" is transient: the batch waits.
	b.SetCut(func(point string) error {
		if point == "CardsGet:before" {
			return ErrCut
		}
		return nil
	})
	d, err := b.Tail.Drain(ctx, Tenant)
	require.NoError(t, err, "what comes before it goes on")
	require.True(t, d.Moved)
	_, err = b.Tail.Drain(ctx, Tenant)
	require.ErrorIs(t, err, ErrCut)
	head, err := b.Real.HeadGet(ctx, Tenant)
	require.NoError(t, err)
	require.EqualValues(t, 1, head.Cursor)
	require.Empty(t, b.Rows(t))
	// When only the query of all cards fails, they are read singly.
	b.SetCut(FailOnce(t, "CardsGet:before"))
	b.Drain(t)
	rows := b.Rows(t)
	require.Len(t, rows, 1, "the event of a card that is gone is skipped, the other fires")
	require.EqualValues(t, 3, rows[0].EventSeq)
	require.Equal(t, []string{"bug"}, b.Row(t, rows[0].ID).Event.After.Labels)
}
