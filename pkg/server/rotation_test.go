package server

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/testing/servertest"
)

// During a rotation, deliveries are accepted with either secret.
func TestAHooksSecretIsRotated(t *testing.T) {
	t.Parallel()
	b := setup(t)
	admin := b.token(t, "")
	ping := func(hook, secret string) int {
		return b.deliver(t, delivery{hook: hook, event: "ping", body: servertest.Payload(t, "ping"), secret: secret}).Status
	}
	status, old := b.Raw(t, admin, "POST", "acme/hooks", `{"name":"fresh","provider":"github","board":"issues","columns":{"open":"todo","closed":"done"}}`)
	require.Equal(t, 201, status)
	var hook api.Hook
	for _, h := range as[api.Page[api.Hook]](t, 200, b.get(t, admin, "/v1/tenants/acme/hooks")).Items {
		if h.Name == "fresh" {
			hook = h
		}
	}
	require.Equal(t, "/v1/tenants/acme/hooks/"+hook.Name, hook.Path)
	at := "acme/hooks/" + hook.Name
	require.Equal(t, 200, ping(hook.Name, old))
	status, next := b.Raw(t, admin, "POST", at+"/secret", "{}")
	require.Equal(t, 200, status)
	require.Equal(t, 200, ping(hook.Name, old))
	require.Equal(t, 200, ping(hook.Name, next))
	require.Equal(t, 401, ping(hook.Name, servertest.HookSecret))
	require.Equal(t, 204, b.send(t, admin, "DELETE", "/v1/tenants/"+at+"/secret/previous", "", "").Status)
	require.Equal(t, 401, ping(hook.Name, old))
	require.Equal(t, 200, ping(hook.Name, next))
	status, third := b.Raw(t, admin, "POST", at+"/secret", "")
	require.Equal(t, 200, status)
	require.Equal(t, 204, b.send(t, admin, "DELETE", "/v1/tenants/"+at+"/secret/next", "", "").Status)
	require.Equal(t, 401, ping(hook.Name, third))
	require.Equal(t, 200, ping(hook.Name, next))

	require.Equal(t, 200, b.send(t, admin, "DELETE", "/v1/tenants/"+at, "", "").Status)
	require.Equal(t, 404, ping(hook.Name, next))
}

// If the next secret can't be opened, deliveries that are signed with the current one
// are accepted. All others are answered 503, because they can't be verified.
func TestANextSecretThatCannotBeOpened(t *testing.T) {
	t.Parallel()
	b := setup(t)
	hook, err := b.Mem.Hooks().Get(t.Context(), "acme", servertest.HookID)
	require.NoError(t, err)
	hook.NextSecret, hook.Revision = "v1:00000000:AAAA", 2
	require.NoError(t, b.Mem.Hooks().Save(t.Context(), hook))
	require.Equal(t, 200, b.deliver(t, delivery{event: "ping", body: servertest.Payload(t, "ping")}).Status)
	requireUnavailable(t, b.deliver(t, delivery{event: "ping", body: servertest.Payload(t, "ping"), secret: servertest.OtherSecret}))
}

// A deleted tenant's hooks are not found, even before its data is removed.
func TestHooksOfADeletedTenant(t *testing.T) {
	t.Parallel()
	b := setup(t)
	require.Equal(t, 202, b.send(t, b.token(t, ""), "DELETE", "/v1/tenants/acme", "", "").Status)
	require.Equal(t, 404, b.deliver(t, delivery{body: servertest.Payload(t, "issues.opened")}).Status)
}
