package agent

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/coder/acp-go-sdk"

	"github.com/triggerd/triggerd/internal/base/atomicfile"
	"github.com/triggerd/triggerd/internal/runner/change"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/pkg/botkit"
)

const (
	// stateFile is the name of the state in a job's StateDir.
	stateFile = "agent.json"
	// serverName is the name under which an agent knows triggerd's MCP server.
	serverName = "triggerd"
	// codeAuthRequired is ACP's error code for a missing login.
	codeAuthRequired = -32000
)

// errResumeBroke says that the agent has died or hung while it resumed a session, which is now forgotten.
var errResumeBroke = errors.New("the conversation could not be resumed")

// state is what later rounds of a card need.
type state struct {
	Session session `json:"session"`
	// Always has the digests of the requests that a person has granted for the card.
	Always []string `json:"always,omitempty"`
}

// session is a conversation that an agent has stored.
type session struct {
	Command string        `json:"command"`
	ID      acp.SessionId `json:"id"`
	// Told is the time up to which it knows the card's story; zero until it has completed a run.
	Told time.Time `json:"told,omitzero"`
	// Feedback has the FeedbackIDs that it knew then.
	Feedback []string `json:"feedback,omitempty"`
	// Cost is the total that the agent has last reported for it.
	Cost float64 `json:"cost,omitempty"`
}

// loadState returns a job's state. If that is lost, a new conversation starts and people are asked again.
func loadState(j *job.Job, command string) (s state) {
	raw, _ := os.ReadFile(filepath.Join(j.StateDir, stateFile))
	if j.StateDir == "" || json.Unmarshal(raw, &s) != nil {
		return state{}
	}
	if s.Session.Command != command || j.NewConversation {
		s.Session = session{}
	}
	return s
}

// save changes the state and stores it.
func (c *conversation) save(change func(*state)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change(&c.state)
	c.store()
}

// store writes the state. The run continues if that fails. The caller holds c.mu.
func (c *conversation) store() {
	if c.job.StateDir == "" {
		return
	}
	if err := atomicfile.WriteJSON(filepath.Join(c.job.StateDir, stateFile), c.state); err != nil {
		fmt.Fprintln(c.job.Run.Output(), "triggerd: could not save the conversation for the next round:", err)
	}
}

// start starts the agent, and completes the handshake.
func (c *conversation) start(ctx context.Context, d display) (*process, error) {
	p, err := startProcess(c.job, c.program, c, d)
	if err != nil {
		return nil, err
	}
	hello, err := callWithin[acp.InitializeResponse](ctx, p, c.timeouts.handshake, acp.AgentMethodInitialize, acp.InitializeRequest{
		ProtocolVersion: acp.ProtocolVersionNumber, ClientInfo: &acp.Implementation{Name: serverName, Version: c.params.Version},
	})
	if err == nil && hello.ProtocolVersion != acp.ProtocolVersionNumber {
		err = fmt.Errorf("the agent speaks version %d of ACP, and triggerd version %d", hello.ProtocolVersion, acp.ProtocolVersionNumber)
	}
	if err == nil {
		c.capabilities = hello.AgentCapabilities
		return p, nil
	}
	p.close(0)
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	err = fmt.Errorf("start `%s`: %w. %s", c.program.command, err, c.fix())
	if exit, ok := errors.AsType[*job.ExitError](err); ok && exit.NotStarted() {
		return nil, notStarted{err}
	}
	return nil, err
}

// notStarted is a botkit.ErrBroken that keeps its own text.
type notStarted struct{ error }

func (notStarted) Unwrap() error { return botkit.ErrBroken }

// open resumes the card's session or starts a new one, and sets its mode.
func (c *conversation) open(ctx context.Context, p *process) error {
	modes, resumed, err := c.resume(ctx, p)
	if err != nil {
		return err
	}
	if !resumed {
		request := acp.NewSessionRequest{Cwd: c.dir, McpServers: c.servers()}
		created, err := callWithin[acp.NewSessionResponse](ctx, p, c.timeouts.setup, acp.AgentMethodSessionNew, request)
		if rejected, ok := errors.AsType[rejection](err); ok && rejected.Code == codeAuthRequired {
			return c.deferral(rejected)
		}
		if err != nil {
			return fmt.Errorf("start a conversation: %w", err)
		}
		modes = created.Modes
		c.save(func(s *state) { s.Session = session{Command: c.program.command, ID: created.SessionId} })
	}
	mode := c.program.mode
	offered := modes != nil && slices.ContainsFunc(modes.AvailableModes, func(m acp.SessionMode) bool { return m.Id == mode })
	if mode == "" || !offered && !slices.Contains(Names, c.params.Agent) { // a command line may only resemble a known agent's
		return nil
	}
	request := acp.SetSessionModeRequest{SessionId: c.session().ID, ModeId: mode}
	if _, err := callWithin[acp.SetSessionModeResponse](ctx, p, c.timeouts.setup, acp.AgentMethodSessionSetMode, request); err != nil {
		return fmt.Errorf("set the mode %q, in which the agent asks for permission: %w. %s", mode, err, c.fix())
	}
	return nil
}

// resume continues the stored session, if the agent still has it.
func (c *conversation) resume(ctx context.Context, p *process) (modes *acp.SessionModeState, resumed bool, err error) {
	method := acp.AgentMethodSessionResume // it has the parameters of session/load, and does not replay the history
	if c.capabilities.SessionCapabilities.Resume == nil {
		method = acp.AgentMethodSessionLoad
	}
	id := c.session().ID
	if id == "" || method == acp.AgentMethodSessionLoad && !c.capabilities.LoadSession {
		return nil, false, nil
	}
	request := acp.LoadSessionRequest{SessionId: id, Cwd: c.dir, McpServers: c.servers()}
	loaded, err := callWithin[acp.LoadSessionResponse](ctx, p, c.timeouts.setup, method, request)
	if err == nil || ctx.Err() != nil {
		return loaded.Modes, true, err
	}
	fmt.Fprintln(c.job.Run.Output(), "triggerd: starting a new conversation, because the earlier one could not be resumed:", err)
	if _, ok := errors.AsType[rejection](err); ok {
		return nil, false, nil
	}
	c.save(func(s *state) { s.Session = session{} })
	return nil, false, errResumeBroke
}

func (c *conversation) session() session {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state.Session
}

// servers returns triggerd's MCP server. Agents don't pass their own environment on to it.
func (c *conversation) servers() []acp.McpServer {
	env := []acp.EnvVariable{{Name: job.ReportURLEnv, Value: c.job.Run.ReportURL}}
	if card := c.job.Run.Card; card != nil {
		env = append(env, acp.EnvVariable{Name: job.CardEnv, Value: card.Name})
	}
	if c.job.Base != "" {
		env = append(env, acp.EnvVariable{Name: change.FileEnv, Value: c.job.ChangeFile()})
	}
	return []acp.McpServer{{Stdio: &acp.McpServerStdio{Name: serverName, Command: job.Self(), Args: []string{"mcp", "--run-only"}, Env: env}}}
}
