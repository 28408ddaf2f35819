//go:build soak && unix

package cli

import (
	"os"
	"os/exec"
	"testing"

	"github.com/stretchr/testify/require"
)

// The official TypeScript client lists and calls the tools, inside a run and with a person's token.
func TestSoakMCPTypeScriptClient(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/mcpclient")))
	install := exec.CommandContext(t.Context(), "npm", "ci", "--no-audit", "--no-fund", "--prefer-offline")
	install.Dir = dir
	output, err := install.CombinedOutput()
	require.NoError(t, err, "%s", output)

	s := newScriptSite(t, "--may", "read,move,label,comment")
	s.ok(t, "boards", "edit", "work", "--column", "ready", "--column", "review")
	s.card("Fix")
	bot := begin(t, s.runner(`set -e; cd `+dir+`
CALLS='[{"name": "get_card"}, {"name": "ask", "arguments": {"question": "Which branch?"}},
	{"name": "label_card", "arguments": {"add": ["seen"]}}, {"name": "comment_card", "arguments": {"text": "Done"}},
	{"name": "move_card", "arguments": {"column": "nowhere"}}, {"name": "move_card", "arguments": {"column": "review"}},
	{"name": "report", "arguments": {"url": "https://example.com/pull/7"}}]' node client.mjs
CALLS='[{"name": "list_cards"}, {"name": "explain", "arguments": {"card": "work-1"}}, {"name": "status"}]' \
	HOME=`+dir+` XDG_CONFIG_HOME= LAUNCH_REPORT_URL= TRIGGERD_SERVER=`+s.flags[1]+` TRIGGERD_TOKEN_FILE=`+s.flags[3]+` node client.mjs`)...)
	s.await("needs input: Which branch?", "runs", "ls")
	s.ok(t, "runs", "answer", "1/ship", "main")
	bot.err.await(t, "work-1: done")
	for _, want := range []string{
		"tools: ask comment_card get_card label_card move_card report\n", `get_card returned: .*Fix`, `ask returned: "main"`,
		`label_card returned: .*seen`, `comment_card returned`, `move_card failed: "column: .*ready, review`, `move_card returned: .*review`, `report returned`,
		"tools: comment_card create_card explain get_card label_card list_cards move_card status\n",
		`list_cards returned: .*work-1.*Fix.*review`, `explain returned: "ship`, `status returned: "No problems`,
	} {
		require.Regexp(t, want, bot.err.String())
	}
	require.Contains(t, s.await(`"succeeded"`, "runs", "show", "1/ship", "-o", "json"), "https://example.com/pull/7")
	bot.interrupt()
	bot.end(t)
}
