package api

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

const acme = "/v1/tenants/acme"

// as checks the status of a response and returns its body.
func as[T any](t *testing.T, status int, a answer) (v T) {
	t.Helper()
	require.Equal(t, status, a.Status, a.Body)
	require.NoError(t, json.Unmarshal([]byte(a.Body), &v))
	return v
}

// refusedField checks that a response has an error for the field.
func refusedField(t *testing.T, a answer, field string) {
	t.Helper()
	require.Equal(t, 422, a.Status, a.Body)
	p := a.problem(t)
	require.Len(t, p.Errors, 1, a.Body)
	require.Equal(t, field, p.Errors[0].Field)
}

func columnsOf(ids ...string) string {
	var out []string
	for _, id := range ids {
		out = append(out, fmt.Sprintf(`{"id":%q,"name":%q}`, id, strings.ToUpper(id)))
	}
	return "[" + strings.Join(out, ",") + "]"
}

func boardJSON(name string, columns ...string) string {
	return fmt.Sprintf(`{"name":%q,"columns":%s}`, name, columnsOf(columns...))
}

func TestBoards(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	a := b.send(t, editor, "POST", acme+"/boards", "", boardJSON("plan", "todo", "doing", "done"))
	board := as[Board](t, 201, a)
	require.Regexp(t, `^"1~[a-z2-7]{6}"$`, a.Header.Get("ETag"))
	path := a.Header.Get("Location")
	require.Equal(t, acme+"/boards/"+board.Name, path)
	a = b.get(t, editor, path)
	require.Regexp(t, `^"1~[a-z2-7]{6}"$`, a.Header.Get("ETag"))
	require.Equal(t, board, as[Board](t, 200, a))
	require.Equal(t, "TODO", board.Columns[0].Name)

	list := as[Page[Board]](t, 200, b.get(t, editor, acme+"/boards?limit=1"))
	require.Equal(t, "issues", list.Items[0].Name)
	list = as[Page[Board]](t, 200, b.get(t, editor, acme+"/boards?limit=1&after="+list.Next))
	require.Equal(t, []Board{board}, list.Items, "by name")
	require.Empty(t, list.Next)

	require.Equal(t, 409, b.send(t, editor, "POST", acme+"/boards", "", boardJSON("plan", "todo")).Status, "the name")
	for body, field := range map[string]string{
		boardJSON("Plan", "todo"): "body.name", boardJSON("p"): "body.columns", boardJSON("p", "a", "a"): "body.columns[1].id",
		boardJSON("p", "A b"): "body.columns[0].id", `{"name":"p","columns":[{"id":"a","name":" x"}]}`: "body.columns[0].name",
		`{"name":"p","columns":null}`: "body.columns",
	} {
		refusedField(t, b.send(t, editor, "POST", acme+"/boards", "", body), field)
		if body != boardJSON("p") {
			refusedField(t, b.send(t, editor, "PUT", path, "*", strings.Replace(body, `"name":"p"`, `"name":"plan"`, 1)), field)
		}
	}
	// A replacement needs If-Match.
	require.Equal(t, 428, b.send(t, editor, "PUT", path, "", boardJSON("plan", "todo")).Status)
	require.Equal(t, 412, b.send(t, editor, "PUT", path, `"7"`, boardJSON("plan", "todo")).Status)
	a = b.send(t, editor, "PUT", path, `"1"`, boardJSON("plan", "done", "todo", "new"))
	require.Equal(t, []tracker.Column{{ID: "done", Name: "DONE"}, {ID: "todo", Name: "TODO"}, {ID: "new", Name: "NEW"}}, as[Board](t, 200, a).Columns)
	second := a.Header.Get("ETag")
	require.Regexp(t, `^"2~`, second)
	refusedField(t, b.send(t, editor, "PUT", path, "*", boardJSON("another", "done")), "body.name")
	// The board was edited in between.
	b.Store.On("BoardSave", func(context.Context) error {
		b.Store.Heal()
		saved, err := b.Mem.Boards().Get(t.Context(), "acme", board.Name)
		require.NoError(t, err)
		saved.Revision++
		return b.Mem.Boards().Save(t.Context(), saved)
	})
	require.Equal(t, 412, b.send(t, editor, "PUT", path, `"2"`, boardJSON("plan", "done")).Status)
	b.Store.On("BoardSave", func(context.Context) error {
		b.Store.Heal()
		saved, err := b.Mem.Boards().Get(t.Context(), "acme", board.Name)
		require.NoError(t, err)
		saved.Revision++
		return b.Mem.Boards().Save(t.Context(), saved)
	})
	require.Regexp(t, `^"5~`, b.send(t, editor, "PUT", path, "*", boardJSON("plan", "done")).Header.Get("ETag"), "again, on top of it")

	require.Equal(t, 412, b.send(t, editor, "DELETE", path, `"2"`, "").Status)
	require.Empty(t, as[Deleted](t, 200, b.send(t, editor, "DELETE", path, `"5"`, "")).Dangling)
	require.Equal(t, 404, b.get(t, editor, path).Status)
	for _, c := range [][2]string{{"GET", ""}, {"PUT", boardJSON("p", "a")}, {"DELETE", ""}} {
		a := b.send(t, editor, c[0], path, "*", c[1])
		require.Equal(t, 404, a.Status)
		other := b.send(t, b.role(t, trigger.RoleEditor, "other", "o"), c[0], "/v1/tenants/other/boards/"+board.Name, "*", c[1])
		require.Equal(t, a.Body, other.Body)
	}
	for i := range tracker.BoardsMax - 1 {
		require.NoError(t, b.Mem.Boards().Save(t.Context(), &tracker.Board{TenantID: "acme", ID: fmt.Sprint("x", i), Revision: 1}))
	}
	a = b.send(t, editor, "POST", acme+"/boards", "", boardJSON("plan", "todo"))
	require.Equal(t, 409, a.Status)
	require.Contains(t, a.Body, "100 boards")
}

// A column with cards or a hook can't be removed. Other references are reported as
// dangling.
func TestColumnsThatAreUsedStay(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	require.NoError(t, b.Mem.Boards().Save(t.Context(), &tracker.Board{TenantID: "acme", ID: "b2", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "todo", Name: "To do"}, {ID: "next", Name: "Next"}}}}))
	require.NoError(t, b.Mem.Subscriptions().Save(t.Context(), &trigger.Subscription{TenantID: "acme", ID: "s1", Revision: 1, SubscriptionSpec: trigger.SubscriptionSpec{BotID: servertest.BotID, On: trigger.EventFilter{BoardID: "b2", To: "next"}}}))
	require.NoError(t, b.Mem.Projections().Save(t.Context(), &trigger.Projection{TenantID: "acme", ID: "p1", Revision: 1, ProjectionSpec: trigger.ProjectionSpec{FromBoardID: "b2", ToBoardID: "issues", Columns: map[string]string{"next": "todo"}}}))
	path := acme + "/boards/b2"

	a := b.send(t, editor, "PUT", acme+"/boards/issues", "*", boardJSON("issues", "todo"))
	require.Equal(t, 409, a.Status, "a hook's")
	require.Contains(t, a.problem(t).Detail, "connection hook-")
	require.Equal(t, 409, b.send(t, editor, "DELETE", acme+"/boards/issues", "", "").Status)

	for i := range 3 {
		b.newCard(t, fmt.Sprint("c", i), func(c *tracker.Card) { c.BoardID, c.ColumnID = "b2", "next" })
	}
	a = b.send(t, editor, "PUT", path, "*", boardJSON("b2", "todo"))
	require.Equal(t, 409, a.Status)
	require.Contains(t, a.problem(t).Detail, "it has 3 cards")
	a = b.send(t, editor, "DELETE", path, "", "")
	require.Equal(t, 409, a.Status)
	require.Contains(t, a.problem(t).Detail, "3 cards")
	got, err := b.Mem.Boards().Get(t.Context(), "acme", "b2")
	require.NoError(t, err)
	require.EqualValues(t, 1, got.Revision, "nothing was written")
	for i := range 3 {
		_, err := b.engine.Board.Delete(t.Context(), "acme", fmt.Sprint("c", i), tracker.Actor{})
		require.NoError(t, err)
	}
	require.Equal(t, []Dangling{{"subscription", "s1", "on.to"}, {"projection", "p1", "columns.next"}},
		as[Board](t, 200, b.send(t, editor, "PUT", path, "*", boardJSON("b2", "todo"))).Dangling)
	require.Equal(t, []Dangling{{"subscription", "s1", "on.board"}, {"projection", "p1", "from"}},
		as[Deleted](t, 200, b.send(t, editor, "DELETE", path, "", "")).Dangling)
}

// If a card is added while its column or board is deleted, these are restored, and the call
// is refused, even if an answer of the database was lost.
func TestCardComesInWhileItsColumnGoes(t *testing.T) {
	t.Parallel()
	for name, way := range map[string]func(t *testing.T, b *bundle, come func()){
		"before the save": func(_ *testing.T, b *bundle, come func()) { b.once("BoardSave", func() error { come(); return nil }) },
		"before a save whose answer fails": func(_ *testing.T, b *bundle, come func()) {
			b.once("BoardSave", func() error { come(); return nil })
			b.Store.LoseOnce("BoardSave")
		},
		"before the second count, and the store then fails": func(_ *testing.T, b *bundle, come func()) {
			n := 0
			b.Store.On("CardCount", func(context.Context) error {
				if n++; n == 2 {
					come()
					return servertest.ErrFault
				}
				return nil
			})
		},
	} {
		for method, body := range map[string]string{"PUT": boardJSON("b2", "todo"), "DELETE": ""} {
			t.Run(name+", "+method, func(t *testing.T) {
				t.Parallel()
				b := setup(t)
				editor := b.role(t, trigger.RoleEditor, "acme", "e")
				columns := []tracker.Column{{ID: "next", Name: "Next"}, {ID: "todo", Name: "TODO"}}
				require.NoError(t, b.Mem.Boards().Save(t.Context(), &tracker.Board{TenantID: "acme", ID: "b2", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: columns}}))
				came := 0
				way(t, b, func() {
					came++
					b.newCard(t, "late", func(c *tracker.Card) { c.BoardID, c.ColumnID = "b2", "next" })
				})
				a := b.send(t, editor, method, acme+"/boards/b2", "*", body)
				b.Store.Heal()
				require.Positive(t, came)
				if strings.HasPrefix(name, "before the second") {
					require.Equal(t, 503, a.Status, a.Body)
				} else {
					require.Equal(t, 409, a.Status, a.Body)
					require.Contains(t, a.problem(t).Detail, "1 card")
				}
				got, err := b.Mem.Boards().Get(t.Context(), "acme", "b2")
				require.NoError(t, err)
				require.Equal(t, columns, got.Columns)
				require.Greater(t, got.Revision, int64(1), "no revision comes twice")
				card := as[CardDetail](t, 200, b.get(t, editor, acme+"/cards/late"))
				require.False(t, card.ColumnGone)
			})
		}
	}
}

// once runs a function before the first call of the store's op.
func (b *bundle) once(op string, do func() error) {
	done := false
	b.Store.On(op, func(context.Context) error {
		if done {
			return nil
		}
		done = true
		return do()
	})
}

// If a card's column was deleted anyway, the card says so and can be moved.
func TestColumnGoneIsShown(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	b.newCard(t, "c1", func(c *tracker.Card) { c.ColumnID = "gone" })
	b.newCard(t, "c2", func(c *tracker.Card) { c.BoardID = "gone" })
	b.newCard(t, "c3")
	for id, gone := range map[string]bool{"c1": true, "c2": true, "c3": false} {
		require.Equal(t, gone, as[CardDetail](t, 200, b.get(t, editor, acme+"/cards/"+id)).ColumnGone, id)
	}
	for _, c := range as[Page[ListedCard]](t, 200, b.get(t, editor, acme+"/cards")).Items {
		require.Equal(t, c.ID != "c3", c.ColumnGone, c.ID)
	}
	require.Equal(t, 200, b.send(t, editor, "POST", acme+"/cards/c1/move", "", `{"column":"todo"}`).Status)
	require.False(t, as[CardDetail](t, 200, b.get(t, editor, acme+"/cards/c1")).ColumnGone)
	refusedField(t, b.send(t, editor, "POST", acme+"/cards/c2/move", "", `{"column":"todo"}`), "body.board")
}

// A create that is repeated with the same Idempotency-Key creates one object.
func TestCreatesAgain(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.newCard(t, "c1")
	api := b.api
	ctx := context.WithValue(t.Context(), tokenKey{}, &trigger.Token{Name: "e", Role: trigger.RoleEditor, TenantID: "acme"})
	var trail []change
	ctx = context.WithValue(ctx, changesKey{}, &trail)
	keyed := func(id string, again bool) context.Context {
		return context.WithValue(ctx, createKeyKey{}, createKey{id: id, again: again, used: new(atomic.Bool)})
	}
	card := &CardInput{TenantInput{"acme"}, "c1"}
	for name, create := range map[string]func(ctx context.Context) (location string, err error){
		"board": func(ctx context.Context) (string, error) {
			out, err := boardResource(api).post(ctx, &newResource[Board]{TenantInput{"acme"}, Board{
				Named: config.Named{Name: "plan"}, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "todo", Name: "To do"}}},
			}})
			if err != nil {
				return "", err
			}
			require.Equal(t, 201, out.Status)
			return out.Location + out.ETag + out.Body.Name, nil
		},
		"card": func(ctx context.Context) (string, error) {
			out, err := api.cardCreate(ctx, "acme", &CardBody{Board: "issues", Column: "todo", Title: "T"})
			if err != nil {
				return "", err
			}
			require.Equal(t, 201, out.Status)
			return out.Location + out.ETag + out.Body.ID, nil
		},
		"comment": func(ctx context.Context) (string, error) {
			out, err := api.commentCreate(ctx, card, &MatchInput{}, "text")
			if err != nil {
				return "", err
			}
			require.Equal(t, 201, out.Status)
			return out.Location + out.Body.ID, nil
		},
	} {
		trail = nil
		first, err := create(keyed(name+"-key", false))
		require.NoError(t, err)
		second, err := create(keyed(name+"-key", true))
		require.NoError(t, err)
		require.Equal(t, first, second)
		require.Len(t, trail, 1, "one change")
		// An earlier call with the key created nothing.
		third, err := create(keyed("x"+name+"-key", true))
		if name != "board" { // the name is taken
			require.NoError(t, err)
			require.NotEqual(t, first, third)
		}
	}
	comments, err := b.Mem.CardComments(t.Context(), "acme", "c1")
	require.NoError(t, err)
	require.Len(t, comments, 2)
}
