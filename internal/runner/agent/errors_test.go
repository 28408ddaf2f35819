//go:build unix

package agent

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/runner/cause"
	"github.com/triggerd/triggerd/internal/testing/acptest"
)

// codexFails is what Codex sends before it reports an error as its message.
var codexFails = step{Update: `{"sessionUpdate": "session_info_update", "_meta": {"codex": {"threadStatus": {"type": "systemError"}}}}`}

func TestW26_ACardsErrorGetsOneNewConversation(t *testing.T) {
	t.Parallel()
	for _, steps := range [][]step{
		{{Error: "Prompt is too long"}},
		{{Error: "The stream is too long", Code: 500}},
		{codexFails, {Say: "The input is too long"}, {Stop: "end_turn"}},
	} {
		always := newCard(t, acptest.Script{Turns: []acptest.Turn{{When: "Fix the login", Steps: steps}}}, Params{})
		err := always.failure()
		require.ErrorContains(t, err, "is too long")
		require.Equal(t, cause.Card, cause.Of(err))
		require.Len(t, always.script.Texts("session/new"), 3, "the probe has its own")

		resumed := newCard(t, acptest.Script{Turns: []acptest.Turn{{Steps: []step{{Say: "Done."}}}, {When: laterRound, Steps: steps}}}, Params{})
		resumed.result()
		require.Equal(t, "Done.", resumed.result())
		require.Equal(t, resumed.script.Prompts()[0], resumed.script.Prompts()[3], "the whole story")
	}
}

func TestALostLoginSaysHowToLogIn(t *testing.T) {
	t.Parallel()
	for name, rejects := range map[string]step{"gemini": {Error: "denied", Code: 401}, "opencode": {Error: "Internal error: invalid x-api-key"}} {
		script := does(rejects)
		script.Dialect = acptest.Dialect(name)
		c := newCard(t, script, Params{Agent: name})
		err := c.failure()
		require.Equal(t, cause.Login, cause.Of(err))
		require.ErrorContains(t, err, "To log in, run on the runner's machine: "+name)
		require.Len(t, c.script.Prompts(), 1)
	}
}
