package pages_test

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/client"
)

func TestALongTenantsNameFitsEachPage(t *testing.T) {
	t.Parallel()
	const name = "Northwind Traders International Holdings, Research and Development"
	s := start(t)
	p := s.open(t, "/workspaces")
	p.Fill("New tenant", name)
	p.Click("button", "Create")
	p.See(".top .tenant", name)
	const id = "northwind-traders-international-holdings-research-and-develo"
	p.Go(s.URL + "/w/" + id + "/new-board")
	p.Fill("Name", "販売")
	p.Click("button", "Create")
	p.See("h1", "販売")
	create := func(list, body string) {
		require.NoError(t, s.api(t).Create(t.Context(), client.Path("tenants", id, list), json.RawMessage(body), nil))
	}
	create("cards", `{"board": "board", "column": "backlog", "title": "Fix the login", "labels": ["bug"]}`)
	create("subscriptions", `{"name": "weekly", "on": {"schedule": "0 9 * * 1"}, "do": {"create": {"board": "board", "title": "Plan the week"}}}`)
	create("subscriptions", `{"name": "mark", "on": {"schedule": "0 9 * * 1", "board": "board"}, "do": {"add_labels": ["bug"]}}`)
	require.NoError(t, s.api(t).Create(t.Context(), client.Path("tenants", id, "subscriptions", "weekly", "run"), json.RawMessage(`{}`), nil))
	p.Go(s.URL + "/w/" + id + "/boards/board/columns")
	p.Fill("New column", "Waiting")
	p.Press("Enter")
	p.See("#say", "Saved the columns.")

	p.Go(s.URL + "/w/" + id + "/cards/board-1")
	p.Click("[popovertarget=card-more]", "")
	p.Click("a", "Edit title and description")
	p.Focused("form.edit input[name=title]", "")

	for _, page := range []string{"boards/board", "cards/board-1", "runs?trigger=weekly", "triggers/mark/run-all", "upcoming", "settings", "../../workspaces"} {
		p.Go(s.URL + "/w/" + id + "/" + page)
		p.CheckWidth()
		p.CheckAccessible()
	}
}
