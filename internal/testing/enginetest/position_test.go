package enginetest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// fill makes cards, one below the other.
func (b *Bundle) fill(t *testing.T, n int) (ids []string) {
	t.Helper()
	for i := range n {
		ids = append(ids, fmt.Sprint("c", i))
		b.Create(t, ids[i], "open")
		require.NoError(t, b.place(t, ids[i], board.Place{}))
	}
	require.Equal(t, ids, b.inOrder(t))
	return ids
}

// Any sequence of places gives what a list would.
func TestPosition_AnyOrderCanBeMade(t *testing.T) {
	b := Embedded(t)
	r := rand.New(rand.NewPCG(1, 2))
	want := b.fill(t, 8)
	for range 60 {
		from := r.IntN(len(want))
		id := want[from]
		want = slices.Delete(want, from, from+1)
		to := r.IntN(len(want) + 1)
		var p board.Place
		switch way := r.IntN(2); {
		case to == 0 && way == 0:
			p.Top = true
		case to == len(want) && way == 0:
		case to > 0 && (way == 0 || to == len(want)):
			p.After = want[to-1]
		default:
			p.Before = want[to]
		}
		want = slices.Insert(want, to, id)
		require.NoError(t, b.place(t, id, p))
		require.Equal(t, want, b.inOrder(t), "%s to %+v", id, p)
	}
	// Where a card stands already nothing is to be changed.
	for _, p := range []board.Place{{After: want[2]}, {Before: want[4]}} {
		position, err := b.Board.Position(t.Context(), b.Card(t, want[3]), "open", p, b.Real.Now())
		require.NoError(t, err)
		require.Equal(t, b.Card(t, want[3]).Position, position)
	}
	b.Create(t, "done", "done")
	b.put(t, tracker.Card{ID: "other-board", BoardID: "b2", ColumnID: "open", Title: "t"})
	for _, id := range []string{want[3], "done", "other-board", "nobody"} {
		var field *tracker.FieldError
		require.ErrorAs(t, b.place(t, want[3], board.Place{After: id}), &field)
		require.Equal(t, "after", field.Field)
		require.ErrorAs(t, b.place(t, want[3], board.Place{Before: id}), &field)
		require.Equal(t, "before", field.Field)
	}
	require.Equal(t, want, b.inOrder(t))
}

func TestPosition_NewAndMovedGoToTheBottom(t *testing.T) {
	b := Embedded(t)
	for _, id := range []string{"c1", "c2", "c3"} {
		b.Create(t, id, "open")
		b.Pass(2 * time.Millisecond)
	}
	require.Equal(t, []string{"c1", "c2", "c3"}, b.inOrder(t))
	was := b.Card(t, "c1").Position
	b.Change(t, "c1", Retitle("another"))
	require.Equal(t, was, b.Card(t, "c1").Position, "no other change touches it")
	to := func(column string) tracker.Changer {
		return func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			card.ColumnID = column
			return card, &tracker.BoardEvent{Kind: tracker.KindMoved, Actor: Mona}, nil
		}
	}
	b.Change(t, "c1", to("done"))
	b.Pass(2 * time.Millisecond)
	b.Change(t, "c1", to("open"))
	require.Equal(t, []string{"c2", "c3", "c1"}, b.inOrder(t))
	chosen := func(card *tracker.Card, now time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		card.Position = "0V"
		return to("done")(card, now)
	}
	b.Change(t, "c3", chosen)
	require.Equal(t, "0V", b.Card(t, "c3").Position)
}

// Once there is no room between two cards, those below are moved on.
func TestPosition_RoomIsMade(t *testing.T) {
	b := Embedded(t)
	want := b.fill(t, 4)
	first := b.Card(t, "c0").Position
	require.Len(t, first, 9)
	// The others as close to it as can be, at one position: ids decide.
	tight := b.Card(t, "c3").Position
	for {
		next, ok := tracker.PositionsBetween(first, tight, 1)
		if !ok {
			break
		}
		tight = next[0]
	}
	require.Len(t, tight, tracker.PositionMaxBytes)
	for _, id := range []string{"c1", "c2", "c3"} {
		b.Change(t, id, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			card.Position = tight
			return card, nil, nil
		})
	}
	require.Equal(t, want, b.inOrder(t))
	events := len(b.Card(t, "c2").Pending)
	for i := range 20 {
		id := fmt.Sprintf("new%02d", i)
		b.Create(t, id, "open")
		require.NoError(t, b.place(t, id, board.Place{After: "c0"}))
		want = slices.Insert(want, 1, id)
		require.Equal(t, want, b.inOrder(t))
	}
	require.Less(t, len(b.Card(t, "c3").Position), 20)
	require.Len(t, b.Card(t, "c2").Pending, events, "moved on without an event")
	require.NoError(t, b.place(t, "c3", board.Place{Before: "c2"}))
	require.Equal(t, []string{"c1", "c3", "c2"}, b.inOrder(t)[21:])

	// More than a window that stand at one place: refused, and all stay.
	b.put(t, tracker.Card{ID: "a", BoardID: "b1", ColumnID: "open", Title: "t", Position: "1"})
	var ws []tracker.CardWrite
	for i := range 510 {
		ws = append(ws, tracker.CardWrite{Next: &tracker.Card{TenantID: Tenant, ID: fmt.Sprintf("d%03d", i), Incarnation: "i", Rev: 1, LastWrite: strconv.Itoa(i), BoardID: "b1", ColumnID: "open", Title: "t", Position: "1"}})
	}
	require.NoError(t, errors.Join(b.Real.CardsWrite(t.Context(), ws...)...))
	before := b.inOrder(t)
	var refused *trigger.RefusedError
	require.ErrorAs(t, b.place(t, "c0", board.Place{After: "a"}), &refused)
	require.Equal(t, before, b.inOrder(t))
	require.NoError(t, b.place(t, "c0", board.Place{Top: true}))
	require.Equal(t, "c0", b.inOrder(t)[0])
}

// Room is made also where the cards are so large that a page has only some of them.
func TestPosition_RoomAmongLargeCards(t *testing.T) {
	b := Embedded(t)
	labels := make([]string, tracker.LabelsMax)
	for i := range labels {
		labels[i] = fmt.Sprintf("%0*d", tracker.LabelMaxBytes, i)
	}
	var want []string
	for i := range 50 {
		want = append(want, fmt.Sprintf("c%02d", i))
		b.put(t, tracker.Card{ID: want[i], BoardID: "b1", ColumnID: "open", Title: "t", Position: "V", Labels: labels})
	}
	b.Create(t, "new", "open")
	require.NoError(t, b.place(t, "new", board.Place{After: "c00"}))
	require.Equal(t, slices.Insert(want, 1, "new"), b.inOrder(t))
}

// Cards that an older version made stand at the top, by id, and get positions
// once something is put among them.
func TestPosition_CardsWithoutOne(t *testing.T) {
	b := Embedded(t)
	for _, id := range []string{"o1", "o2", "o3"} {
		b.put(t, tracker.Card{ID: id, BoardID: "b1", ColumnID: "open", Title: "t"})
	}
	b.Create(t, "c1", "open")
	b.Create(t, "c2", "open")
	require.NoError(t, b.place(t, "c2", board.Place{}))
	require.Equal(t, []string{"o1", "o2", "o3", "c1", "c2"}, b.inOrder(t))
	require.NoError(t, b.place(t, "c2", board.Place{After: "o1"}))
	require.Equal(t, []string{"o1", "c2", "o2", "o3", "c1"}, b.inOrder(t))
	require.Empty(t, b.Card(t, "o1").Position)
	require.NoError(t, b.place(t, "c1", board.Place{Top: true}))
	require.Equal(t, []string{"c1", "o1", "c2", "o2", "o3"}, b.inOrder(t))
	require.NoError(t, b.place(t, "o1", board.Place{}))
	require.Equal(t, []string{"c1", "c2", "o2", "o3", "o1"}, b.inOrder(t))
}

// Cards that are put to one place at once all end in the column, and the order
// can be made again.
func TestPosition_AtOnce(t *testing.T) {
	b := Embedded(t)
	ids := b.fill(t, 6)
	errs := make(chan error, len(ids))
	for _, id := range ids[1:] {
		go func() { errs <- b.place(t, id, board.Place{After: ids[0]}) }()
	}
	for range ids[1:] {
		require.NoError(t, <-errs)
	}
	got := b.inOrder(t)
	require.ElementsMatch(t, ids, got)
	require.Equal(t, ids[0], got[0])
	for i := range ids[1:] {
		require.NoError(t, b.place(t, ids[i+1], board.Place{After: ids[i]}))
	}
	require.Equal(t, ids, b.inOrder(t))
}
