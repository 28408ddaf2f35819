package web

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// Only the column Ready starts the agent. The workflow's other triggers wait for a pull request.
func TestWorkflow_PagesSayWhatItDoes(t *testing.T) {
	t.Parallel()
	s := setup(t)
	v := s.as(t, trigger.RoleEditor)
	planBoard(t, s, v)
	v.post(t, "/w/acme/workflow?board=plan")

	board := v.get(t, "/w/acme/boards/plan").Body
	require.Equal(t, 1, strings.Count(board, "Any card starts"))
	require.Equal(t, 1, strings.Count(board, "col armed"))
	require.NotContains(t, board, "may fire")

	list := v.get(t, "/w/acme/triggers")
	list.shows(t, "has its pull request merged, and no pull request is open, move")
	require.NotContains(t, list.Body, "open_pull_requests")

	commands := v.get(t, "/w/acme/workflow?board=plan")
	commands.shows(t, "with your token")
	require.NotContains(t, commands.Body, "/w/acme/settings", "only an admin can open it")
}
