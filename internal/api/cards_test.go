package api

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// lastEvent returns acme's newest event.
func (b *bundle) lastEvent(t *testing.T) trigger.Event {
	t.Helper()
	events := b.Events(t)
	require.NotEmpty(t, events)
	return events[len(events)-1]
}

// order returns the ids of a column's cards, from the API.
func (b *bundle) order(t *testing.T, token, column string) (ids []string) {
	t.Helper()
	for _, c := range as[Page[ListedCard]](t, 200, b.get(t, token, acme+"/cards?board=issues&column="+column+"&limit=100")).Items {
		ids = append(ids, c.ID)
	}
	return ids
}

func TestCardsLife(t *testing.T) {
	t.Parallel()
	b := setup(t)
	e := b.role(t, trigger.RoleEditor, "acme", "ed")
	a := b.send(t, e, "POST", acme+"/cards", "", `{"board":"issues","column":"todo","title":"Fix","body":"two\nlines","labels":["Bug"," bug ","x"],"assignees":["mona"]}`)
	card := as[Card](t, 201, a)
	path := a.Header.Get("Location")
	require.Equal(t, acme+"/cards/"+card.ID, path)
	require.Equal(t, `"1"`, a.Header.Get("ETag"))
	require.Equal(t, []string{"Bug", "x"}, card.Labels)
	require.NotEmpty(t, card.Position)
	event := b.lastEvent(t)
	require.Equal(t, tracker.KindCreated, event.Kind)
	require.Equal(t, tracker.Actor{Kind: tracker.ActorHuman, ID: "token:ed", Name: "ed"}, event.Actor)
	require.Equal(t, "todo", event.ToColumn)
	got := b.get(t, e, path)
	require.Equal(t, card, as[CardDetail](t, 200, got).Card)
	require.Equal(t, `"1"`, got.Header.Get("ETag"))
	require.Contains(t, got.Body, `"effects":[]`)

	for _, c := range []struct {
		method, path, body string
		kind               tracker.Kind
		check              func(c *Card, e *trigger.Event)
	}{
		{"PATCH", "", `{"title":"Fix it"}`, tracker.KindEdited, func(c *Card, _ *trigger.Event) {
			require.Equal(t, []string{"Fix it", "two\nlines"}, []string{c.Title, c.Body})
		}},
		{"PATCH", "", `{"body":""}`, tracker.KindEdited, func(c *Card, _ *trigger.Event) { require.Empty(t, c.Body) }},
		{"POST", "/labels", `{"add":["BUG","new","newer"],"remove":["X","none"]}`, tracker.KindLabeled, func(c *Card, e *trigger.Event) {
			require.Equal(t, []string{"Bug", "new", "newer"}, c.Labels)
			require.Equal(t, [][]string{{"new", "newer"}, {"x"}}, [][]string{e.Added, e.Removed}, "one change, one event")
		}},
		{"POST", "/labels", `{"remove":["bug"]}`, tracker.KindUnlabeled, func(_ *Card, e *trigger.Event) { require.Equal(t, []string{"Bug"}, e.Removed) }},
		{"POST", "/assignees", `{"add":["hubot"],"remove":["MONA"]}`, tracker.KindAssigned, func(c *Card, e *trigger.Event) {
			require.Equal(t, []string{"hubot"}, c.Assignees)
			require.Equal(t, [][]string{{"hubot"}, {"mona"}}, [][]string{e.Added, e.Removed})
		}},
		{"POST", "/assignees", `{"remove":["hubot"]}`, tracker.KindUnassigned, func(c *Card, _ *trigger.Event) { require.Empty(t, c.Assignees) }},
		{"POST", "/move", `{"column":"done"}`, tracker.KindMoved, func(c *Card, e *trigger.Event) {
			require.Equal(t, "done", c.Column)
			require.Equal(t, []string{"todo", "done"}, []string{e.FromColumn, e.ToColumn})
		}},
	} {
		a := b.send(t, e, c.method, path+c.path, "", c.body)
		is := as[Card](t, 200, a)
		event := b.lastEvent(t)
		require.Equal(t, c.kind, event.Kind, c.body)
		require.Equal(t, is.Rev, event.CardRev)
		require.Equal(t, etag(is.Rev), a.Header.Get("ETag"))
		c.check(&is, &event)
		// The same change again has no effect and no event.
		again := as[Card](t, 200, b.send(t, e, c.method, path+c.path, "", c.body))
		require.Equal(t, is, again, c.body)
		require.Equal(t, event.Seq, b.lastEvent(t).Seq, c.body)
	}
	require.Equal(t, 204, b.send(t, e, "DELETE", path, "", "").Status)
	require.Equal(t, tracker.KindDeleted, b.lastEvent(t).Kind)
	require.Equal(t, 404, b.send(t, e, "DELETE", path, "", "").Status)
	require.Equal(t, 404, b.get(t, e, path).Status)
	require.Equal(t, 404, b.get(t, e, path+"/comments").Status)
	require.Len(t, as[Page[trigger.Event]](t, 200, b.get(t, e, path+"/events")).Items, 9, "its events are kept")
}

func TestCardsAreRefusedByField(t *testing.T) {
	t.Parallel()
	b := setup(t)
	e := b.role(t, trigger.RoleEditor, "acme", "ed")
	b.newCard(t, "c1")
	b.newCard(t, "c2", func(c *tracker.Card) { c.ColumnID = "done" })
	require.NoError(t, b.Mem.Boards().Save(t.Context(), &tracker.Board{TenantID: "other", ID: "b-other", Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "todo", Name: "x"}}}}))
	long, wide := strings.Repeat("x", 1025), strings.Repeat("é", 513)
	many := `["a` + strings.Join(strings.Split(fmt.Sprint(make([]int, 101)), " "), `","b`) + `"]`
	for _, c := range []struct{ method, path, body, field string }{
		{"POST", "", `{"board":"b-other","column":"todo","title":"t"}`, "body.board"},
		{"POST", "", `{"board":"issues","column":"none","title":"t"}`, "body.column"},
		{"POST", "", `{"board":"issues","column":"todo","title":""}`, "body.title"},
		{"POST", "", `{"board":"issues","column":"todo","title":"` + long + `"}`, "body.title"},
		{"POST", "", `{"board":"issues","column":"todo","title":"` + wide + `"}`, "body.title"},
		{"POST", "", `{"board":"issues","column":"todo","title":"t","labels":` + many + `}`, "body.labels"},
		{"POST", "", `{"board":"issues","column":"todo","title":"t","labels":["` + long + `"]}`, "body.labels[0]"},
		{"POST", "", `{"board":"issues","column":"todo","title":"t","labels":[{"$ne":""}]}`, "body.labels[0]"},
		{"POST", "", `{"board":{"$ne":""},"column":"todo","title":"t"}`, "body.board"},
		{"POST", "", `{"board":"issues","column":"todo","title":"t","rev":7}`, "body.rev"},
		{"POST", "", `{"board":"issues","column":"todo","title":"t","body":"` + strings.Repeat("x", 262145) + `"}`, "body.body"},
		{"PATCH", "/c1", `{}`, "body"},
		{"PATCH", "/c1", `{"title":""}`, "body.title"},
		{"PATCH", "/c1", `{"title":"` + wide + `"}`, "body.title"},
		{"POST", "/c1/move", `{"column":"none"}`, "body.column"},
		{"POST", "/c1/move", `{"column":"done","after":"c1"}`, "body.after"},
		{"POST", "/c1/move", `{"column":"done","before":"nobody"}`, "body.before"},
		{"POST", "/c1/move", `{"column":"todo","after":"c2"}`, "body.after"},
		{"POST", "/c1/move", `{"column":"done","after":"c2","at":"top"}`, "body.at"},
		{"POST", "/c1/reorder", `{}`, "body.at"},
		{"POST", "/c1/reorder", `{"at":"middle"}`, "body.at"},
		{"POST", "/c1/reorder", `{"after":"c2"}`, "body.after"},
		{"POST", "/c1/labels", `{}`, "body.add"},
		{"POST", "/c1/labels", `{"add":["a","A"]}`, "body.add"},
		{"POST", "/c1/labels", `{"add":["  "]}`, "body.add"},
		{"POST", "/c1/labels", `{"add":["a"],"remove":["A"]}`, "body.remove"},
		{"POST", "/c1/assignees", `{"remove":[""]}`, "body.remove[0]"},
		{"POST", "/c1/comments", `{"body":""}`, "body.body"},
		{"POST", "/c1/comments", `{"body":"` + strings.Repeat("é", 2049) + `"}`, "body.body"},
	} {
		refusedField(t, b.send(t, e, c.method, acme+"/cards"+c.path, "", c.body), c.field)
	}
	require.Equal(t, 413, b.send(t, e, "POST", acme+"/cards", "", `{"body":"`+strings.Repeat("x", 3<<20)+`"}`).Status)
	require.Len(t, b.card2(t, "c1").Pending, 1, "nothing was changed")
	// The card has 100 labels. One more is refused, but a label can be replaced.
	for i := range 10 {
		var add []string
		for j := range 10 {
			add = append(add, fmt.Sprintf(`"l%d%d"`, i, j))
		}
		require.Equal(t, 200, b.send(t, e, "POST", acme+"/cards/c1/labels", "", `{"add":[`+strings.Join(add, ",")+`]}`).Status)
	}
	refusedField(t, b.send(t, e, "POST", acme+"/cards/c1/labels", "", `{"add":["more"]}`), "body.add")
	require.Equal(t, 200, b.send(t, e, "POST", acme+"/cards/c1/labels", "", `{"add":["more"],"remove":["L00"]}`).Status)
}

func (b *bundle) card2(t *testing.T, id string) *tracker.Card {
	t.Helper()
	card, err := tracker.CardGet(t.Context(), b.Mem, "acme", id)
	require.NoError(t, err)
	return card
}

// changesOfCards has a valid call of each operation that changes the card c1.
var changesOfCards = []struct{ method, path, body string }{
	{"PATCH", "", `{"title":"other"}`},
	{"POST", "/move", `{"column":"done"}`},
	{"POST", "/reorder", `{"at":"top"}`},
	{"POST", "/labels", `{"add":["new"]}`},
	{"POST", "/assignees", `{"add":["new"]}`},
	{"POST", "/comments", `{"body":"text"}`},
	{"DELETE", "", ""},
}

// Each change accepts If-Match, which is checked against the version that the write
// replaces (E1, no lost changes).
func TestE1_IfMatchIsOfTheWrite(t *testing.T) {
	t.Parallel()
	for _, c := range changesOfCards {
		t.Run(c.method+c.path, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			e := b.role(t, trigger.RoleEditor, "acme", "ed")
			b.newCard(t, "c0")
			b.newCard(t, "c1")
			path := acme + "/cards/c1" + c.path
			require.Equal(t, 412, b.send(t, e, c.method, path, `"2"`, c.body).Status)
			require.Equal(t, 412, b.send(t, e, c.method, path, `"x"`, c.body).Status)
			// Another change is made between the read and the write.
			retitle := func() error {
				_, err := b.engine.Board.Change(context.WithoutCancel(t.Context()), "acme", "c1", func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
					card.Title = "meanwhile"
					return card, nil, nil
				})
				return err
			}
			between := func() {
				b.Store.On("CardsWrite", func(context.Context) error {
					b.Store.Heal()
					return retitle()
				})
			}
			between()
			require.Equal(t, 412, b.send(t, e, c.method, path, `"1"`, c.body).Status)
			require.Equal(t, "meanwhile", b.card2(t, "c1").Title)
			require.EqualValues(t, 2, b.card2(t, "c1").Rev)
			between()
			require.Less(t, b.send(t, e, c.method, path, "", c.body).Status, 300, "without a condition it is made on top")
			require.EqualValues(t, 4, b.card2OrGone(t, "c1"))
		})
	}
}

func (b *bundle) card2OrGone(t *testing.T, id string) int64 {
	t.Helper()
	card, err := tracker.CardGet(t.Context(), b.Mem, "acme", id)
	if err != nil {
		return 4 // relayed and buried
	}
	return card.Rev
}

// A change succeeds even if an answer of the database is lost or the relay fails.
func TestChangesOfCardsWhenAnswersAreLost(t *testing.T) {
	t.Parallel()
	for _, c := range changesOfCards {
		t.Run(c.method+c.path, func(t *testing.T) {
			t.Parallel()
			b := setup(t)
			e := b.role(t, trigger.RoleEditor, "acme", "ed")
			b.newCard(t, "c0")
			b.newCard(t, "c1")
			b.Store.LoseOnce("CardsWrite")
			b.Store.Fail("EventInsertMany")
			a := b.send(t, e, c.method, acme+"/cards/c1"+c.path, `"1"`, c.body)
			require.Less(t, a.Status, 300, a.Body)
			card := b.card2(t, "c1")
			require.EqualValues(t, 2, card.Rev, "made once")
			require.Len(t, card.Pending, 2, "left for the sweeper")
			b.Store.Heal()
			_, err := b.engine.Board.Relay.Card(t.Context(), "acme", "c1")
			require.NoError(t, err)
			require.Len(t, b.Events(t), 2)
		})
	}
}

func TestFullCardIsRefused(t *testing.T) {
	t.Parallel()
	b := setup(t)
	e := b.role(t, trigger.RoleEditor, "acme", "ed")
	b.newCard(t, "c1")
	b.Store.Fail("EventInsertMany", "SeqAllocate")
	for i := range tracker.PendingMax - 1 {
		require.Equal(t, 200, b.send(t, e, "PATCH", acme+"/cards/c1", "", fmt.Sprintf(`{"title":"t%d"}`, i)).Status)
	}
	a := b.send(t, e, "PATCH", acme+"/cards/c1", "", `{"title":"one more"}`)
	require.Equal(t, 503, a.Status)
	require.Contains(t, a.problem(t).Detail, "64 events")
	require.NotEmpty(t, a.Header.Get("Retry-After"))
	a = b.send(t, e, "POST", acme+"/bulk/cards/label", "", `{"cards":["c1"],"add":["x"]}`)
	require.Equal(t, "refused", as[bulkChanged](t, 200, a).Items[0].Result)
	b.Store.Heal()
	require.Equal(t, 200, b.send(t, e, "PATCH", acme+"/cards/c1", "", `{"title":"one more"}`).Status)
}

func TestMoveAndReorder(t *testing.T) {
	t.Parallel()
	b := setup(t)
	e := b.role(t, trigger.RoleEditor, "acme", "ed")
	for _, id := range []string{"a", "b", "c", "d"} {
		b.newCard(t, id)
	}
	require.Equal(t, []string{"a", "b", "c", "d"}, b.order(t, e, "todo"))
	do := func(id, op, body string) trigger.Event {
		t.Helper()
		require.Equal(t, 200, b.send(t, e, "POST", acme+"/cards/"+id+"/"+op, "", body).Status)
		return b.lastEvent(t)
	}
	event := do("d", "reorder", `{"at":"top"}`)
	require.Equal(t, tracker.KindReordered, event.Kind)
	require.Empty(t, event.FromColumn+event.ToColumn, "it is no move")
	require.Equal(t, []string{"d", "a", "b", "c"}, b.order(t, e, "todo"))
	do("d", "reorder", `{"after":"b"}`)
	require.Equal(t, []string{"a", "b", "d", "c"}, b.order(t, e, "todo"))
	do("c", "reorder", `{"before":"b"}`)
	require.Equal(t, []string{"a", "c", "b", "d"}, b.order(t, e, "todo"))
	do("a", "reorder", `{"at":"bottom"}`)
	require.Equal(t, []string{"c", "b", "d", "a"}, b.order(t, e, "todo"))
	seq := b.lastEvent(t).Seq
	do("a", "reorder", `{"at":"bottom"}`)
	do("b", "reorder", `{"after":"c"}`)
	do("b", "move", `{"column":"todo","before":"d"}`)
	require.Equal(t, seq, b.lastEvent(t).Seq, "where it stands already nothing is changed")
	require.Equal(t, tracker.KindReordered, do("b", "move", `{"column":"todo","at":"top"}`).Kind)
	require.Equal(t, []string{"b", "c", "d", "a"}, b.order(t, e, "todo"))

	require.Equal(t, tracker.KindMoved, do("b", "move", `{"column":"done"}`).Kind)
	do("a", "move", `{"column":"done","at":"top"}`)
	do("c", "move", `{"column":"done","after":"a"}`)
	do("d", "move", `{"column":"done"}`)
	require.Equal(t, []string{"a", "c", "b", "d"}, b.order(t, e, "done"))
	require.Empty(t, b.order(t, e, "todo"))
}

// If many cards are moved to one place concurrently, all arrive, with one event each.
func TestMovesAtOnce(t *testing.T) {
	t.Parallel()
	b := setup(t)
	e := b.role(t, trigger.RoleEditor, "acme", "ed")
	const n = 8
	for i := range n {
		b.newCard(t, fmt.Sprint("c", i))
	}
	ctx := context.WithValue(t.Context(), tokenKey{}, &trigger.Token{Name: "ed", Role: trigger.RoleEditor, TenantID: "acme"})
	api := b.api
	top := func(ctx context.Context, card *tracker.Card, now time.Time) (*tracker.BoardEvent, error) {
		return api.moveTo(ctx, card, "done", board.Place{Top: true}, now)
	}
	done := make(chan error, 2*n)
	for i := range n {
		for _, f := range []edit{top, b.api.labeling(&NamesBody{Add: []NameText{"x"}})} {
			go func() {
				_, err := api.changeCard(ctx, &CardInput{TenantInput{"acme"}, fmt.Sprint("c", i)}, &MatchInput{}, f)
				done <- err
			}()
		}
	}
	for range 2 * n {
		require.NoError(t, <-done)
	}
	require.Len(t, b.order(t, e, "done"), n)
	per := map[tracker.Kind]int{}
	for _, k := range b.Kinds(t) {
		per[k]++
	}
	require.Equal(t, map[tracker.Kind]int{tracker.KindCreated: n, tracker.KindMoved: n, tracker.KindLabeled: n}, per)
}

func TestGetCardAndEvents(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for _, name := range []string{"issues.opened", "issues.labeled", "issues.unlabeled"} {
		b.merge(t, servertest.Payload(t, name))
	}
	token := b.token(t, "acme")
	a := b.get(t, token, "/v1/tenants/acme/cards/"+servertest.IssueCard())
	require.Equal(t, http.StatusOK, a.Status)
	var card map[string]any
	require.NoError(t, json.Unmarshal([]byte(a.Body), &card))
	require.Equal(t, "Spelling error in the README file", card["title"])
	require.Equal(t, "todo", card["column"])
	require.Equal(t, []any{}, card["labels"], "an empty list, not null")
	require.Equal(t, []any{"Codertocat"}, card["assignees"])
	for _, internal := range []string{"stamps", "pending", "deliveries", "settings", "last_write", "incarnation"} {
		require.NotContains(t, card, internal)
	}

	read := func(query string) (p eventPage) {
		a := b.get(t, token, "/v1/tenants/acme/events"+query)
		require.Equal(t, http.StatusOK, a.Status, a.Body)
		require.NoError(t, json.Unmarshal([]byte(a.Body), &p))
		return p
	}
	p := read("")
	require.Len(t, p.Items, 2)
	require.Equal(t, tracker.KindCreated, p.Items[0].Kind)
	require.Equal(t, []string{"bug"}, p.Items[0].After.Labels)
	require.Equal(t, tracker.KindUnlabeled, p.Items[1].Kind)
	require.Equal(t, []string{"bug"}, p.Items[1].Removed)
	require.Equal(t, []string{"bug"}, p.Items[1].Before.Labels)
	require.Empty(t, p.Items[1].After.Labels)

	var kinds []tracker.Kind
	for after := int64(0); ; after = p.Next {
		p = read(fmt.Sprintf("?limit=1&after=%d", after))
		for _, e := range p.Items {
			kinds = append(kinds, e.Kind)
		}
		if p.Next == 0 {
			break
		}
	}
	require.Equal(t, b.Kinds(t), kinds)
	require.Empty(t, read("?after=999999999999").Items)
	require.Equal(t, http.StatusUnprocessableEntity, b.get(t, token, "/v1/tenants/acme/events?after=9223372036854775757").Status)

	// Seqs without an event make a page short, not the last one.
	ctx := t.Context()
	_, err := b.Mem.SeqAllocate(ctx, "acme", 3, false)
	require.NoError(t, err)
	require.NoError(t, b.Mem.EventFillVoids(ctx, "acme", []int64{5}))
	p = read("?limit=2&after=2")
	require.Empty(t, p.Items)
	require.EqualValues(t, 4, p.Next)
	require.Len(t, read("?limit=2&after=4").Items, 1)
}

func TestPromotedCardsByAPI(t *testing.T) {
	t.Parallel()
	b := setup(t)
	token := b.token(t, "acme")
	for i := range 5 {
		card := &tracker.Card{
			// As the ids of mirrors are.
			TenantID: "acme", ID: fmt.Sprintf("c%d@issues", i) + strings.Repeat("@issues", 27) + "~0f", Rev: 1, BoardID: "issues", ColumnID: "todo", Title: "T", Incarnation: "i", Body: "long",
			BotID: servertest.BotID, BotArgs: map[string]string{"branch": "main"},
			MirrorOf: &tracker.Mirror{CardID: "c0", BoardID: "board-0"},
		}
		if i == 4 {
			card.BotID, card.BotArgs = "gone~aaaaaa", nil
		}
		require.NoError(t, b.Mem.CardsWrite(t.Context(), tracker.CardWrite{Next: card})[0])
	}
	var got []ListedCard
	pages := 0
	for after := ""; ; {
		a := b.get(t, token, "/v1/tenants/acme/cards?limit=2&bot="+servertest.BotID+"&after="+url.QueryEscape(after))
		require.Equal(t, 200, a.Status, a.Body)
		var page Page[ListedCard]
		require.NoError(t, json.Unmarshal([]byte(a.Body), &page))
		got = append(got, page.Items...)
		pages++
		if after = page.Next; after == "" {
			break
		}
	}
	require.Equal(t, 2, pages)
	require.Len(t, got, 4)
	require.Equal(t, ListedCard{CardHead: CardHead{
		ID: got[0].ID, Name: got[0].ID, Rev: 1, Board: "issues", Column: "todo", Title: "T", Labels: []string{}, Assignees: []string{},
		Bot: servertest.BotID, BotArgs: map[string]string{"branch": "main"}, MirrorOf: &tracker.Mirror{CardID: "c0", BoardID: "board-0"},
	}}, got[0])
	for _, c := range got {
		a := b.get(t, token, "/v1/tenants/acme/cards/"+url.PathEscape(c.ID))
		require.Equal(t, 200, a.Status, a.Body)
		var card Card
		require.NoError(t, json.Unmarshal([]byte(a.Body), &card))
		require.Equal(t, c.Bot, card.Bot)
		require.Equal(t, c.BotArgs, card.BotArgs)
		require.Equal(t, &tracker.Mirror{CardID: "c0", BoardID: "board-0"}, card.MirrorOf)
	}
	require.Contains(t, b.get(t, token, "/v1/tenants/acme/cards?bot=gone~aaaaaa").Body, `"bot":"gone"`)
	require.JSONEq(t, `{"items":[]}`, b.get(t, token, "/v1/tenants/acme/cards?bot=nobody~aaaaaa").Body)
}

func TestListCards(t *testing.T) {
	t.Parallel()
	b := setup(t)
	e := b.role(t, trigger.RoleViewer, "acme", "v")
	for i := range 5 {
		b.newCard(t, fmt.Sprint("c", i), func(c *tracker.Card) {
			c.Title, c.Labels = fmt.Sprintf("Title %d", i%2), []string{fmt.Sprint("L", i%3)}
			if i == 4 {
				c.ColumnID = "done"
			}
		})
	}
	pages := func(query string) (ids []string) {
		t.Helper()
		for after := ""; ; {
			page := as[Page[ListedCard]](t, 200, b.get(t, e, acme+"/cards?limit=2&"+query+"&after="+after))
			for _, c := range page.Items {
				ids = append(ids, c.ID)
			}
			if after = page.Next; after == "" {
				return ids
			}
		}
	}
	for _, query := range []string{"", "board=issues"} {
		require.Equal(t, []string{"c4", "c0", "c1", "c2", "c3"}, pages(query), "by column")
	}
	require.Equal(t, []string{"c4"}, pages("board=issues&column=done"))
	require.Equal(t, []string{"c0", "c3"}, pages("label=l0"))
	require.Equal(t, []string{"c1", "c3"}, pages("text="+url.QueryEscape("TITLE 1")))
	require.Equal(t, []string{"c3"}, pages("board=issues&column=todo&label=L0&text=1"))
	require.Empty(t, pages("board=gone~aaaaaa"))
	refusedField(t, b.get(t, e, acme+"/cards?board=none"), "query.board")
	require.NotContains(t, b.get(t, e, acme+"/cards").Body, `"body"`)
	refusedField(t, b.get(t, e, acme+"/cards?column=todo"), "query.column")
	refusedField(t, b.get(t, e, acme+"/cards?board=issues&column=none"), "query.column")
	of := as[Page[ListedCard]](t, 200, b.get(t, e, acme+"/cards?limit=2&board=issues"))
	refusedField(t, b.get(t, e, acme+"/cards?after="+of.Next), "query.after") // another list's
	require.Empty(t, as[Page[ListedCard]](t, 200, b.get(t, b.role(t, trigger.RoleViewer, "other", "o"), "/v1/tenants/other/cards")).Items)
}

// A bot's change of a card names the launch that caused it.
func TestBotsChangeHasItsCause(t *testing.T) {
	t.Parallel()
	b := setup(t)
	b.newCard(t, "c1")
	b.rowIn(t, 1, trigger.StateDone, func(row *trigger.Effect) { row.CardID, row.ClaimedAt = "c1", b.Mem.Now() })
	ctx := context.WithValue(t.Context(), tokenKey{}, &trigger.Token{Name: "implementer", Role: trigger.RoleBot, TenantID: "acme", BotID: servertest.BotID})
	names := &NamesBody{Add: []NameText{"done"}}
	_, err := b.api.changeCard(ctx, &CardInput{TenantInput{"acme"}, "c1"}, &MatchInput{}, b.api.labeling(names))
	require.NoError(t, err)
	event := b.lastEvent(t)
	require.Equal(t, tracker.Actor{Kind: tracker.ActorBot, ID: servertest.BotID, Name: "implementer"}, event.Actor)
	require.True(t, event.Cause.Has("greet", "c1"))
	b.Store.Fail("EffectList")
	_, err = b.api.changeCard(ctx, &CardInput{TenantInput{"acme"}, "c1"}, &MatchInput{}, b.api.labeling(&NamesBody{Add: []NameText{"more"}}))
	require.Error(t, err, "none is made without its cause")
}
