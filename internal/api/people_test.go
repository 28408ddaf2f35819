package api

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAccessIsListedAndRevokedByPerson(t *testing.T) {
	t.Parallel()
	b := setup(t)
	admin := b.token(t, "")
	const maria = "María / ops"
	session := b.tokenAs(t, TokenParams{
		Name: maria, Role: trigger.RoleViewer, TenantID: "other", Session: true, OtherTenants: &trigger.Grants{{Tenant: "acme", Role: trigger.RoleEditor}},
	})
	bob := b.role(t, trigger.RoleEditor, "acme", "bob")
	invitation := b.tokenAs(t, TokenParams{Name: maria, Role: trigger.RoleEditor, TenantID: "acme", Invitation: true})
	elsewhere := b.role(t, trigger.RoleEditor, "other", maria)
	listed := func(query string) map[string]int {
		tokens := map[string]int{}
		for page := (Page[Person]{}); len(tokens) == 0 || page.Next != ""; {
			page = body[Page[Person]](t, b.get(t, admin, "/v1/people?limit=1&after="+page.Next+query), http.StatusOK)
			tokens[page.Items[0].Name] = len(page.Items[0].Tokens)
		}
		return tokens
	}
	revoke := func(request string) []Token {
		return body[Person](t, b.post(t, admin, "/v1/people/revoke", request), http.StatusOK).Tokens
	}
	require.Equal(t, map[string]int{maria: 3, "bob": 1, "test": 1}, listed(""))
	require.Equal(t, map[string]int{maria: 2, "test": 1}, listed("&tenant=other"))
	require.Equal(t, http.StatusNotFound, b.get(t, bob, "/v1/people?tenant=acme").Status)

	require.Len(t, revoke(`{"name":"`+maria+`","tenant":"acme"}`), 2)
	require.Equal(t, http.StatusUnauthorized, b.get(t, session, "/v1/me").Status)
	require.Equal(t, http.StatusUnauthorized, b.get(t, invitation, "/v1/invitation").Status)
	require.Equal(t, http.StatusOK, b.get(t, elsewhere, "/v1/me").Status)
	require.Len(t, revoke(`{"name":"`+maria+`"}`), 1)
	require.Empty(t, revoke(`{"name":"`+maria+`"}`))
	require.Equal(t, map[string]int{"bob": 1, "test": 1}, listed(""))
	require.Equal(t, http.StatusNotFound, b.post(t, admin, "/v1/people/revoke", `{"name":"nobody"}`).Status)
}

func TestNamesOfPeopleIgnoreCase(t *testing.T) {
	t.Parallel()
	b := setup(t)
	admin := b.token(t, "")
	for _, name := range []string{"Maria", "bob", "maria"} {
		b.role(t, trigger.RoleEditor, "acme", name)
	}
	require.Len(t, body[Page[Person]](t, b.get(t, admin, "/v1/people"), http.StatusOK).Items, 3, "with the admin")
	require.Len(t, body[Person](t, b.post(t, admin, "/v1/people/revoke", `{"name":"maria"}`), http.StatusOK).Tokens, 2)
}

// Every operation treats a session as it treats a token with the session's role in that tenant.
func TestRolesInOtherTenants(t *testing.T) {
	t.Parallel()
	b := filled(t)
	session := func(first, inAcme trigger.Role) string {
		return b.tokenAs(t, TokenParams{Name: "s", Role: first, TenantID: "other", OtherTenants: &trigger.Grants{{Tenant: "acme", Role: inAcme}}})
	}
	viewer := session(trigger.RoleEditor, trigger.RoleViewer)
	editor := session(trigger.RoleViewer, trigger.RoleEditor)
	plain := b.role(t, trigger.RoleViewer, "acme", "v")
	for op, w := range b.walk(t) {
		want := b.write(t, plain, w.call).Status
		require.Equal(t, want, b.write(t, viewer, w.call).Status, op)
		if w.op.Metadata["admins"] == true {
			require.Contains(t, []int{http.StatusForbidden, http.StatusNotFound}, b.write(t, editor, w.call).Status, op)
		}
	}
	const bot = `{"name":"mine","kind":"pull"}`
	require.Equal(t, http.StatusCreated, b.post(t, editor, "/v1/tenants/acme/bots", bot).Status)
	require.Equal(t, http.StatusForbidden, b.post(t, editor, "/v1/tenants/other/bots", bot).Status)
	require.NoError(t, b.Mem.Tenants().Save(t.Context(), &trigger.Tenant{ID: "third", Revision: 1}))
	require.Equal(t, http.StatusNotFound, b.get(t, editor, "/v1/tenants/third/bots").Status)

	acme, err := b.Mem.Tenants().Get(t.Context(), "", "acme")
	require.NoError(t, err)
	acme.DeletingAt = b.Mem.Now()
	acme.Revision++
	require.NoError(t, b.Mem.Tenants().Save(t.Context(), acme))
	require.Equal(t, http.StatusNotFound, b.get(t, editor, "/v1/tenants/acme/bots").Status, "the tenant is being deleted")
}

func TestATriggerShowsWhoChangedItLast(t *testing.T) {
	t.Parallel()
	b := setup(t)
	const at = "/v1/tenants/acme/"
	const file = `{"file":"triggers: [{name: ship, on: {board: issues, to: todo}, do: {add_labels: [b]}}]"}`
	viewer := b.token(t, "acme")
	for _, step := range []struct{ who, path, body, shown string }{
		{"ana", "subscriptions", `{"name":"ship","on":{"board":"issues","to":"todo"},"do":{"add_labels":["a"]}}`, "ana"},
		{"bob", "subscriptions/ship/pause", "", "ana"},
		{"bob", "apply", file, "bob"},
		{"cem", "apply", file, "bob"},
		{"cem", "subscriptions/ship/disable", "", "cem"},
	} {
		got := b.post(t, b.role(t, trigger.RoleEditor, "acme", step.who), at+step.path, step.body)
		require.Less(t, got.Status, 300, got.Body)
		require.Equal(t, step.shown, body[Subscription](t, b.get(t, viewer, at+"subscriptions/ship"), http.StatusOK).ChangedBy, step)
	}
}
