package web

import (
	"encoding/json"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (s *site) applyFile(t *testing.T, token, file string) {
	t.Helper()
	body, err := json.Marshal(api.ApplyBody{File: file})
	require.NoError(t, err)
	s.do(t, token, http.MethodPost, "/apply", string(body), nil)
}

func TestPagesPreferTitles(t *testing.T) {
	t.Parallel()
	const title = "Bills &lt;i&gt;go~to Maria"
	s := setup(t)
	s.run(t)
	v, token := s.as(t, trigger.RoleEditor), s.token(t, trigger.RoleEditor)
	s.do(t, token, http.MethodPost, "/subscriptions",
		`{"name":"bill","title":"Bills <i>go~to Maria","on":{"board":"issues"},"if":{"labels_all":["billing"]},"do":{"assign":["maria"]}}`, nil)
	card := "/w/acme/cards/" + s.cardIn(t, token, "Invoice", "todo", "billing")
	v.until(t, card, "<b>"+title+"</b> assigned")
	require.NotContains(t, v.get(t, card).Body, "<b>bill</b>")

	runs := v.until(t, "/w/acme/runs?trigger=bill", "Assigned")
	runs.shows(t, "An action of "+title)
	require.Contains(t, runs.Body, `<option value="bill" selected>`+title)
	require.NotContains(t, runs.Body, "The action was applied")
	v.get(t, "/w/acme/runs/1,bill").shows(t, "An action of "+title)
	v.get(t, "/w/acme/triggers?text=bills").shows(t, title)
	v.get(t, "/w/acme/boards/issues").shows(t, title)
	v.get(t, "/w/acme/triggers/bill/run-all").shows(t, "Run "+title)
	v.get(t, "/w/acme/triggers/bill/undo").shows(t, "Undo "+title)

	v.post(t, "/w/acme/triggers/bill/pause").shows(t, "Paused "+title+".")
	v.get(t, "/w/acme/overview").shows(t, "The trigger "+title+" is paused")
	s.cardIn(t, token, "Another invoice", "todo", "billing")
	v.until(t, "/w/acme/attention", title+": ")
}

func TestButtonsSayThatAFileRevertsThem(t *testing.T) {
	t.Parallel()
	const reverted = "A file manages this trigger: the next apply reverts the change"
	s := setup(t)
	v, token := s.as(t, trigger.RoleEditor), s.token(t, trigger.RoleEditor)
	s.do(t, token, http.MethodPost, "/subscriptions", shipTrigger, nil)
	require.NotContains(t, v.post(t, "/w/acme/triggers/ship/disable").Body, reverted)
	require.NotContains(t, v.get(t, "/w/acme/triggers").Body, "Managed by a file")

	s.applyFile(t, token, `{"triggers":[`+shipTrigger+`]}`)
	v.get(t, "/w/acme/triggers").shows(t, "Managed by a file")
	require.NotContains(t, v.post(t, "/w/acme/triggers/ship/pause").Body, reverted, "apply keeps a pause")
	for _, change := range []string{"disable", "enable", "delete"} {
		v.post(t, "/w/acme/triggers/ship/"+change).shows(t, reverted)
	}
}

func TestNoFileManagesWhatThePagesSetUp(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v, token := s.as(t, trigger.RoleEditor), s.token(t, trigger.RoleEditor)
	s.do(t, token, http.MethodPost, "/practice", "", nil)
	planBoard(t, s, v)
	v.post(t, "/w/acme/workflow?board=plan")
	triggers, err := s.Mem.Subscriptions().List(t.Context(), "acme")
	require.NoError(t, err)
	require.Greater(t, len(triggers), 1)
	for i := range triggers {
		require.False(t, triggers[i].ManagedByFile, triggers[i].ID)
	}
}
