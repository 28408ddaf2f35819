package web

import (
	"html"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestANewBoardGetsTheWorkflowInOneStep(t *testing.T) {
	t.Parallel()
	const board, page, offer = "/w/acme/boards/plan", "/w/acme/workflow?board=plan", "Add the workflow"
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	planBoard(t, s, v)
	require.Regexp(t, `action="/w/acme/workflow\?board=plan">.*`+offer, v.get(t, board).Body)
	require.Contains(t, v.get(t, "/w/acme/triggers/new").Body, `href="`+page+`"`)
	require.Contains(t, v.get(t, "/w/acme/workflow").Body, "It adds: bot agent, trigger start,", "the board that was seen last")

	viewer := s.as(t, trigger.RoleViewer)
	require.NotContains(t, viewer.get(t, board).Body+viewer.get(t, page).Body, offer)
	viewer.post(t, page)
	require.Contains(t, v.get(t, page).Body, offer, "a viewer has added nothing")

	done := html.UnescapeString(v.post(t, page).Body)
	require.Contains(t, done, ">triggerd bots run --bot agent --agent claude --pull-request --check ")
	require.Contains(t, done, ">triggerd init && triggerd bots run<")
	require.Contains(t, done, "move a card to Ready")
	require.Contains(t, done, "arrive only through a ", "the board has no connection")
	require.NotContains(t, done+v.get(t, board).Body, offer)
	require.Equal(t, trigger.EventFilter{BoardID: "plan", To: "ready"}, s.savedTrigger(t, "start").On)
	require.Equal(t, http.StatusNotFound, v.get(t, "/w/acme/workflow?board=none").Status)
}

// The editor can show and save each trigger of the workflow.
func TestTheWorkflowSurvivesTheEditor(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	planBoard(t, s, v)
	v.post(t, "/w/acme/workflow?board=plan")
	for _, name := range []string{"start", "fix", "revise", "finish", "back"} {
		before := s.savedTrigger(t, name)
		require.Equal(t, http.StatusOK, v.submit(t, v.get(t, "/w/acme/triggers/"+name), "base").Status)
		require.Equal(t, before, s.savedTrigger(t, name))
	}
}
