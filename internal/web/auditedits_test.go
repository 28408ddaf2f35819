package web

import (
	"encoding/json"
	"net/http"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestAuditShowsATriggersOldValues(t *testing.T) {
	t.Parallel()
	before := json.RawMessage(`{"name":"ship","if":{"labels_all":["a","b"]},"do":{"move":"review"},"args":{"key":"old-token"},"status":{"revision":1}}`)
	after := json.RawMessage(`{"name":"ship","title":"Ship it","if":{"labels_all":["a"]},"do":{"move":"doing"},"args":{"key":"new-token"},"status":{"revision":2}}`)
	row := changeOf(&api.AuditEntry{Changes: []api.AuditChange{
		{Kind: "subscription", Name: "ship", Before: before, After: after},
		{Kind: "subscription", Name: "created", After: after},
		{Kind: "subscription", Name: "paused", Before: after, After: after},
	}})
	require.Equal(t, []string{
		"ship (What it sends: changed; Move to: review → doing; Has the label: a, b → a; Title: none → Ship it)", "created", "paused",
	}, row.Of)
}

func TestTheAuditPageSaysWhatWasDoneAndWhy(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newHexSite(t)
		admin := s.as(t, trigger.RoleAdmin)
		s.post(s.editor, "/bots", `{"name":"crm","url":"https://crm.example/old","headers":{"X-Team":"blue"}}`)
		s.replace("/bots/crm", `{"name":"crm","url":"https://crm.example/old","rate":"5/s","headers":{"X-Team":"green"}}`)
		admin.post(t, "/w/acme/bots/crm/pause", "note", "The CRM moves today")
		admin.post(t, "/w/acme/bots/absent/pause")
		admin.post(t, "/w/acme/bots/new", "name", "app", "kind", "pull")
		admin.post(t, "/w/acme/new-board", "name", "work", "columns", "Open, Done")
		admin.post(t, "/w/acme/boards/work/columns", "add", "Review")
		admin.post(t, "/w/acme/settings/invite", "person", "maria", "access", "viewer")
		admin.post(t, "/w/acme/settings/limits", "member_limits.triggers", "7", "etag", "*")
		operator, err := client.New(client.Params{Handler: s.api, Token: s.token(t, trigger.RoleAdmin), Once: true})
		require.NoError(t, err)
		_, err = operator.Do(t.Context(), client.Request{Method: http.MethodPut, Path: client.Path("pause"), Body: api.NoteBody{Note: "Upgrade"}}, nil)
		require.NoError(t, err)
		s.settle()

		admin.get(t, "/w/acme/settings?object=bot").shows(t,
			"crm (Headers, X-Team: changed; Rate: none → 5/s)", "crm (Reason: The CRM moves today)",
			"pause bot absent (refused)", "create bot app (refused)")
		admin.get(t, "/w/acme/settings?object=board").shows(t, "work (Columns: Open, Done (terminal) → Open, Review, Done (terminal))")
		admin.get(t, "/w/acme/settings?log=fleet").shows(t,
			"maria (viewer in acme)", "pause fleet (Reason: Upgrade)", "(Member limits, triggers: none → 7)")
	})
}
