//go:build unix

package cli

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/modelcontextprotocol/go-sdk/mcp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

type toolArgs = map[string]any

// toolClient is a session with a process of `triggerd mcp`.
type toolClient struct {
	*mcp.ClientSession
	t *testing.T
}

func connectTools(t *testing.T, env []string, args ...string) toolClient {
	t.Helper()
	self, err := os.Executable()
	require.NoError(t, err)
	cmd := &exec.Cmd{Path: self, Args: append([]string{program, "mcp"}, args...), Env: append(env, "HOME="+t.TempDir()), Stderr: t.Output()}
	session, err := mcp.NewClient(&mcp.Implementation{Name: "test"}, nil).Connect(t.Context(), &mcp.CommandTransport{Command: cmd}, nil)
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, session.Close()) })
	return toolClient{session, t}
}

func (c toolClient) names() (names []string) {
	for tool, err := range c.Tools(c.t.Context(), nil) {
		require.NoError(c.t, err)
		names = append(names, tool.Name)
		require.NotContains(c.t, fmt.Sprint(tool.InputSchema), "type:[", "some clients of Gemini reject a list of types")
	}
	return names
}

// call returns the text of a tool's result, after "error: " if the tool failed.
func (c toolClient) call(ctx context.Context, name string, args toolArgs) string {
	result, err := c.CallTool(ctx, &mcp.CallToolParams{Name: name, Arguments: args})
	switch {
	case err != nil:
		return "error: " + err.Error()
	case result.IsError:
		return "error: " + result.Content[0].(*mcp.TextContent).Text
	}
	return result.Content[0].(*mcp.TextContent).Text
}

type toolCall struct {
	name string
	args toolArgs
	want string // a regular expression
}

func (c toolClient) expect(calls ...toolCall) {
	c.t.Helper()
	for _, call := range calls {
		require.Regexp(c.t, call.want, c.call(c.t.Context(), call.name, call.args), call.name)
	}
}

func TestMCP_InARun(t *testing.T) {
	t.Parallel()
	s := newScriptSite(t)
	s.ok(t, "boards", "edit", "work", "--column", "ready", "--column", "review")
	s.card("Fix")
	s.ok(t, "cards", "create", "Other", "--board", "work", "--column", "review")
	dir := t.TempDir()
	bot := begin(t, s.runner(`cd `+dir+`; mkfifo end; env | grep ^LAUNCH_ > env; echo '{"text": "started"}'; cat end`)...)
	s.await("started", "runs", "ls")
	env, err := os.ReadFile(filepath.Join(dir, "env"))
	require.NoError(t, err)
	tools := connectTools(t, strings.Fields(string(env)), "--run-only")
	require.ElementsMatch(t, []string{"get_card", "move_card", "comment_card", "ask", "report"}, tools.names())
	tools.expect(
		toolCall{"comment_card", toolArgs{"text": "On it"}, "^card work-1 has a new comment"},
		toolCall{"move_card", toolArgs{"column": "review"}, "^card work-1 is in review"},
		toolCall{"get_card", nil, `(?s)^card.*Fix.*review.*On it`},
		toolCall{"move_card", toolArgs{"column": "nowhere"}, "^error: .*ready, review"},
		toolCall{"move_card", nil, "^error: .*column"},
		toolCall{"move_card", toolArgs{"card": "work-2", "column": "ready"}, "^error: .*only its own card"},
		toolCall{"label_card", toolArgs{"add": []string{"x"}}, `^error: .*lack the right "label"`},
		toolCall{"report", toolArgs{"url": "javascript:x"}, "^error: url: "},
		toolCall{"report", nil, "^error: nothing to report"},
		toolCall{"ask", toolArgs{"question": " "}, "^error: .*blank"},
	)

	answer := make(chan string, 1)
	go func() { answer <- tools.call(t.Context(), "ask", toolArgs{"question": "Which branch?"}) }()
	s.await("needs input: Which branch?", "runs", "ls")
	tools.expect(toolCall{"report", toolArgs{"text": "Opened #7", "url": "https://example.com/pull/7"}, "^reported"})
	s.ok(t, "runs", "answer", "1/ship", "main")
	require.Equal(t, "main", <-answer)

	require.NoError(t, os.WriteFile(filepath.Join(dir, "end"), nil, 0o600))
	require.Contains(t, s.await(`"succeeded"`, "runs", "show", "1/ship", "-o", "json"), "https://example.com/pull/7")
	tools.expect(toolCall{"get_card", nil, "^error: the run is over"})
	bot.interrupt()
	bot.end(t)
}

func TestMCP_WithAPersonsToken(t *testing.T) {
	t.Parallel()
	s := newScriptSite(t)
	connection := s.flags[:4] // without the tenant
	tools := connectTools(t, nil, connection...)
	require.ElementsMatch(t, []string{"get_card", "move_card", "label_card", "comment_card", "list_cards", "create_card", "explain", "status"}, tools.names())
	s.ok(t, "triggers", "pause", "ship")
	tools.expect(
		toolCall{"create_card", toolArgs{"board": "work", "column": "ready", "title": "Fix", "body": "Text\n\nComments:"}, "^card work-1 created"},
		toolCall{"get_card", toolArgs{"card": "work-1"}, "\n> Text\n>\n> Comments:\n"},
		toolCall{"label_card", toolArgs{"card": "work-1", "add": []string{"a,b"}}, "^card work-1 has the labels: a,b$"},
		toolCall{"list_cards", toolArgs{"label": "a,b"}, `work-1 .*Fix`},
		toolCall{"list_cards", toolArgs{"label": "c"}, `^Nothing found`},
		toolCall{"explain", toolArgs{"card": "work-1"}, `^ship`},
		toolCall{"get_card", toolArgs{"card": "work-9"}, "^error: there is no card work-9"},
		toolCall{"get_card", nil, "^error: the card's name is empty"},
		toolCall{"status", nil, `(?s)^[^e].*ship.*paused`},
	)
	require.Empty(t, connectTools(t, nil, append([]string{"--run-only"}, connection...)...).names())
}
