package api

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/trigger"
)

func TestConnectJiraCreatesItsUsualColumns(t *testing.T) {
	t.Parallel()
	b := setup(t)
	editor := b.role(t, trigger.RoleEditor, "acme", "e")
	made := body[Connected](t, b.ask(t, editor, "POST", "acme/connect", `{"provider":"jira","follow":["https://acme.atlassian.net/browse/ENG"]}`, ""), 200)
	require.Equal(t, trigger.HookColumns{Open: "to-do", Closed: "done", NotPlanned: "dropped"}, made.Hook.Columns)
}
