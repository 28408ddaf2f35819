package enginetest

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// put makes a card at a position, where the board would choose one.
func (b *Bundle) put(t *testing.T, card tracker.Card) {
	t.Helper()
	if card.TenantID == "" {
		card.TenantID = Tenant
	}
	at := b.Real.Now()
	card.Incarnation, card.Rev, card.LastWrite, card.CreatedAt, card.UpdatedAt = "i1", 1, "w1", at, at
	require.NoError(t, b.Real.CardsWrite(t.Context(), tracker.CardWrite{Next: &card})[0])
}

// pages reads all pages, doing something between them.
func (b *Bundle) pages(t *testing.T, p tracker.CardListParams, between func(page int)) (ids []string) {
	t.Helper()
	for n := 0; ; n++ {
		page, err := b.Real.CardList(t.Context(), p)
		require.NoError(t, err)
		require.LessOrEqual(t, len(page.Cards), p.Limit)
		for _, c := range page.Cards {
			ids = append(ids, c.ID)
		}
		if page.Next == nil {
			return ids
		}
		require.Less(t, n, 200)
		p.After = page.Next
		if between != nil {
			between(n)
		}
	}
}

// place puts a card of the column open at a place in it.
func (b *Bundle) place(t *testing.T, id string, p board.Place) error {
	t.Helper()
	_, err := b.Board.Change(t.Context(), Tenant, id, func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		position, err := b.Board.Position(t.Context(), card, "open", p, now)
		if err != nil || position == card.Position {
			return nil, nil, err
		}
		card.Position = position
		return card, &tracker.BoardEvent{Kind: tracker.KindReordered, Actor: Mona}, nil
	})
	return err
}

// inOrder returns the cards of the column open.
func (b *Bundle) inOrder(t *testing.T) []string {
	t.Helper()
	return b.pages(t, tracker.CardListParams{TenantID: Tenant, BoardID: "b1", ColumnID: "open", Limit: 100}, nil)
}

// A process that dies while it makes room leaves every other card in its order,
// whichever of its writes was the last.
func (b *Bundle) TestPosition_CrashWhileRoomIsMade(t *testing.T) {
	for die := range 5 {
		ids := []string{}
		for i := range 4 {
			id := fmt.Sprintf("r%d-%d", die, i)
			ids = append(ids, id)
			b.put(t, tracker.Card{ID: id, BoardID: "b1", ColumnID: "open", Title: "t", Position: "7" + string(rune('a'+die))})
		}
		b.put(t, tracker.Card{ID: fmt.Sprintf("r%d-4", die), BoardID: "b1", ColumnID: "open", Title: "t", Position: "7" + string(rune('a'+die)) + "1"})
		id := fmt.Sprintf("x%d", die)
		b.Create(t, id, "open")
		before := slices.DeleteFunc(b.inOrder(t), func(s string) bool { return s == id })
		writes := 0
		b.SetCut(func(point string) error {
			if point != "CardsWrite:before" {
				return nil
			}
			if writes++; writes > die {
				b.Dead = true
				return ErrCut
			}
			return nil
		})
		_ = b.place(t, id, board.Place{After: ids[0]})
		b.revive()
		after := slices.DeleteFunc(b.inOrder(t), func(s string) bool { return s == id })
		require.Equal(t, before, after, "died at write %d", die)
		require.NoError(t, b.place(t, id, board.Place{After: ids[0]}))
		column := b.inOrder(t)
		require.Equal(t, id, column[slices.Index(column, ids[0])+1])
	}
}

// revive is a process after the one that died.
func (b *Bundle) revive() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.cut, b.Dead = nil, false
}
