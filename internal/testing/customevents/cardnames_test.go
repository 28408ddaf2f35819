package customevents

import (
	"net/http"
	"net/url"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

const twoBoards = `
tenants:
  - id: home
    boards:
      - {name: app, columns: [{id: todo}, {id: done, terminal: true}]}
      - {name: work, columns: [{id: todo}]}
    hooks:
      - {name: github, provider: github, board: app, columns: {open: todo, closed: done}, secret: {env: SECRET}}
`

func cardPath(name string) string { return home + "/cards/" + url.PathEscape(name) }

func (r *replica) realName(name string) string {
	r.Helper()
	return decode[api.Card](r, r.call(http.StatusOK, "GET "+cardPath(name), "")).Name
}

func (r *replica) localCard() api.Card {
	r.Helper()
	return decode[api.Card](r, r.call(http.StatusCreated, "POST "+home+"/cards", `{"board":"work","column":"todo","title":"Local"}`))
}

func TestACardsNameNeverMeansAnotherCard(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, store trigger.Store) {
		r := start(t, store, twoBoards, "SECRET")
		r.localCard()
		r.localCard()
		r.openIssue("hello", 1, time.Now())
		r.openIssue("hello", 11, time.Now())
		for _, c := range []struct {
			status     int
			line, body string
		}{
			{http.StatusNotFound, "DELETE " + cardPath("app-1"), ""},
			{http.StatusNotFound, "DELETE " + cardPath("1"), ""},
			{http.StatusNotFound, "GET " + home + "/effects?card=app-1", ""},
			{http.StatusUnprocessableEntity, "PATCH " + cardPath("work-2"), `{"blocked_by":["app-1"]}`},
			{http.StatusUnprocessableEntity, "POST " + cardPath("work-2") + "/reorder", `{"before":"app-1"}`},
			{http.StatusUnprocessableEntity, send, `{"id":"1","kind":"ci.failed","card":"app-1"}`},
			{http.StatusUnprocessableEntity, send, `{"id":"1","kind":"ci.failed","card":"app#1"}`},
			{http.StatusOK, "POST " + home + "/bulk/cards/label", `{"cards":["app-1","work-1"],"add":["x"]}`},
		} {
			require.Contains(t, r.call(c.status, c.line, c.body), "did you mean octo/hello#1 or work-1?", c.line)
		}
		for _, name := range []string{"nosuchboard-2", "#2", "WORKS-2"} {
			require.Contains(t, r.call(http.StatusNotFound, "DELETE "+cardPath(name), ""), "did you mean work-2?")
		}
		for _, name := range []string{"#1", "app#1", "Hello#1"} {
			require.Equal(t, "octo/hello#1", r.realName(name))
		}
		r.openIssue("site", 1, time.Now())
		require.Contains(t, r.call(http.StatusNotFound, "DELETE "+cardPath("#1"), ""), "octo/hello#1 or octo/site#1")
		require.Equal(t, "octo/site#1", r.realName("site#1"))
	})
}

func TestACardKeepsItsNameOnAFormerBoard(t *testing.T) {
	t.Parallel()
	onBothStores(t, func(t *testing.T, store trigger.Store) {
		r := start(t, store, twoBoards, "SECRET")
		id := r.localCard().ID
		app, err := store.Boards().Get(t.Context(), tenant, "app")
		require.NoError(t, err)
		edit := func(change func(*tracker.Card)) {
			_, err := board.New(store, zerolog.Nop()).Edit(t.Context(), tenant, id, func(c *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
				change(c)
				return c, &tracker.BoardEvent{Kind: tracker.KindEdited, Actor: tracker.Actor{Kind: tracker.ActorSystem, ID: "mover"}}, nil
			})
			require.NoError(t, err)
		}
		edit(func(c *tracker.Card) { c.BoardID = app.ID })
		ids, err := tracker.CardIDs(t.Context(), store, tenant, "card", []string{"work-1", "app-1", "other-1"})
		require.NoError(t, err)
		require.Equal(t, []string{id, id, "other-1"}, ids)

		edit(func(c *tracker.Card) { c.FormerBoards = nil }) // as an earlier release leaves it
		require.Equal(t, "app-1", r.realName("work-1"))
		r.call(http.StatusNotFound, "GET "+cardPath("other-1"), "")
	})
}
