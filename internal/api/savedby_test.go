package api

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestT13_RevokingNamesWhatThePersonLastSaved(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "lisa")
	ada := b.role(t, trigger.RoleMember, "acme", "ada")
	bob := b.role(t, trigger.RoleMember, "acme", "bob")
	for name, token := range map[string]string{"adas": ada, "older": ada, "bobs": bob, "lisas": editor} {
		body[Bot](t, b.post(t, token, "/v1/tenants/acme/bots", `{"name":"`+name+`","url":"https://hooks.example/"}`), http.StatusCreated)
		rule := `{"name":"` + name + `","on":{"kinds":["card.created"]},"bot":"` + name + `"}`
		body[Subscription](t, b.post(t, token, "/v1/tenants/acme/subscriptions", rule), http.StatusCreated)
	}
	body[Bot](t, b.post(t, ada, "/v1/tenants/acme/bots", `{"name":"unused","url":"https://hooks.example/"}`), http.StatusCreated)
	older, err := b.Mem.Bots().Get(t.Context(), "acme", "older")
	require.NoError(t, err)
	older.ChangedBy = "" // as version 0.10.0 has stored it
	older.Revision++
	require.NoError(t, b.Mem.Bots().Save(t.Context(), older))

	person := body[Person](t, b.post(t, editor, "/v1/people/revoke", `{"name":"ADA","tenant":"acme"}`), http.StatusOK)
	var saved []string
	for _, r := range person.Saved {
		saved = append(saved, r.Kind+" "+r.Name)
		method, path, _ := strings.Cut(r.Pause, " ")
		require.Less(t, b.Send(t, editor, method, path, "", "{}").Status, http.StatusMultipleChoices, r.Pause)
	}
	require.Equal(t, []string{"bot adas", "bot older", "bot unused", "trigger adas", "trigger older"}, saved)

	token, err := b.Mem.Tokens().Get(t.Context(), "", person.Tokens[0].ID)
	require.NoError(t, err)
	require.NoError(t, b.Mem.Tokens().Delete(t.Context(), "", token.ID, token.Revision))
	again := body[Person](t, b.post(t, editor, "/v1/people/revoke", `{"name":"ada","tenant":"acme"}`), http.StatusOK)
	require.Equal(t, person.Saved, again.Saved, "also after the last session is gone")
	stranger := b.role(t, trigger.RoleEditor, "other", "o")
	require.Equal(t, http.StatusNotFound, b.post(t, stranger, "/v1/people/revoke", `{"name":"ada","tenant":"acme"}`).Status)
}
