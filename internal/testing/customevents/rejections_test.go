package customevents

import (
	"encoding/hex"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// rejected returns why status and Needs attention name a hook, once it has recorded n deliveries.
func (r *replica) rejected(name string, n int) string {
	r.Helper()
	wait.Until(r, "the recorded deliveries", func() bool { return len(list[trigger.HookDelivery](r, "/hooks/"+name+"/deliveries")) >= n })
	cause := func(troubles []ops.Trouble) string {
		if i := slices.IndexFunc(troubles, func(t ops.Trouble) bool { return t.Kind == ops.TroubleWebhook && t.Hook == name }); i >= 0 {
			return troubles[i].Cause
		}
		return ""
	}
	why := cause(decode[ops.HealthReport](r, r.call(http.StatusOK, "GET "+home+"/status", "")).Troubles)
	require.Equal(r, why, cause(decode[ops.CauseList](r, r.call(http.StatusOK, "GET "+home+"/effects/causes", "")).Hooks))
	return why
}

func TestRejectedWebhooksShowInStatus(t *testing.T) {
	t.Parallel()
	file := inTenant(`
hooks:
  - {name: jira, provider: jira, board: work, server: "https://jira.example", repositories: [APP], columns: {open: todo, closed: done}, secret: {env: SECRET}}
  - {name: linear, provider: linear, board: work, repositories: [APP], columns: {open: todo, closed: done}, secret: {env: SECRET}}
  - {name: gitea, provider: gitea, board: work, server: "https://gitea.example", repositories: [a/b], columns: {open: todo, closed: done}, secret: {env: SECRET}}
  - {name: github, provider: github, board: work, columns: {open: todo, closed: done}, secret: {env: SECRET}}
  - {name: builds, provider: webhook, auth: hmac, secret: {env: SECRET}, event: {kind: "ci.${data.kind}", id: "${data.id}"}}
`)
	headers := func(key, body string) []string {
		sum := hex.EncodeToString(mac(key, body))
		return []string{
			"X-Hub-Signature", "sha256=" + sum, "X-Hub-Signature-256", "sha256=" + sum, "Linear-Signature", sum, "X-Gitea-Signature", sum,
			"X-Github-Event", "issues", "X-Github-Delivery", "1", "X-Gitea-Event", "issues", "Content-Type", "application/json",
		}
	}
	onBothStores(t, func(t *testing.T, store trigger.Store) {
		r := start(t, store, file, "SECRET")
		names := []string{"jira", "linear", "gitea", "github", "builds"}
		for _, name := range names {
			r.deliver(http.StatusUnauthorized, name, "{}", headers("wrong", "{}")...)
		}
		for _, name := range names {
			require.Equal(t, name == "github", r.rejected(name, 1) == "", "%s: only GitHub's requests can be told from a stranger's", name)
			r.deliver(http.StatusBadRequest, name, "[", headers(secret, "[")...)
		}
		for _, name := range names {
			require.NotEmpty(t, r.rejected(name, 2), name)
		}
		build := func(status int, body string) { r.deliver(status, "builds", body, headers(secret, body)...) }
		build(http.StatusUnprocessableEntity, `{"id":1,"kind":"failed","log":"`+strings.Repeat("x", trigger.EventDataMaxBytes)+`"}`)
		build(http.StatusOK, `{"id":2,"kind":"passed"}`)
		for range 25 {
			r.deliver(http.StatusUnauthorized, "builds", "{}")
		}
		require.Contains(t, r.rejected("builds", 23), "at most 131072 bytes")
		build(http.StatusOK, `{"id":3,"kind":"failed"}`)
		require.Empty(t, r.rejected("builds", 24))
	})
}
