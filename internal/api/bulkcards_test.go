package api

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestBulkCards(t *testing.T) {
	t.Parallel()
	b := setup(t)
	e := b.role(t, trigger.RoleEditor, "acme", "ed")
	require.NoError(t, b.Mem.Boards().Save(t.Context(), &tracker.Board{TenantID: "acme", ID: "b2", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "todo", Name: "x"}}}}))
	for _, id := range []string{"a", "b", "c", "d"} {
		b.newCard(t, id)
	}
	b.newCard(t, "there", func(c *tracker.Card) { c.ColumnID = "done" })
	b.newCard(t, "elsewhere", func(c *tracker.Card) { c.BoardID = "b2" })
	move := func(body string) (out []string) {
		t.Helper()
		for _, r := range as[bulkChanged](t, 200, b.send(t, e, "POST", acme+"/bulk/cards/move", "", body)).Items {
			out = append(out, r.ID+" "+r.Result)
		}
		return out
	}
	require.Equal(t, []string{"c changed", "nobody not_found", "a changed", "there unchanged", "elsewhere refused"},
		move(`{"cards":["c","nobody","a","there","elsewhere"],"board":"issues","column":"done"}`))
	require.Equal(t, []string{"there", "c", "a"}, b.order(t, e, "done"))
	var bulks []string
	for _, e := range b.Events(t) {
		if e.Kind == tracker.KindMoved {
			bulks = append(bulks, e.Bulk)
		}
	}
	require.Len(t, bulks, 2)
	require.NotEmpty(t, bulks[0])
	require.Equal(t, bulks[0], bulks[1], "of one call")
	require.Equal(t, []string{"b changed", "there changed", "d changed"}, move(`{"cards":["b","there","d"],"board":"issues","column":"done","at":"top"}`))
	require.Equal(t, []string{"b", "there", "d", "c", "a"}, b.order(t, e, "done"))
	require.Equal(t, "todo", b.card2(t, "elsewhere").ColumnID)

	label := as[bulkChanged](t, 200, b.send(t, e, "POST", acme+"/bulk/cards/label", "", `{"cards":["a","b","nobody"],"add":["x","y"],"remove":["z"]}`))
	require.Equal(t, "changed", label.Items[0].Result)
	require.Equal(t, b.card2(t, "a").Rev, label.Items[0].Rev)
	require.Equal(t, "not_found", label.Items[2].Result)
	require.Equal(t, "unchanged", as[bulkChanged](t, 200, b.send(t, e, "POST", acme+"/bulk/cards/label", "", `{"cards":["a"],"add":["X"]}`)).Items[0].Result)
	require.Equal(t, []string{"x", "y"}, b.card2(t, "b").Labels)

	ids := make([]string, 501)
	for i := range ids {
		ids[i] = fmt.Sprintf("%q", fmt.Sprint("n", i))
	}
	all := strings.Join(ids, ",")
	for body, field := range map[string]string{
		`{"cards":[` + all + `],"board":"issues","column":"done"}`: "body.cards", `{"cards":["a","a"],"board":"issues","column":"done"}`: "body.cards",
		`{"cards":[],"board":"issues","column":"done"}`: "body.cards", `{"cards":["a"],"board":"board-9","column":"done"}`: "body.board",
		`{"cards":["a"],"board":"issues","column":"none"}`: "body.column", `{"cards":["a b"],"board":"issues","column":"done"}`: "body.cards[0]",
		`{"cards":["a"],"board":"issues","column":"done","at":"x"}`: "body.at",
	} {
		refusedField(t, b.send(t, e, "POST", acme+"/bulk/cards/move", "", body), field)
	}
	refusedField(t, b.send(t, e, "POST", acme+"/bulk/cards/label", "", `{"cards":["a"]}`), "body.add")
	last := strings.Join(ids[:500], ",")
	require.Len(t, as[bulkChanged](t, 200, b.send(t, e, "POST", acme+"/bulk/cards/move", "", `{"cards":[`+last+`],"board":"issues","column":"done"}`)).Items, 500)
}

// A moved card gets its place even if its old column had the same position for it.
func TestBulkMoveToItsOwnPosition(t *testing.T) {
	t.Parallel()
	for _, at := range []string{"top", "bottom"} {
		b := setup(t)
		e := b.role(t, trigger.RoleEditor, "acme", "ed")
		b.newCard(t, "there", func(c *tracker.Card) { c.ColumnID = "done" })
		n := b.card2(t, "there").Position
		near, ok := tracker.PositionsBetween("", n, 3)
		if at == "bottom" {
			near, ok = tracker.PositionsBetween(n, "", 3)
		}
		require.True(t, ok)
		for i, id := range []string{"x", "y", "z"} {
			b.newCard(t, id, func(c *tracker.Card) { c.Position = near[i] })
			require.Equal(t, near[i], b.card2(t, id).Position)
		}
		as[bulkChanged](t, 200, b.send(t, e, "POST", acme+"/bulk/cards/move", "", `{"cards":["x","y","z"],"board":"issues","column":"done","at":"`+at+`"}`))
		want := []string{"x", "y", "z", "there"}
		if at == "bottom" {
			want = []string{"there", "x", "y", "z"}
		}
		require.Equal(t, want, b.order(t, e, "done"), at)
	}
}

// Many cards are changed some at a time, because their texts can be long. Their events are those of one
// change, and if some can't be read, the answer tells what has become of the others.
func TestBulkChangeInParts(t *testing.T) {
	t.Parallel()
	b := setup(t)
	e := b.role(t, trigger.RoleEditor, "acme", "ed")
	ids := make([]string, cardsAtOnce+1)
	for i := range ids {
		ids[i] = fmt.Sprintf("c%02d", i)
		b.newCard(t, ids[i])
	}
	label := func(name string) []cardResult {
		body := fmt.Sprintf(`{"cards":["%s"],"add":[%q]}`, strings.Join(ids, `","`), name)
		return as[bulkChanged](t, 200, b.send(t, e, "POST", acme+"/bulk/cards/label", "", body)).Items
	}
	writes := 0
	b.Store.On("CardsWrite", func(context.Context) error { writes++; return nil })
	require.Len(t, label("one"), len(ids))
	require.Equal(t, 2, writes)
	bulks := make(map[string]int)
	for _, e := range b.Events(t) {
		if e.Kind == tracker.KindLabeled {
			bulks[e.Bulk]++
		}
	}
	require.Len(t, bulks, 1)

	writes = 0
	b.Store.On("CardsGet", func(context.Context) error {
		if writes > 0 {
			return errors.New("no answer")
		}
		return nil
	})
	items := label("two")
	require.Len(t, items, len(ids))
	require.Equal(t, "changed", items[cardsAtOnce-1].Result)
	require.Equal(t, "unknown", items[cardsAtOnce].Result)
}
