package agent

import (
	"cmp"
	"context"
	"strings"
	"testing"

	"github.com/coder/acp-go-sdk"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/runlog"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/internal/testing/acptest"
)

// withoutTimes returns the entries of a log, other than the runner's own.
func withoutTimes(log string) (texts []string) {
	for _, entry := range runlog.Parse(log) {
		if entry.Kind != runlog.Runner {
			texts = append(texts, strings.TrimSpace(string(entry.Kind)+" "+entry.Title+"\n"+entry.Body))
		}
	}
	return texts
}

func TestW29_TheLogTellsAFailureFromASuccess(t *testing.T) {
	t.Parallel()
	for name, commands := range map[string][2]string{
		"claude":   {"failed sh t 2\nwant 19", "ok sh t 0\nwant 19"},
		"codex":    {"failed sh t 2 (exit status 2)\nwant 19", "ok sh t 0\nwant 19"},
		"opencode": {"failed sh t 2 (exit status 2)\nwant 19", "ok sh t 0\nwant 19"},
		"gemini":   {"ended sh t 2 (exit status unknown)\nwant 19", "ended sh t 0 (exit status unknown)\nwant 19"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCard(t, acptest.Script{Dialect: acptest.Dialect(name), Turns: []acptest.Turn{
				{Steps: []step{
					{Write: "t", Text: "echo want 19 >&2; exit $1"}, {Run: "sh t 2"}, {Say: "I skip it."}, {Run: "sh t 0"}, {Run: "id"}, {Say: "Done."},
				}},
				{When: wasDenied, Steps: []step{{Say: "Done."}}},
			}}, Params{Agent: name, Allow: []string{"sh t"}, Permissions: Deny})
			var log, terminal strings.Builder
			_, err := c.round(t.Context(), func(ctx context.Context, j *job.Job) error {
				j.Log = job.NewLog(&log)
				j.Terminal = &terminal
				return c.Work(ctx, j)
			})
			require.NoError(t, err)
			write := cmp.Or(map[string]string{"codex": "ok Edit t", "opencode": "ok Edit t"}[name], "ok Write t")
			require.Equal(t, []string{write, commands[0], "agent I skip it.", commands[1], "denied id", "agent Done."}, withoutTimes(log.String()))
			require.Regexp(t, `Worktree: /.*\n.*Conversation: \S`, log.String())
			require.NotContains(t, terminal.String(), "Terminal", "a placeholder")
		})
	}
}

func TestLog_HasPlansQuestionsAndUnfinishedCalls(t *testing.T) {
	t.Parallel()
	var log strings.Builder
	inTurn(t, Params{}, func(c *conversation) {
		c.job.Log = job.NewLog(&log)
		const second = `{"content": "Test", "status": "pending", "priority": "low"}`
		for _, update := range []string{
			`"plan", "entries": [{"content": "Fix", "status": "in_progress", "priority": "low"}, ` + second + `]`,
			`"tool_call", "toolCallId": "1", "title": "todowrite", "kind": "other", "status": "completed", "rawInput": {"todos": [{"content": "Fix", "status": "completed", "priority": "low"}, ` + second + `]}`,
			`"tool_call", "toolCallId": "2", "title": "mcp__triggerd__ask", "rawInput": {"question": "Which?"}`,
			`"tool_call_update", "toolCallId": "2", "status": "completed", "rawOutput": "Web"`,
			`"tool_call_update", "toolCallId": "2"`,
			`"tool_call", "toolCallId": "3", "title": "make", "kind": "execute"`,
			`"tool_call_update", "toolCallId": "3", "_meta": {"terminal_output_delta": {"data": "hal"}}`,
			`"tool_call_update", "toolCallId": "3", "_meta": {"terminal_output_delta": {"data": "f"}}`,
		} {
			sendUpdate(t, c, `{"sessionUpdate": `+update+`}`)
		}
	})
	require.Equal(t, []string{
		"plan 0 of 2 done\n[>] Fix\n[ ] Test", "plan 1 of 2 done\n[x] Fix", "question Which?", "reply Web", "ended make (not finished)\nhalf",
	}, withoutTimes(log.String()))
}

func TestUsedModels(t *testing.T) {
	t.Parallel()
	require.Equal(t, "small, large", usedModels(acp.Meta{"quota": []byte(`{"model_usage": [{"model": "small"}, {"model": "large"}]}`)}))
}
