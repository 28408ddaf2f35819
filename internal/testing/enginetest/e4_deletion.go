package enginetest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (b *Bundle) TestE4_TombstoneStaysUntilRelayed(t *testing.T) {
	ctx := t.Context()
	b.Create(t, "c1", "open", "bug")
	b.Remove(t, "c1")
	_, err := b.Board.CardGet(ctx, Tenant, "c1")
	require.ErrorIs(t, err, tracker.ErrNotFound)
	_, err = b.Board.Delete(ctx, Tenant, "c1", Mona)
	require.ErrorIs(t, err, tracker.ErrNotFound)
	card, err := tracker.CardGet(ctx, b.Real, Tenant, "c1")
	require.NoError(t, err)
	require.True(t, card.Deleted)
	require.Len(t, card.Pending, 2)
	require.NoError(t, b.Real.CardPendingRemove(ctx, Tenant, []*tracker.Card{{ID: "c1", Deleted: true}}))
	card, err = tracker.CardGet(ctx, b.Real, Tenant, "c1")
	require.NoError(t, err, "its events are not in the log yet")
	require.Len(t, card.Pending, 2)

	b.Relayed(t, "c1")
	require.Equal(t, []string{"card.created c1", "card.deleted c1"}, lines(b.Events(t)))
	require.Equal(t, []string{"bug"}, b.Events(t)[1].After.Labels)
	_, err = tracker.CardGet(ctx, b.Real, Tenant, "c1")
	require.ErrorIs(t, err, tracker.ErrNotFound, "buried by the relay")
}

func (b *Bundle) TestE4_CrashAtEveryStepOfADeletion(t *testing.T) {
	ctx := t.Context()
	s := b.sweeper()
	for n := 0; ; n++ {
		id := fmt.Sprint("c", n)
		b.Create(t, id, "open")
		b.Relayed(t, id)
		seen := 0
		b.SetCut(DieAt(t, n, &seen))
		_, err := b.Board.Delete(ctx, Tenant, id, Mona)
		if err == nil {
			_, err = b.Relay.Card(ctx, Tenant, id)
		}
		b.SetCut(nil)
		if err != nil {
			require.ErrorIs(t, err, ErrCut)
		}
		b.closeHoles(t)
		b.Pass(time.Minute)
		_, err = s.Sweep(ctx)
		require.NoError(t, err)
		kinds := lines(slices.DeleteFunc(b.Events(t), func(e trigger.Event) bool { return e.CardID != id }))
		card, err := tracker.CardGet(ctx, b.Real, Tenant, id)
		if err == nil {
			require.False(t, card.Deleted, "cut %d: a tombstone does not stay", n)
			require.Equal(t, []string{"card.created " + id}, kinds)
		} else {
			require.ErrorIs(t, err, tracker.ErrNotFound)
			require.Equal(t, []string{"card.created " + id, "card.deleted " + id}, kinds, "cut %d", n)
		}
		if seen <= n {
			require.Greater(t, n, 6)
			return
		}
	}
}

func (b *Bundle) TestE4_CardMadeAgainIsAnother(t *testing.T) {
	ctx := t.Context()
	first := b.Create(t, "c1", "open", "bug").Card
	b.Remove(t, "c1")
	// Made again before the tombstone is buried: its events go on in order.
	second := b.Create(t, "c1", "open").Card
	require.NotEqual(t, first.Incarnation, second.Incarnation)
	require.EqualValues(t, 1, second.Rev)
	stale := first.Clone()
	stale.Rev, stale.Title = 2, "stale"
	err := b.Real.CardsWrite(ctx, tracker.CardWrite{PrevIncarnation: first.Incarnation, PrevRev: 1, Next: stale})[0]
	require.ErrorIs(t, err, tracker.ErrConflict, "a write meant for the first card")
	b.Relayed(t, "c1")
	events := b.Events(t)
	require.Equal(t, []string{"card.created c1", "card.deleted c1", "card.created c1"}, lines(events))
	require.Nil(t, events[2].Before)
	late := first.Clone()
	late.Deleted = true
	require.NoError(t, b.Real.CardPendingRemove(ctx, Tenant, []*tracker.Card{late}), "by a relay that read the first one")
	card, err := b.Board.CardGet(ctx, Tenant, "c1")
	require.NoError(t, err)
	require.Equal(t, second.Incarnation, card.Incarnation)

	// A row that has used its label ends with its card, which nothing keeps.
	b.Bot(t, "bot1")
	b.Subscribe(t, "s1", "ship-it", OneShot("ship-it"), func(s *trigger.Subscription) { s.ActiveFromSeq = 3 })
	id := b.Fired(t, "c2").ID
	seen := 0
	b.SetCut(func(p string) error {
		if p == "EffectUpdate consume_marked:before" {
			seen = 1
		}
		if seen > 0 {
			return ErrCut
		}
		return nil
	})
	_, err = b.Attempt(t, id)
	require.ErrorIs(t, err, ErrCut)
	b.SetCut(nil)
	b.Remove(t, "c2")
	b.Relayed(t, "c2")
	_, err = tracker.CardGet(ctx, b.Real, Tenant, "c2")
	require.ErrorIs(t, err, tracker.ErrNotFound)
	_, err = b.Attempt(t, id)
	require.NoError(t, err)
	require.Equal(t, trigger.OutcomeCardGone, b.Row(t, id).Outcome)
}
