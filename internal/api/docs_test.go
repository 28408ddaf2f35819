package api

import (
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/manual"
	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

const apiExamples = "docs/reference/api.md"

var boardLine = regexp.MustCompile(`^api(?: -H 'If-Match: ETAG')?(?: -X ([A-Z]+))? "\$API(/[^"]*)"(?: -d '([^']*)')?$`)

// An editor can make the example calls for boards and cards, in their order except for the deletions.
func TestCallsOfTheBoardDocs(t *testing.T) {
	t.Parallel()
	text := manual.Read(t, apiExamples).Section(t, "Boards and cards")
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "ops")
	calls, deletes := 0, []string{}
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); !strings.HasPrefix(line, "api ") {
			continue
		}
		m := boardLine.FindStringSubmatch(line)
		require.NotNil(t, m, "this test can't read: %s", line)
		calls++
		method, path, body := m[1], acme+m[2], m[3]
		match := ""
		switch {
		case strings.Contains(line, "If-Match"):
			match = "*"
		case method == "":
			method = http.MethodGet
		case method == http.MethodDelete:
			deletes = append(deletes, path)
			continue
		}
		a := b.send(t, editor, method, path, match, body)
		require.Less(t, a.Status, 300, "%s\n%s", line, a.Body)
		require.NotContains(t, a.Body, `"refused"`, line)
		if method == http.MethodPost && m[2] == "/cards" {
			require.Equal(t, "plan-1", as[Card](t, 201, a).Name)
			require.Equal(t, "plan-2", as[Card](t, 201, b.send(t, editor, method, path, "", `{"board":"plan","column":"done","title":"Other"}`)).Name)
		}
	}
	for _, path := range append(deletes[1:], acme+"/cards/plan-2", deletes[0]) {
		require.Less(t, b.send(t, editor, http.MethodDelete, path, "", "").Status, 300, path)
	}
	require.Greater(t, calls, 15)
}

var curlLine = regexp.MustCompile(`^api(?: -X ([A-Z]+))? "\$API(/[^"]*)"(?: -d '([^']*)')?$`)

// An editor can make the example calls for launches.
func TestCallsOfTheOpsDocs(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	text := manual.Read(t, apiExamples).Section(t, "Launches")
	// By itself, curl's -d sends the Content-Type of a form.
	require.Regexp(t, `(?m)^api\(\) \{ curl .* -H 'Content-Type: application/json' "\$@"; \}$`, manual.Read(t, apiExamples).Text)
	calls := 0
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); !strings.HasPrefix(line, "api ") {
			continue
		}
		m := curlLine.FindStringSubmatch(line)
		require.NotNil(t, m, "this test can't read: %s", line)
		calls++
		b := setup(t)
		b.Subscribe(t)
		state := trigger.StateFailed
		if strings.Contains(line, "/resolve") {
			state = trigger.StateReconcile
		}
		b.rowIn(t, 1, state, func(e *trigger.Effect) {
			if state == trigger.StateReconcile {
				e.DeliveryStartedAt = time.Date(2026, 11, 30, 9, 33, 48, 111e6, time.UTC)
			}
		})
		bulk, err := b.api.Dead.BulkPrepare(t.Context(), ops.BulkParams{
			TenantID: "acme", Action: trigger.ActionReplay, Filter: trigger.EffectFilter{State: trigger.StateFailed}, By: "x",
		})
		require.NoError(t, err)
		fill := strings.NewReplacer("ship~m2x7ab", "greet", "ship", "greet", "BULK", bulk.ID, "DIGEST", bulk.Digest, "fixer", servertest.BotID)
		c := call{method: m[1], path: "/v1/tenants/acme" + fill.Replace(m[2]), body: fill.Replace(m[3])}
		if c.method == "" {
			c.method = http.MethodGet
		}
		a := b.write(t, b.role(t, trigger.RoleEditor, "acme", "ops"), c)
		require.Less(t, a.Status, 300, "%s\n%s", line, a.Body)
	}
	require.Greater(t, calls, 10)
}

var storyLine = regexp.MustCompile(`^api(?: -X ([A-Z]+))?(?: -H 'If-Match: ([^']+)')? "\$API(/[^"]*)"(?: -d '([^']*)')?$`)

// The example calls for the configuration work in their order.
func TestCallsOfTheSubscriptionsDoc(t *testing.T) {
	t.Parallel()
	text := manual.Read(t, apiExamples).Section(t, "Configuration")
	b := setup(t)
	b.board(t, "plan", "todo", "done")
	b.board(t, "roadmap", "next")
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	calls := 0
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); !strings.HasPrefix(line, "api ") {
			continue
		}
		m := storyLine.FindStringSubmatch(line)
		require.NotNil(t, m, "this test can't read: %s", line)
		calls++
		method := m[1]
		if method == "" {
			method = http.MethodGet
		}
		a := b.ask(t, editor, method, "acme"+m[3], m[4], strings.Replace(m[2], "ETAG", "*", 1))
		require.Less(t, a.Status, 300, "%s\n%s", line, a.Body)
	}
	require.Greater(t, calls, 18)
}
