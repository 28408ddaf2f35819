package cli

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestEventsSend(t *testing.T) {
	t.Parallel()
	o := atWorkBoard(t)
	o.ok(t, "cards", "create", "One", "--board", "work", "--column", "todo", "--link", "build:7")
	path := filepath.Join(t.TempDir(), "data.json")
	require.NoError(t, os.WriteFile(path, []byte("{\n  \"id\": 9007199254740993\n}\n"), 0o600))

	send := []string{"events", "send", "ci.failed", "--id", "7", "--card", "build:7", "--event-data"}
	require.Equal(t, "event 2 sent\n", o.ok(t, append(send, "@"+path)...))
	require.Contains(t, o.ok(t, append(send, `{"id":9007199254740993}`)...), "event 2 was sent before")
	require.Contains(t, o.refused(t, append(send, `{"id":1}`)...), "already used")
	require.Regexp(t, `(?s)work-1.*ci.failed.*\{"id":9007199254740993\}`, o.ok(t, "events", "show", "2"))
	require.Contains(t, o.refused(t, "events", "send", "ci.failed", "--data", `{"id":1}`), "--event-data")
	require.Equal(t, "event 3 sent\n", o.ok(t, "events", "send", "ci.passed"))
}

func TestWebhookHookFromFlags(t *testing.T) {
	t.Parallel()
	o := atWorkBoard(t)
	require.Contains(t, o.ok(t, "connections", "create", "ci", "--provider", "webhook", "--auth", "bearer", "--event-kind", "ci.failed"), "/v1/tenants/acme/hooks/ci")
	o.ok(t, "connections", "edit", "ci", "--event-id", "${data.id}")
	hook := parsed[api.Hook](t, o.ok(t, "connections", "show", "ci", "-o", "json"))
	require.Equal(t, trigger.AuthBearer, hook.Auth)
	require.Equal(t, trigger.HookEvent{ID: "${data.id}", Kind: "ci.failed"}, hook.Event)
	require.JSONEq(t, `{"items":[]}`, o.ok(t, "connections", "deliveries", "ci", "-o", "json"))
}
