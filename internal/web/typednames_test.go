package web

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestABoardKeepsTheNameThatWasTyped(t *testing.T) {
	t.Parallel()
	v := setup(t).as(t, trigger.RoleEditor)
	for _, c := range []struct{ typed, name string }{{"販売", "board"}, {"Склад", "board-2"}, {"Web App", "web-app"}} {
		got := v.post(t, "/w/acme/new-board", "name", c.typed, "columns", "To do, Done")
		assert.Equal(t, "/w/acme/boards/"+c.name, got.Path)
		got.hasMarkup(t, "<title data-page=\""+c.typed, `popovertarget="boards">`+c.typed+" ", `aria-current="page">`+c.typed+"</a>")
	}
	v.post(t, "/w/acme/boards/board/columns", "add", "Review")
	v.get(t, "/w/acme/boards/board").hasMarkup(t, `popovertarget="boards">販売 `)
	v.get(t, "/w/acme/triggers/new?board=board").hasMarkup(t, ">販売</option>")
}

func TestAMembersWebhookKeepsItsNameAndCanBeRenamed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		v := s.signedIn(s.member)
		save := func(path, name string) seen {
			return v.post(t, "/w/acme/bots/"+path, "name", name, "kind", "http", "url", "https://customer.example/hook", "etag", "*")
		}
		for _, name := range []string{"Our CRM", "Склад", "倉庫"} {
			save("new", name).hasMarkup(t, "<bdi>"+name+"</bdi>")
		}
		save("new", "our crm").shows(t, "Name is used by another webhook")
		s.post(s.member, "/subscriptions", `{"name":"m-tell","on":{"board":"$site","to":"$done"},"bot":"m-webhook"}`)
		v.get(t, "/w/acme/triggers").shows(t, "call the webhook Склад")

		v.get(t, "/w/acme/bots/m-webhook/edit").hasMarkup(t, `name="name" value="Склад"`)
		save("m-webhook/edit", "Warehouse EU").shows(t, "The webhook “Warehouse EU” was saved.")
		v.get(t, "/w/acme/triggers").shows(t, "call the webhook Warehouse EU")

		e := v.edit(t, "new?board="+hexed("$site")).set("event", "created", "bot", "+call")
		e.enter(e.all("name", "address")[0], "https://other.example/hook")
		e.enter(e.all("name", "address_name")[0], "Бухгалтерия")
		e.send("")
		v.get(t, "/w/acme/triggers").shows(t, "call the webhook Бухгалтерия")
	})
}

func TestABotNamedNewHasAPage(t *testing.T) {
	t.Parallel()
	v := setup(t).as(t, trigger.RoleEditor)
	v.post(t, "/w/acme/bots/new", "name", "new", "kind", "pull")
	v.get(t, "/w/acme/bots/new").hasMarkup(t, `href="/w/acme/bots/new/edit"`)
	v.get(t, "/w/acme/bots").hasMarkup(t, `href="/w/acme/bots/new?create"`)
	v.get(t, "/w/acme/bots/new?create").shows(t, "New bot")
}

func TestColumnsKeepDifferentNames(t *testing.T) {
	t.Parallel()
	v := setup(t).as(t, trigger.RoleEditor)
	v.post(t, "/w/acme/new-board", "name", "work", "columns", "Open, open").shows(t, "Columns must have different names")
	v.post(t, "/w/acme/new-board", "name", "work", "columns", " , ").shows(t, "Columns must have at least one name")
	v.post(t, "/w/acme/new-board", "name", "work", "columns", "Open, Done")
	const page = "/w/acme/boards/work/columns"
	v.post(t, page, "name:open", "DONE").shows(t, "two are called DONE")
	v.post(t, page, "name:open", "Done", "name:done", "Open").shows(t, "Saved the columns.")
}

func TestACardsFormsAgreeOnCommas(t *testing.T) {
	t.Parallel()
	s := setup(t)
	token := s.token(t, trigger.RoleEditor)
	v := s.as(t, trigger.RoleEditor)
	v.post(t, "/w/acme/new-board", "name", "work", "columns", "Open, Done")
	s.do(t, token, http.MethodPost, "/cards", `{"board":"work","column":"open","title":"One","labels":["Paris, Texas"]}`, nil)
	s.do(t, token, http.MethodPost, "/cards", `{"board":"work","column":"open","title":"Two"}`, nil)
	v.post(t, "/w/acme/cards/work-2/labels", "add", "ui, urgent")
	v.post(t, "/w/acme/cards/work-2/labels", "add", "Paris, Texas")
	var card api.Card
	s.do(t, token, http.MethodGet, "/cards/work-2", "", &card)
	assert.ElementsMatch(t, []string{"ui", "urgent", "Paris, Texas"}, card.Labels)
}

func TestALimitsErrorIsASentence(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	v.post(t, "/w/acme/new-board", "name", "work", "columns", "Open, Done")
	s.do(t, s.token(t, trigger.RoleEditor), http.MethodPost, "/cards", `{"board":"work","column":"open","title":"One"}`, nil)
	long := v.post(t, "/w/acme/boards/work/new-card", "title", strings.Repeat("ü", 600), "column", "open")
	require.Equal(t, http.StatusUnprocessableEntity, long.Status)
	long.shows(t, "Title must have at most 1024 bytes")
	v.post(t, "/w/acme/cards/work-1/comments", "body", strings.Repeat("ü", 3000)).shows(t, "must have at most 4096 bytes")
}
