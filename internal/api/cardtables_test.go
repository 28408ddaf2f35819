package api

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// boardReads are good calls of the operations that read boards and what is on
// them, after issues.opened, and what they ask the store for that can fail.
func boardReads() map[string][2]string {
	card := "/v1/tenants/acme/cards/" + servertest.IssueCard()
	return map[string][2]string{
		"list-boards":       {"/v1/tenants/acme/boards", "BoardPage"},
		"get-board":         {"/v1/tenants/acme/boards/issues", "BoardGet"},
		"get-event":         {"/v1/tenants/acme/events/2", "EventList"},
		"list-card-events":  {card + "/events", "EventListByCard"},
		"list-card-effects": {card + "/effects", "EffectList"},
		"list-comments":     {card + "/comments", "CardComments"},
		"get-change":        {card + "/changes/1", "EventListByCard"},
		"view-board":        {"/v1/tenants/acme/boards/issues/view", "EffectList"},
		"list-board-people": {"/v1/tenants/acme/boards/declared/people", "BoardGet"},
		"list-board-labels": {"/v1/tenants/acme/boards/declared/labels", "BoardGet"},
	}
}

// boardWrites are good calls of the operations that change them; each is of a
// card or a board of its own.
func (b *bundle) boardWrites(t *testing.T) map[string]call {
	t.Helper()
	for _, id := range []string{"replace-board", "delete-board"} {
		if _, err := b.Mem.Boards().Get(t.Context(), "acme", id); err != nil {
			require.NoError(t, b.Mem.Boards().Save(t.Context(), &tracker.Board{TenantID: "acme", ID: id, Revision: 1, BoardSpec: tracker.BoardSpec{Columns: []tracker.Column{{ID: "todo", Name: "To do"}}}}))
		}
	}
	const tenant = "/v1/tenants/acme"
	out := map[string]call{
		"create-board":     {http.MethodPost, tenant + "/boards", `{"name":"new","columns":[{"id":"todo","name":"To do"}]}`, 201, "", "BoardSave"},
		"replace-board":    {http.MethodPut, tenant + "/boards/replace-board", `{"name":"replace-board","columns":[{"id":"todo","name":"Open"}]}`, 200, "", "BoardSave"},
		"delete-board":     {http.MethodDelete, tenant + "/boards/delete-board", "", 200, "", "BoardDelete"},
		"create-card":      {http.MethodPost, tenant + "/cards", `{"board":"issues","column":"todo","title":"T"}`, 201, "", "BoardGet"},
		"run-subscription": {http.MethodPost, tenant + "/subscriptions/greet/run", `{"card":"run-subscription"}`, 201, "", "SubscriptionGet"},
		"change-card":      {http.MethodPost, tenant + "/card-changes", `{"key":"` + uuid.NewString() + `","version":1,"delete":true}`, 200, "", "CardsGet"},
		"change-board":     {http.MethodPost, tenant + "/board-changes", goodSnapshot, 200, "", "BoardGet"},
		"send-event":       {http.MethodPost, tenant + "/events", `{"id":"` + uuid.NewString() + `","kind":"ci.failed","card":"send-event"}`, 202, "", "CardsGet"},
		"bulk-move-cards":  {http.MethodPost, tenant + "/bulk/cards/move", `{"cards":["bulk-move-cards"],"board":"issues","column":"done"}`, 200, "", "CardsGet"},
		"bulk-label-cards": {http.MethodPost, tenant + "/bulk/cards/label", `{"cards":["bulk-label-cards"],"add":["x"]}`, 200, "", "CardsGet"},
	}
	for op, c := range map[string]call{
		"edit-card":      {http.MethodPatch, "", `{"title":"edited"}`, 200, "", "CardsGet"},
		"move-card":      {http.MethodPost, "/move", `{"column":"done"}`, 200, "", "CardsGet"},
		"reorder-card":   {http.MethodPost, "/reorder", `{"at":"top"}`, 200, "", "CardList"},
		"preview-card":   {http.MethodPost, "/preview", `{"column":"done"}`, 200, "", "CardsGet"},
		"label-card":     {http.MethodPost, "/labels", `{"add":["x"]}`, 200, "", "CardsGet"},
		"assign-card":    {http.MethodPost, "/assignees", `{"add":["mona"]}`, 200, "", "CardsGet"},
		"create-comment": {http.MethodPost, "/comments", `{"body":"a comment"}`, 201, "", "CardsGet"},
		"delete-card":    {http.MethodDelete, "", "", 204, "", "CardsGet"},
	} {
		c.path = tenant + "/cards/" + op + c.path
		out[op] = c
	}
	b.newCard(t, "above") // else the card that reorder-card moves to the top may be there already
	for op := range out {
		b.newCard(t, op)
	}
	return out
}

// newCard makes a card of acme's board, unless there is one.
func (b *bundle) newCard(t *testing.T, id string, with ...func(*tracker.Card)) {
	t.Helper()
	_, err := b.engine.Board.Change(t.Context(), "acme", id, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card != nil {
			return nil, nil, nil
		}
		card = &tracker.Card{BoardID: "issues", ColumnID: "todo", Title: "Card " + id, Body: "text"}
		for _, f := range with {
			f(card)
		}
		return card, &tracker.BoardEvent{Kind: tracker.KindCreated, Actor: tracker.Actor{Kind: tracker.ActorHuman, ID: "mona"}, ToColumn: "todo"}, nil
	})
	require.NoError(t, err)
}

// boardBodyMax are the bounds of bodies other than the usual one.
func boardBodyMax() map[string]int64 {
	return map[string]int64{
		"create-card": 2 << 20, "edit-card": 2 << 20, "label-card": 256 << 10, "preview-card": 256 << 10,
		"assign-card": 256 << 10, "create-comment": 64 << 10, "answer-effect": 256 << 10, "bulk-move-cards": 512 << 10, "bulk-label-cards": 512 << 10,
		"change-card": 8 << 20, "change-board": 8 << 20, "send-event": 512 << 10, "fetch-launches": 64 << 10,
	}
}

func boardBadParameters() (out []badParameter) {
	const bad = "s3cret-x'{$ne}"
	at, in := url.PathEscape(bad), url.QueryEscape(bad)
	const acme = "/v1/tenants/acme"
	for op, path := range map[string]string{
		"list-boards": "/boards", "get-board": "/boards/x", "get-event": "/events/1", "list-card-events": "/cards/x/events",
		"list-card-effects": "/cards/x/effects", "list-comments": "/cards/x/comments", "get-comment": "/cards/x/comments/y",
		"view-board": "/boards/x/view", "get-change": "/cards/x/changes/1",
		"list-board-people": "/boards/x/people", "list-board-labels": "/boards/x/labels",
	} {
		out = append(out, badParameter{op, "tenant", "/v1/tenants/" + at + path, "path.tenant"})
		if op[:4] == "list" {
			out = append(out,
				badParameter{op, "after", acme + path + "?after=" + in, "query.after"},
				badParameter{op, "limit", acme + path + "?limit=" + in, "query.limit"})
		}
	}
	for op, path := range map[string]string{
		"list-card-events": "/events", "list-card-effects": "/effects", "list-comments": "/comments", "get-comment": "/comments/y",
		"get-change": "/changes/1",
	} {
		out = append(out, badParameter{op, "card", acme + "/cards/" + at + path, "path.card"})
	}
	for op, path := range map[string]string{"list-board-people": "/people", "list-board-labels": "/labels"} {
		out = append(out,
			badParameter{op, "name", acme + "/boards/" + at + path, "path.name"},
			badParameter{op, "search", acme + "/boards/x" + path + "?search=" + in + url.QueryEscape(longText), "query.search"})
	}
	return append(out,
		badParameter{"get-board", "name", acme + "/boards/" + at, "path.name"},
		badParameter{"view-board", "name", acme + "/boards/" + at + "/view", "path.name"},
		badParameter{"view-board", "sums", acme + "/boards/x/view?sums=" + in, "query.sums"},
		badParameter{"view-board", "long", acme + "/boards/x/view?long=" + in, "query.long"},
		badParameter{"view-board", "text", acme + "/boards/x/view?text=" + in + url.QueryEscape(longText), "query.text"},
		badParameter{"view-board", "search", acme + "/boards/x/view?search=" + in + url.QueryEscape(longText), "query.search"},
		badParameter{"view-board", "cards", acme + "/boards/x/view?cards=" + strings.Repeat("x,", 100) + "x", "query.cards"},
		badParameter{"get-change", "rev", acme + "/cards/x/changes/" + at, "path.rev"},
		badParameter{"get-event", "seq", acme + "/events/" + at, "path.seq"},
		badParameter{"get-comment", "comment", acme + "/cards/x/comments/" + at, "path.comment"},
		badParameter{"list-cards", "board", acme + "/cards?board=" + in, "query.board"},
		badParameter{"list-cards", "column", acme + "/cards?board=issues&column=" + in, "query.column"},
		badParameter{"list-cards", "label", acme + "/cards?label=" + in + url.QueryEscape(longText), "query.label"},
		badParameter{"list-cards", "assignee", acme + "/cards?assignee=" + in + url.QueryEscape(longText), "query.assignee"},
		badParameter{"list-cards", "text", acme + "/cards?text=" + in + url.QueryEscape(longText), "query.text"},
		badParameter{"list-cards", "search", acme + "/cards?search=" + in + url.QueryEscape(longText), "query.search"},
	)
}

// longText is longer than any text of one line may be.
var longText = func() string {
	text := make([]byte, 300)
	for i := range text {
		text[i] = 'x'
	}
	return string(text)
}()
