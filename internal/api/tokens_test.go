package api

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestTokensByAPI(t *testing.T) {
	t.Parallel()
	b := setup(t)
	admin := b.token(t, "")
	a := b.post(t, admin, "/v1/tokens", `{"name":"ci","role":"bot","tenant":"acme","bot":"`+servertest.BotID+`","ttl":"1h"}`)
	require.Equal(t, 201, a.Status, a.Body)
	var made MadeToken
	require.NoError(t, json.Unmarshal([]byte(a.Body), &made))
	require.Equal(t, "active", made.Status)
	require.Equal(t, "/v1/tokens/"+made.ID, a.Header.Get("Location"))
	require.Equal(t, 200, b.get(t, made.Text, "/v1/tenants/acme/effects?bot="+servertest.BotID).Status)
	b.Hidden = append(b.Hidden, made.Text, tokenHash(made.Text)) // from here on it is shown nowhere
	require.Equal(t, 200, b.get(t, admin, "/v1/tokens?limit=1").Status)
	require.Equal(t, 200, b.get(t, admin, "/v1/tokens/"+made.ID).Status)
	b.entries(t, "", 1)
	require.NotContains(t, b.get(t, admin, "/v1/audit").Body, made.Text)

	for body, field := range map[string]string{
		`{"name":"x","role":"editor"}`:                                                  "body.tenant",
		`{"name":"x","role":"admin","tenant":"acme"}`:                                   "body.tenant",
		`{"name":"x","role":"editor","tenant":"nobody"}`:                                "body.tenant",
		`{"name":"x","role":"bot","tenant":"acme"}`:                                     "body.bot",
		`{"name":"x","role":"bot","tenant":"other","bot":"` + servertest.BotID + `"}`:   "body.bot",
		`{"name":"x","role":"viewer","tenant":"acme","bot":"` + servertest.BotID + `"}`: "body.bot",
		`{"name":"x","role":"root"}`:                                                    "body.role",
		`{"name":"","role":"admin"}`:                                                    "body.name",
		`{"name":"x\ny","role":"admin"}`:                                                "body.name",
		`{"name":"x","role":"admin","ttl":"-1h"}`:                                       "body.ttl",
		`{"name":"x","role":"admin","ttl":"soon"}`:                                      "body.ttl",
	} {
		a := b.post(t, admin, "/v1/tokens", body)
		require.Equal(t, 422, a.Status, body)
		require.Equal(t, field, a.problem(t).Errors[0].Field, body)
	}

	t.Log("a key makes one; what it is can't be told a second time")
	first := b.keyed(t, admin, "/v1/tokens", `{"name":"k","role":"admin"}`, "key-1")
	require.Equal(t, 201, first.Status)
	again := b.keyed(t, admin, "/v1/tokens", `{"name":"k","role":"admin"}`, "key-1")
	require.Equal(t, 409, again.Status)
	require.NoError(t, json.Unmarshal([]byte(first.Body), &made))
	require.Contains(t, again.problem(t).Detail, made.ID)
}

func TestTokenCreate(t *testing.T) {
	t.Parallel()
	b := setup(t)
	for name, c := range map[string]struct {
		p     TokenParams
		field string // "" for not found
	}{
		"no name":           {TokenParams{Role: trigger.RoleAdmin}, "name"},
		"a long name":       {TokenParams{Name: strings.Repeat("n", 101), Role: trigger.RoleAdmin}, "name"},
		"no role":           {TokenParams{Name: "x"}, "role"},
		"another role":      {TokenParams{Name: "x", Role: "root"}, "role"},
		"an admin's tenant": {TokenParams{Name: "x", Role: trigger.RoleAdmin, TenantID: "acme"}, "tenant"},
		"a viewer of all":   {TokenParams{Name: "x", Role: trigger.RoleViewer}, "tenant"},
		"an editor of all":  {TokenParams{Name: "x", Role: trigger.RoleEditor}, "tenant"},
		"a name of lines":   {TokenParams{Name: "x\ny", Role: trigger.RoleAdmin}, "name"},
		"a past end":        {TokenParams{Name: "x", Role: trigger.RoleAdmin, TTL: -1}, "ttl"},
		"no such tenant":    {TokenParams{Name: "x", Role: trigger.RoleViewer, TenantID: "nobody"}, ""},
	} {
		_, text, err := TokenCreate(t.Context(), b.Mem, c.p)
		require.Error(t, err, name)
		require.Empty(t, text, name)
		if c.field == "" {
			require.ErrorIs(t, err, tracker.ErrNotFound, name)
			continue
		}
		var field *tracker.FieldError
		require.ErrorAs(t, err, &field, name)
		require.Equal(t, c.field, field.Field, name)
	}
	tokens, err := b.Mem.Tokens().List(t.Context(), "")
	require.NoError(t, err)
	require.Empty(t, tokens)

	token, text, err := TokenCreate(t.Context(), b.Mem, TokenParams{Name: "x", Role: trigger.RoleViewer, TenantID: "acme", TTL: time.Hour})
	require.NoError(t, err)
	require.True(t, strings.HasPrefix(text, TokenPrefix))
	require.GreaterOrEqual(t, len(text), len(TokenPrefix)+43, "256 random bits")
	require.Equal(t, time.Hour, token.ExpiresAt.Sub(token.CreatedAt))
	stored, err := b.Mem.TokenByHash(context.WithoutCancel(t.Context()), tokenHash(text))
	require.NoError(t, err)
	require.Equal(t, token, stored)
	require.NotContains(t, fmt.Sprintf("%+v", stored), text)
	_, again, err := TokenCreate(t.Context(), b.Mem, TokenParams{Name: "x", Role: trigger.RoleViewer, TenantID: "acme"})
	require.NoError(t, err)
	require.NotEqual(t, text, again)
}
