// Package acptest is a scripted agent that speaks the Agent Client Protocol, for `bots run --agent`. A
// test binary that imports the package is also that agent's program.
//
// It uses no SDK. Its messages have the shapes of the four real agents, and it can misbehave.
package acptest

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
)

// Dialect is the agent whose messages and defaults are imitated.
type Dialect string

// The dialects. Like the real agents, all but Plain and Gemini run commands without permission unless
// the client sets their mode or environment. Codex and Opencode end the turn at a denial, and Gemini
// outlasts the end of its input.
const (
	Plain    Dialect = ""
	Claude   Dialect = "claude"
	Codex    Dialect = "codex"
	Gemini   Dialect = "gemini"
	Opencode Dialect = "opencode"
)

// The usage of each turn. Only Plain, Claude and Opencode report a cost, as the session's total.
const (
	InputTokens  = 1200
	OutputTokens = 80
	Cost         = 0.25
)

// Script is what an agent does.
type Script struct {
	Dialect Dialect
	// DefaultModel is the model with which a conversation opens, instead of "large".
	DefaultModel string
	// Turns are the reactions to prompts. The last one that matches is played.
	Turns []Turn
	// Before has steps to play before the response to a method, such as "initialize".
	Before map[string][]Step
	// Forgets makes every resume and load fail.
	Forgets bool
	// IgnoresCancel makes Hang outlast session/cancel and the end of the input.
	IgnoresCancel bool
}

// Turn is the reaction to a prompt. It ends with end_turn, unless a step says otherwise.
type Turn struct {
	// When is a text that the prompt must contain.
	When string
	// While is a file that must exist.
	While string
	// Once makes the turn match only one prompt, over all processes of the agent.
	Once  bool
	Steps []Step
}

// Step is one action. Set one of the groups of fields.
type Step struct {
	// Say sends a message, in several chunks.
	Say string

	// Write asks for permission to write Text to this path, and does so if that is granted.
	Write, Text string
	// Run asks for permission to run a shell command, and does so if that is granted.
	Run string
	// Request asks for permission for this tool call, in JSON, and does nothing.
	Request string
	// Tool asks for permission to call a tool of the client's MCP server with Args, and calls it.
	Tool string
	Args map[string]string
	// Background continues with the next step at once. The turn still waits for this one, unless
	// Abandon is set too.
	Background, Abandon bool

	// Shell runs a command without a tool call. It writes to the agent's standard output and error.
	Shell string
	// Update sends this session update, in JSON, Times times or once.
	Update string
	Times  int

	// Hang waits for session/cancel.
	Hang bool
	// Error fails the request with this message and Code, by default -32603.
	Error string
	Code  int
	// Stop ends the turn with this reason, and without usage.
	Stop string
	// Exit ends the process with this code, which must not be 0.
	Exit int
}

// Event is something that the agent has received.
type Event struct {
	// Kind is a method, such as "session/prompt", or else "permission", "tool", "image", "mode" or "model".
	Kind string
	// Text is the prompt, the mode, the session's id, the kind of the chosen option or "cancelled", or
	// the tool's result.
	Text string
	At   time.Time
}

// Agent is an installed script.
type Agent struct {
	// Command is the value for --agent.
	Command string
	// Bin is a directory for PATH. It has the agent under the names of the four real programs.
	Bin string

	t   testing.TB
	dir string
}

// New installs a script.
func New(t testing.TB, script Script) *Agent {
	t.Helper()
	self, err := os.Executable()
	require.NoError(t, err)
	dir, err := os.MkdirTemp("", "acptest") //nolint:usetesting // a test's name may need quoting in a command line
	require.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	raw, err := json.Marshal(script)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, scriptFile), raw, 0o600))
	for _, name := range []string{"scripted", "claude-agent-acp", "codex-acp", "gemini", "opencode"} {
		require.NoError(t, os.Symlink(self, filepath.Join(dir, name)))
	}
	return &Agent{Command: filepath.Join(dir, "scripted"), Bin: dir, t: t, dir: dir}
}

// Does installs a Plain agent that plays the steps for every prompt.
func Does(t testing.TB, steps ...Step) *Agent {
	t.Helper()
	return New(t, Script{Turns: []Turn{{Steps: steps}}})
}

// In returns the agent as it runs in a sandbox that can read Bin. Its events are in the bot's home directory then.
func (a *Agent) In(home string) *Agent {
	return &Agent{Command: a.Command, Bin: a.Bin, t: a.t, dir: home}
}

// Events returns what all processes of the agent have received so far.
func (a *Agent) Events() (events []Event) {
	raw, _ := os.ReadFile(filepath.Join(a.dir, logFile))
	for line := range bytes.Lines(raw) {
		var event Event
		if json.Unmarshal(line, &event) == nil { // the last line may be incomplete
			events = append(events, event)
		}
	}
	return events
}

// Texts returns the texts of the events of a kind.
func (a *Agent) Texts(kind string) (texts []string) {
	for _, event := range a.Events() {
		if event.Kind == kind {
			texts = append(texts, event.Text)
		}
	}
	return texts
}

// Prompts returns the prompts so far.
func (a *Agent) Prompts() []string { return a.Texts("session/prompt") }

// Await waits for n events of a kind, and returns their texts.
func (a *Agent) Await(kind string, n int) []string {
	a.t.Helper()
	require.Eventually(a.t, func() bool { return len(a.Texts(kind)) >= n }, wait.Deadline, 10*time.Millisecond, "%d of %s", n, kind)
	return a.Texts(kind)
}
