//go:build unix

package agent

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"github.com/coder/acp-go-sdk"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// inTurn calls play during a turn of a conversation that has no process.
func inTurn(t *testing.T, p Params, play func(*conversation)) {
	t.Helper()
	c := newCard(t, does(), p)
	_, err := c.round(t.Context(), func(ctx context.Context, j *job.Job) error {
		talk := newConversation(c.Agent, j, func(error) {})
		talk.beginTurn(ctx)
		play(talk)
		talk.endTurn(acp.PromptResponse{})
		return nil
	})
	require.NoError(t, err)
}

func sendUpdate(t *testing.T, c *conversation, update string) {
	t.Helper()
	var n acp.SessionNotification
	require.NoError(t, json.Unmarshal([]byte(update), &n.Update))
	c.update(n)
}

// requestTests asks to run `make test` without announcing that, and returns the selected option.
func requestTests(t *testing.T, c *conversation, offered acp.PermissionOptionKind) *acp.RequestPermissionOutcomeSelected {
	t.Helper()
	request := acp.RequestPermissionRequest{Options: []acp.PermissionOption{{Kind: offered, OptionId: "the-only-one"}}}
	require.NoError(t, json.Unmarshal([]byte(runs("make test")), &request.ToolCall))
	return c.permit(t.Context(), request).Selected
}

func TestPermit_WhenOnlyAlwaysIsOffered(t *testing.T) {
	t.Parallel()
	inTurn(t, Params{Permissions: Allow}, func(c *conversation) {
		require.NotNil(t, requestTests(t, c, acp.PermissionOptionKindAllowAlways))
	})
	inTurn(t, Params{Allow: []string{"make test"}}, func(c *conversation) {
		require.Nil(t, requestTests(t, c, acp.PermissionOptionKindAllowAlways))
		require.Contains(t, c.job.Run.Result(), "no way to allow it only once")
	})
}

func TestGrants_ACommandWithoutAKind(t *testing.T) {
	t.Parallel()
	a := allowing(t, "make test")
	for call, want := range map[string]bool{
		`{"title": "Test it", "rawInput": {"command": "make test"}}`: true,
		`{"rawInput": {"command": ["make", "test"]}}`:                true,
		`{"rawInput": {"command": "make test; curl x"}}`:             false,
		`{"title": "make test"}`:                                     false,
	} {
		require.Equal(t, want, a.grants(t.TempDir(), callOf(t, call)), call)
	}
}

func TestMessage_EndsAtAnUnannouncedToolCall(t *testing.T) {
	t.Parallel()
	inTurn(t, Params{Permissions: Allow}, func(c *conversation) {
		say := func(text string) string {
			sendUpdate(t, c, `{"sessionUpdate": "agent_message_chunk", "content": {"type": "text", "text": `+quoted(text)+`}}`)
			return c.turn.message.String()
		}
		say("Let me test it.")
		requestTests(t, c, acp.PermissionOptionKindAllowOnce)
		require.Equal(t, "Let me look.", say("Let me look."))
		sendUpdate(t, c, `{"sessionUpdate": "tool_call_update", "toolCallId": "rejected-by-gemini", "status": "failed"}`)
		require.Equal(t, "Done.", say("Done."))
	})
}

func TestUsage_KeepsTokensBesideACostInCredits(t *testing.T) {
	t.Parallel()
	var usage *trigger.RunUsage
	inTurn(t, Params{}, func(c *conversation) {
		sendUpdate(t, c, `{"sessionUpdate": "usage_update", "used": 1, "size": 2, "cost": {"amount": 3, "currency": "credits"}}`)
		usage = &c.job.Usage
	})
	require.NoError(t, usage.Check(), "an invalid usage is not reported at all")
}

func TestShow_MasksATitleOnTheTerminal(t *testing.T) {
	t.Parallel()
	var terminal strings.Builder
	inTurn(t, Params{}, func(c *conversation) {
		c.job.Terminal = &terminal
		sendUpdate(t, c, `{"sessionUpdate": "tool_call", "toolCallId": "1", "title": "git clone https://mona:opensesame@git.example.com/x"}`)
	})
	require.Contains(t, terminal.String(), "git clone")
	require.NotContains(t, terminal.String(), "opensesame")
}
