package api

import (
	"encoding/json"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAssigneesArePeopleOfTheTenant(t *testing.T) {
	t.Parallel()
	b := setup(t)
	create := func(p TokenParams) (*trigger.Token, string) {
		token, text, err := TokenCreate(t.Context(), b.Mem, p)
		require.NoError(t, err)
		return token, text
	}
	editor := trigger.RoleEditor
	_, script := create(TokenParams{Name: "ci", Role: editor, TenantID: "acme"})
	create(TokenParams{Name: "backups", Role: trigger.RoleAdmin})
	create(TokenParams{Name: "admin", Role: trigger.RoleAdmin, Session: true})
	create(TokenParams{Name: "elsewhere", Role: editor, TenantID: "other", Invitation: true})
	create(TokenParams{Name: "too late", Role: editor, TenantID: "acme", Invitation: true, TTL: time.Nanosecond})
	create(TokenParams{Name: "yesterday", Role: editor, TenantID: "acme", Session: true, TTL: time.Nanosecond})
	create(TokenParams{Name: "Bo", Role: editor, TenantID: "acme", Invitation: true})
	_, code := create(TokenParams{Name: "lead", Role: trigger.RoleAdmin, Invitation: true})
	require.Equal(t, http.StatusOK, b.post(t, code, "/v1/invitation/accept", "").Status)
	left, _ := create(TokenParams{Name: "left", Role: editor, TenantID: "acme", Invitation: true})
	b.revoke(t, left.ID)

	issue := func(provider, author string, trust tracker.Trust, assignees ...string) func(*tracker.Card) {
		return func(c *tracker.Card) {
			c.External = &tracker.External{Provider: provider, Repo: "octo/hello", Number: 1}
			c.OpenedBy = author
			c.Author = tracker.Account{Login: author, Presumed: trust}
			c.Assignees = assignees
		}
	}
	b.newCard(t, "local", func(c *tracker.Card) { c.Assignees = []string{"cy"} })
	b.newCard(t, "unchecked", issue("gitea", "dee", tracker.Outsider, "bo", "Ana Silva"))
	b.newCard(t, "app", issue("github", "updates[bot]", tracker.Trusted))
	b.newCard(t, "outsider", issue("github", "eve", tracker.Outsider))

	list := func(query string) Page[Assignee] {
		var page Page[Assignee]
		require.NoError(t, json.Unmarshal([]byte(b.get(t, script, "/v1/tenants/acme/assignees"+query).Body), &page))
		return page
	}
	require.Equal(t, []Assignee{{"Ana Silva", false}, {"bo", true}, {"cy", false}, {"dee", true}, {"lead", false}, {"yesterday", false}}, list("").Items)
	require.Equal(t, http.StatusCreated, b.post(t, script, "/v1/tenants/acme/boards", `{"name":"empty","columns":[{"id":"todo"}]}`).Status)
	require.Equal(t, []Assignee{{"Bo", false}, {"lead", false}, {"yesterday", false}}, list("?board=empty").Items)
	require.Equal(t, []Assignee{{"cy", false}, {"dee", true}}, list("?limit=2&after="+list("?limit=2").Next).Items)

	require.Equal(t, http.StatusCreated, b.post(t, script, "/v1/tenants/acme/cards", `{"board":"empty","column":"todo","title":"First","assignees":["zed"]}`).Status)
	require.Contains(t, list("?board=empty").Items, Assignee{"zed", false}, "a board's name is not its id")
}
