package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// standInAgent prints how it was called.
const standInAgent = `#!/bin/sh
printf 'called: %s' "$(basename "$0")"; printf ' [%s]' "$@"
echo " trust=$GEMINI_CLI_TRUST_WORKSPACE branch=$(git branch --show-current) input=$(tr '\n' '|')"
triggerd mcp --run-only < /dev/null
`

// Each recipe for a local agent runs as it is printed, with a stand-in for the agent.
func TestLocalAgentRecipes(t *testing.T) {
	t.Parallel()
	want := map[string]string{
		"claude": "[-p] [--permission-mode] [acceptEdits] [--allowedTools] [mcp__triggerd] trust=",
		"codex":  "[exec] [--sandbox] [workspace-write] [-] trust=",
		"gemini": "[--approval-mode] [auto_edit] trust=true",
	}
	page, err := os.ReadFile("../../docs/recipes.md")
	require.NoError(t, err)
	lines := regexp.MustCompile(`(?m)^triggerd bots run .*$`).FindAllString(strings.ReplaceAll(string(page), "\\\n", ""), -1)
	require.Len(t, lines, len(want))
	s := newScriptSite(t)
	s.ok(t, "bots", "create", "coder", "--kind", "pull")
	s.ok(t, "subs", "edit", "ship", "--bot", "coder")
	repo, bin := newRepository(t), t.TempDir()
	for agent := range want {
		require.NoError(t, os.WriteFile(filepath.Join(bin, agent), []byte(standInAgent), 0o700))
	}
	for _, line := range lines {
		s.ok(t, "cards", "create", "It's `broken`", "--body=--yolo $(exit 1)", "--board", "work", "--column", "ready")
		runner, out := spawn(t, "cd "+repo+"; PATH="+bin+`:$(dirname "$0"):$PATH; exec `+line+" "+strings.Join(s.flags, " "))
		out.await(t, ": done")
		stopRunner(t, runner)
		agent := find(t, out.String(), `called: (\w+)`)
		require.Regexp(t, regexp.QuoteMeta(agent+" "+want[agent])+" branch=triggerd/coder/work-\\S+ input=# work-\\d: It's `broken`"+`\|\|> --yolo \$\(exit 1\)\|\n`, out.String())
		require.NotContains(t, out.String(), "No tools")
		delete(want, agent)
	}
	require.Empty(t, want)
}
