//go:build unix

package agent

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/runner/cause"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/internal/testing/acptest"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/trigger"
)

type step = acptest.Step

// card is a card on which nobody writes. The tests of internal/cli have a real server and people.
type card struct {
	*Agent
	script        *acptest.Agent
	t             *testing.T
	url           string
	dir, stateDir string
}

func newCard(t *testing.T, script acptest.Script, p Params) *card {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, `{"stop": false}`) }))
	t.Cleanup(server.Close)
	c := &card{t: t, script: acptest.New(t, script), url: server.URL + "/r/acme/1/ship/0/code", dir: t.TempDir(), stateDir: t.TempDir()}
	if p.Agent == "" {
		p.Agent = c.script.Command
	}
	if p.Settings.Env == nil {
		p.Settings.Env = []string{inlineSettings + `={"model": "large"}`}
	}
	var err error
	c.Agent, err = New(p)
	require.NoError(t, err)
	if script.Dialect != acptest.Plain {
		c.program.command = filepath.Join(c.script.Bin, c.program.command)
		c.timeouts.exit = 0
	}
	return c
}

func does(steps ...step) acptest.Script { return acptest.Script{Turns: []acptest.Turn{{Steps: steps}}} }

// round runs a task for the card.
func (c *card) round(ctx context.Context, task job.Task) (*botkit.Run, error) {
	run, err := botkit.Attach(c.url)
	require.NoError(c.t, err)
	run.Card = &trigger.LaunchCard{Name: "work-1", Title: "Fix the login", Body: "The button does nothing."}
	j, err := job.Begin(run, job.Params{Terminal: io.Discard, EndDetached: true})
	require.NoError(c.t, err)
	defer j.End()
	j.Dir = c.dir
	j.StateDir = c.stateDir
	return run, task(ctx, j)
}

func (c *card) result() string {
	c.t.Helper()
	run, err := c.round(c.t.Context(), c.Work)
	require.NoError(c.t, err)
	return run.Result()
}

func (c *card) failure() error {
	_, err := c.round(c.t.Context(), c.Work)
	return err
}

func TestWork_EachAgentAsksInEveryRound(t *testing.T) {
	t.Parallel()
	for _, name := range Names {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCard(t, acptest.Script{Dialect: acptest.Dialect(name), Turns: []acptest.Turn{
				{Steps: []step{{Say: "First."}, {Write: "a.txt", Text: "a"}, {Run: "touch tested"}, {Run: "touch denied"}, {Say: "Done without it."}}},
				{When: wasDenied, Steps: []step{{Say: "Done without it."}}},
			}}, Params{Agent: name, Allow: []string{"touch tested"}, Permissions: Deny})
			for range 2 {
				require.Equal(t, "Done without it.", c.result())
				require.FileExists(t, filepath.Join(c.dir, "a.txt"))
				require.FileExists(t, filepath.Join(c.dir, "tested"))
				require.NoFileExists(t, filepath.Join(c.dir, "denied"))
			}
			require.Len(t, c.script.Texts("session/new"), 1)
			require.Subset(t, []string{"allow_once", "reject_once"}, c.script.Texts("permission"))
		})
	}
}

func TestWork_GivesUpAfterDenials(t *testing.T) {
	t.Parallel()
	script := does(step{Run: "curl x"})
	script.Dialect = acptest.Codex
	c := newCard(t, script, Params{Agent: "codex", Permissions: Deny})
	require.ErrorContains(t, c.failure(), "its requests were denied")
	require.Len(t, c.script.Prompts(), 1+explanationsMax)
}

func TestWork_PermissionsAllow(t *testing.T) {
	t.Parallel()
	c := newCard(t, does(step{Run: "true; true"}, step{Write: ".git/x"}), Params{Permissions: Allow})
	c.result()
	require.Equal(t, []string{"allow_once", "allow_once"}, c.script.Texts("permission"))
}

func TestWork_ExplainsARequestThatCannotBeShown(t *testing.T) {
	t.Parallel()
	c := newCard(t, acptest.Script{Turns: []acptest.Turn{
		{Steps: []step{{Run: "echo " + strings.Repeat("x", trigger.DetailMaxBytes)}, {Say: "Denied."}}}, {When: "too long"},
	}}, Params{})
	require.Equal(t, "Denied.", c.result())
	require.Equal(t, []string{"reject_once"}, c.script.Texts("permission"))
	require.Len(t, c.script.Prompts(), 2)
}

func TestWork_ReplayedHistoryIsNoResult(t *testing.T) {
	t.Parallel()
	c := newCard(t, acptest.Script{Dialect: acptest.Gemini}, Params{Agent: "gemini"})
	c.result()
	require.Equal(t, "The agent ended its turn without a message.", c.result())
	require.Len(t, c.script.Texts("session/load"), 1)
	require.Contains(t, c.script.Prompts()[1], laterRound)
}

func TestWork_StartsAnewIfTheConversationIsGone(t *testing.T) {
	t.Parallel()
	for _, script := range []acptest.Script{{Forgets: true}, {Before: map[string][]step{"session/resume": {{Exit: 3}}}}} {
		c := newCard(t, script, Params{})
		c.result()
		c.result()
		require.Len(t, c.script.Texts("session/new"), 2)
		require.Equal(t, c.script.Prompts()[0], c.script.Prompts()[1])
		require.Regexp(t, "(?s)tool `ask`.*The button does nothing", c.script.Prompts()[1])
	}
}

func TestWork_Defers(t *testing.T) {
	t.Parallel()
	for want, script := range map[string]acptest.Script{
		"rate limit exceeded": does(step{Say: "Let me see."}, step{Error: "rate limit exceeded", Code: 429}),
		"is at capacity":      does(step{Say: "Let me see."}, step{Say: "Selected model is at capacity.\n\n"}, step{Stop: "end_turn"}),
		"claude auth login":   {Dialect: acptest.Claude, Before: map[string][]step{"session/new": {{Error: "Authentication required", Code: -32000}}}},
	} {
		var deferred *botkit.DeferredError
		require.ErrorAs(t, cause.Verdict(newCard(t, script, Params{Agent: string(script.Dialect)}).failure()), &deferred, want)
		require.Contains(t, deferred.Text, want)
	}
}

func TestWork_Fails(t *testing.T) {
	t.Parallel()
	for want, steps := range map[string][]step{
		`reason "refusal"`:                   {{Say: "I won't."}, {Stop: "refusal"}},
		`reason "cancelled"`:                 {{Stop: "cancelled"}},
		"3); its output is in the run's log": {{Say: "Half"}, {Shell: "echo out of memory >&2"}, {Exit: 3}},
		"a line of more than 8 MiB":          {{Shell: "cat /dev/zero"}},
		"1 MiB that are no ACP messages":     {{Shell: "yes garbage garbage garbage garbage garbage"}},
		"session/prompt is not valid ACP":    {{Shell: `echo '{"jsonrpc": "2.0", "id": 3, "result": 7}'`}, {Hang: true}},
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			c := newCard(t, does(steps...), Params{})
			c.timeouts.exit = 0
			err := c.failure()
			require.ErrorContains(t, err, want)
			require.NotRegexp(t, "out of memory|garbage", err.Error(), "a tracker would publish the diagnostics")
			require.NotErrorAs(t, cause.Verdict(err), new(*botkit.DeferredError))
		})
	}
}

func TestWork_EndsAnAgentThatFloodsItWithRequests(t *testing.T) {
	t.Parallel()
	c := newCard(t, acptest.Script{}, Params{Agent: `yes '{"jsonrpc": "2.0", "id": 1, "method": "fs/read_text_file"}'`})
	require.ErrorContains(t, c.failure(), "too many requests")
}

func TestWork_EndsASilentAgent(t *testing.T) {
	t.Parallel()
	c := newCard(t, does(step{Hang: true}), Params{})
	c.timeouts.silence = 50 * time.Millisecond
	require.ErrorContains(t, c.failure(), "sent nothing for 50ms")
}

func TestWork_SurvivesNoise(t *testing.T) {
	t.Parallel()
	chunk := `{"sessionUpdate": "agent_message_chunk", "content": {"type": "text", "text": "` + strings.Repeat("é", 200) + `"}}`
	result := newCard(t, does(
		step{Shell: `echo '{"id": 3, "state": "failed", "text": "x"}'; echo; echo garbage; head -c 5000000 /dev/zero >&2`},
		step{Update: `{"sessionUpdate": "from_the_future"}`},
		step{Update: chunk, Times: 1500},
		step{Update: strings.Replace(chunk, `é"`, `end"`, 1)},
	), Params{}).result()
	require.Regexp(t, "(?s)^éé.*left out.*éend$", result)
}

func TestWork_StopCancelsAndThenSignals(t *testing.T) {
	t.Parallel()
	for _, ignores := range []bool{false, true} {
		script := does(step{Hang: true})
		script.IgnoresCancel = ignores
		c := newCard(t, script, Params{})
		c.timeouts.cancel = wait.Deadline
		if ignores {
			c.timeouts.cancel = 0
			c.timeouts.exit = 0
		}
		ctx, stop := context.WithCancelCause(t.Context())
		go func() {
			c.script.Await("session/prompt", 1)
			stop(botkit.ErrStopped)
		}()
		_, err := c.round(ctx, c.Work)
		require.ErrorIs(t, err, botkit.ErrStopped)
		require.True(t, ignores || len(c.script.Texts("session/cancel")) == 1)
	}
}

func TestCheck(t *testing.T) {
	t.Parallel()
	check := func(c *card) error {
		_, err := c.round(t.Context(), c.Check)
		return err
	}
	require.NoError(t, check(newCard(t, acptest.Script{}, Params{})))

	missing := newCard(t, acptest.Script{}, Params{Agent: "Codex"})
	missing.program.command = "/nowhere/codex-acp"
	require.Regexp(t, "not found.*npm install --global @agentclientprotocol/codex-acp$", check(missing))
	require.Equal(t, cause.Machine, cause.Of(missing.failure()))

	require.ErrorContains(t, check(newCard(t, acptest.Script{}, Params{Agent: "printf Usage"})), "(exit status 0): Usage. --agent takes claude,")
	newer := `read -r _; echo '{"jsonrpc": "2.0", "id": 1, "result": {"protocolVersion": 9}}'`
	require.ErrorContains(t, check(newCard(t, acptest.Script{}, Params{Agent: newer})), "version 9 of ACP")

	hangs := newCard(t, acptest.Script{}, Params{Agent: "sleep 600"})
	hangs.timeouts.handshake = 50 * time.Millisecond
	require.ErrorContains(t, check(hangs), "did not respond to initialize within 50ms")
}

func TestWork_RequiresTheModeOfAKnownAgent(t *testing.T) {
	t.Parallel()
	c := newCard(t, acptest.Script{Dialect: acptest.Claude, Before: map[string][]step{"session/set_config_option": {{Error: "no such mode"}}}}, Params{Agent: "claude"})
	require.ErrorContains(t, c.failure(), `set the mode "default"`)
	require.Empty(t, c.script.Prompts())
}
