package enginetest

import (
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// A card is made over a tombstone, by a write that makes no event: the mark of
// the tombstone goes, or sweepers would come back to the card for ever.
func (b *Bundle) TestE3_CardMadeOverATombstoneLosesItsMark(t *testing.T) {
	ctx := t.Context()
	b.Create(t, "c1", "open")
	b.Relayed(t, "c1")
	_, err := b.Board.Delete(ctx, Tenant, "c1", Mona)
	require.NoError(t, err)
	b.CrashRelay(t, "c1", "CardPendingRemove:before")
	// A store may crash after it removed the events, and before it removed the card.
	card, err := tracker.CardGet(ctx, b.Real, Tenant, "c1")
	require.NoError(t, err)
	card.Deleted = false
	require.NoError(t, b.Real.CardPendingRemove(ctx, Tenant, []*tracker.Card{card}))
	b.Change(t, "c1", func(*tracker.Card, time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		return &tracker.Card{BoardID: "b1", ColumnID: "open", Title: "again"}, nil, nil
	})
	b.Pass(board.SweepAfterDefault + time.Second)
	swept, err := b.sweeper().Sweep(ctx)
	require.NoError(t, err)
	require.Equal(t, 1, swept)
	card, err = tracker.CardGet(ctx, b.Real, Tenant, "c1")
	require.NoError(t, err)
	require.Equal(t, "again", card.Title)
	require.True(t, card.PendingAt.IsZero())
}

func (b *Bundle) TestE3_PendingIsTakenOffByEID(t *testing.T) {
	ctx := t.Context()
	b.Create(t, "c1", "open")
	b.Change(t, "c1", Retitle("a"))
	b.Change(t, "c1", Retitle("b"))
	card, err := tracker.CardGet(ctx, b.Real, Tenant, "c1")
	require.NoError(t, err)
	p := card.Pending
	relayed := func(id string, events ...tracker.BoardEvent) []*tracker.Card {
		return []*tracker.Card{{ID: id, Pending: events}}
	}

	require.NoError(t, b.Real.CardPendingRemove(ctx, Tenant, relayed("c1", p[1], tracker.BoardEvent{EID: "board:unknown"})))
	card, err = tracker.CardGet(ctx, b.Real, Tenant, "c1")
	require.NoError(t, err)
	require.Equal(t, []tracker.BoardEvent{p[0], p[2]}, card.Pending)
	require.False(t, card.PendingAt.IsZero(), "the mark stays while an event is left")

	require.NoError(t, b.Real.CardPendingRemove(ctx, Tenant, relayed("c1", p[0], p[2])))
	card, err = tracker.CardGet(ctx, b.Real, Tenant, "c1")
	require.NoError(t, err)
	require.Empty(t, card.Pending)
	require.True(t, card.PendingAt.IsZero())
	require.NoError(t, b.Real.CardPendingRemove(ctx, Tenant, relayed("nobody", tracker.BoardEvent{EID: "x"})))

	// A change between a relay's read and its clean-up stays pending.
	b.Change(t, "c1", Retitle("c"))
	once := sync.Once{}
	b.SetHook(func(op string) {
		if op == "CardPendingRemove" {
			once.Do(func() { b.Change(t, "c1", Retitle("d")) })
		}
	})
	b.Relayed(t, "c1")
	card, err = tracker.CardGet(ctx, b.Real, Tenant, "c1")
	require.NoError(t, err)
	require.Len(t, card.Pending, 1)
	require.False(t, card.PendingAt.IsZero())
	require.Equal(t, "d", card.Pending[0].After.Title)
}

func (b *Bundle) TestE3_FullCardRefusesAChange(t *testing.T) {
	b.Create(t, "c1", "open")
	for i := range tracker.PendingMax - 1 {
		b.Change(t, "c1", Retitle(strconv.Itoa(i)))
	}
	b.SetCut(func(point string) error {
		if point == "SeqAllocate:before" {
			return ErrCut
		}
		return nil
	})
	_, err := b.Board.Change(t.Context(), Tenant, "c1", Retitle("one too many"))
	require.ErrorIs(t, err, tracker.ErrPendingFull)
	card, err := tracker.CardGet(t.Context(), b.Real, Tenant, "c1")
	require.NoError(t, err)
	require.Len(t, card.Pending, tracker.PendingMax)
	require.NotEqual(t, "one too many", card.Title)

	b.SetCut(nil)
	b.Change(t, "c1", Retitle("fits after a relay"))
}

// CrashRelay cuts the next relay of the card at the point, as a process that
// dies there.
func (b *Bundle) CrashRelay(t *testing.T, id, point string) {
	t.Helper()
	dead := false
	b.SetCut(func(p string) error {
		dead = dead || p == point
		if dead {
			return ErrCut
		}
		return nil
	})
	_, err := b.Relay.Card(t.Context(), Tenant, id)
	require.ErrorIs(t, err, ErrCut)
	b.SetCut(nil)
}

func (b *Bundle) sweeper() *board.Sweeper {
	return &board.Sweeper{Cards: b.Faults, Relay: b.Relay, Clock: b.Faults}
}

func (b *Bundle) TestE3_SweeperRelaysWhatACrashLeft(t *testing.T) {
	ctx := t.Context()
	s := b.sweeper()
	points := []string{
		"SeqAllocate:before", "SeqAllocate:after", "EventInsertMany:before", "EventInsertMany:after",
		"CardPendingRemove:before", "CardPendingRemove:after",
	}
	for _, point := range points {
		b.Create(t, point, "open")
		b.CrashRelay(t, point, point)
	}
	swept, err := s.Sweep(ctx)
	require.NoError(t, err)
	require.Zero(t, swept, "a fresh mark is somebody's work under way")
	b.Pass(board.SweepAfterDefault + time.Second)
	swept, err = s.Sweep(ctx)
	require.NoError(t, err)
	require.Equal(t, len(points)-1, swept, "all but the one whose clean-up was applied")
	for _, point := range points {
		card, err := tracker.CardGet(ctx, b.Real, Tenant, point)
		require.NoError(t, err)
		require.Empty(t, card.Pending)
		require.True(t, card.PendingAt.IsZero())
	}
	got := lines(b.Events(t))
	slices.Sort(got)
	want := make([]string, len(points))
	for i, p := range points {
		want[i] = "card.created " + p
	}
	slices.Sort(want)
	require.Equal(t, want, got, "each event once")
	b.Pass(time.Hour)
	swept, err = s.Sweep(ctx)
	require.NoError(t, err)
	require.Zero(t, swept)
}

func (b *Bundle) TestE3_SweepersDoNotPileOnOneCard(t *testing.T) {
	ctx := t.Context()
	b.Create(t, "c1", "open")
	now := b.Real.Now().Add(time.Minute)
	page, err := b.Real.CardsPending(ctx, now, 10)
	require.NoError(t, err)
	require.Len(t, page, 1)
	require.Equal(t, Tenant, page[0].TenantID)
	require.Equal(t, "c1", page[0].CardID)
	var won sync.Map
	var wg sync.WaitGroup
	for i := range 6 {
		wg.Go(func() {
			ok, err := b.Real.CardPendingTouch(ctx, page[0], now.Add(time.Duration(i)*time.Second))
			if err != nil {
				t.Error(err)
			}
			if ok {
				won.Store(i, true)
			}
		})
	}
	wg.Wait()
	n := 0
	won.Range(func(any, any) bool { n++; return true })
	require.Equal(t, 1, n, "one sweeper takes the card on")
	page, err = b.Real.CardsPending(ctx, now.Add(-time.Second), 10)
	require.NoError(t, err)
	require.Empty(t, page, "its mark has moved")
}

// Remove deletes a card.
func (b *Bundle) Remove(t *testing.T, id string) {
	t.Helper()
	_, err := b.Board.Delete(t.Context(), Tenant, id, Mona)
	require.NoError(t, err)
}

// MoveTo returns the change that moves a card to a column.
func MoveTo(column string) tracker.Changer {
	return func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil {
			return nil, nil, tracker.ErrNotFound
		}
		if card.ColumnID == column {
			return nil, nil, nil
		}
		from := card.ColumnID
		card.ColumnID = column
		return card, &tracker.BoardEvent{Kind: tracker.KindMoved, Actor: Mona, FromColumn: from, ToColumn: column}, nil
	}
}

func (b *Bundle) TestE3_ChangeBetweenARelaysReadAndItsCleanUp(t *testing.T) {
	b.Create(t, "c1", "open")
	once := sync.Once{}
	b.SetHook(func(op string) {
		if op == "CardPendingRemove" {
			once.Do(func() { b.Change(t, "c1", Retitle("meanwhile")) })
		}
	})
	b.Relayed(t, "c1")
	b.SetHook(nil)
	card, err := tracker.CardGet(t.Context(), b.Real, Tenant, "c1")
	require.NoError(t, err)
	require.Len(t, card.Pending, 1, "what came in between stays pending")
	require.False(t, card.PendingAt.IsZero(), "and marked")
	b.Relayed(t, "c1")
	require.Equal(t, []string{"card.created c1", "card.edited c1"}, lines(b.Events(t)))
}
