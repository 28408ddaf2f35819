package agent

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/coder/acp-go-sdk"

	"github.com/triggerd/triggerd/internal/base/atomicfile"
	"github.com/triggerd/triggerd/internal/runner/cause"
	"github.com/triggerd/triggerd/internal/runner/change"
	"github.com/triggerd/triggerd/internal/runner/job"
)

const (
	// stateFile is the name of the state in a job's StateDir.
	stateFile = "agent.json"
	// serverName is the name under which an agent knows triggerd's MCP server.
	serverName = "triggerd"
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
	// Given is zero until it has completed a run.
	Given job.Given `json:"given,omitzero"`
	// Cost is the total that the agent has last reported for it.
	Cost float64 `json:"cost,omitempty"`
}

// loadState returns a job's state. If that is lost, a new conversation starts and people are asked again.
func loadState(j *job.Job, command string) (s state) {
	raw, _ := os.ReadFile(filepath.Join(j.StateDir, stateFile))
	if j.StateDir == "" || json.Unmarshal(raw, &s) != nil {
		return state{}
	}
	var old struct {
		Session struct {
			Told     string
			Feedback []string
		}
	}
	if json.Unmarshal(raw, &old) == nil && old.Session.Told != "" {
		s.Session.Given = j.GivenByOldRunner(old.Session.Feedback)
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
	if c.job.StateDir == "" || c.isProbe {
		return
	}
	if err := atomicfile.WriteJSON(filepath.Join(c.job.StateDir, stateFile), c.state); err != nil {
		c.job.Log.Note("Could not save the conversation for the next round: " + err.Error())
	}
}

// start starts the agent, and completes the handshake.
func (c *conversation) start(ctx context.Context, say func(string)) (*process, error) {
	p, err := startProcess(c.job, c.program, c, say, c.isTrial)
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
	exit, exited := errors.AsType[*job.ExitError](err)
	if errors.Is(err, errNoResponse) || (exited && exit.NotStarted()) { // it has passed Check, and has yet to see the card
		return nil, cause.Blame(cause.Machine, err)
	}
	return nil, err
}

// open resumes the card's session or starts a new one, and sets its model and mode.
func (c *conversation) open(ctx context.Context, p *process) error {
	if err := c.selectVertex(ctx, p); err != nil {
		return err
	}
	offers, resumed, err := c.resume(ctx, p)
	if err != nil {
		return err
	}
	if !resumed {
		request := acp.NewSessionRequest{Cwd: c.dir, McpServers: c.servers()}
		if offers, err = callWithin[opened](ctx, p, c.timeouts.setup, acp.AgentMethodSessionNew, request); err != nil {
			return fmt.Errorf("start a conversation: %w", c.blame(err))
		}
		c.save(func(s *state) { s.Session = session{Command: c.program.command, ID: offers.SessionID} })
	}
	if err := c.setModel(ctx, p, &offers); err != nil {
		return err
	}
	return c.setMode(ctx, p, &offers)
}

// resume continues the stored session, if the agent still has it.
func (c *conversation) resume(ctx context.Context, p *process) (loaded opened, resumed bool, err error) {
	method := acp.AgentMethodSessionResume // it has the parameters of session/load, and does not replay the history
	if c.capabilities.SessionCapabilities.Resume == nil {
		method = acp.AgentMethodSessionLoad
	}
	id := c.session().ID
	if id == "" || method == acp.AgentMethodSessionLoad && !c.capabilities.LoadSession {
		return loaded, false, nil
	}
	request := acp.LoadSessionRequest{SessionId: id, Cwd: c.dir, McpServers: c.servers()}
	loaded, err = callWithin[opened](ctx, p, c.timeouts.setup, method, request)
	if err == nil || ctx.Err() != nil {
		return loaded, true, err
	}
	c.job.Log.Note("Starting a new conversation, because the earlier one could not be resumed: " + err.Error())
	if _, ok := errors.AsType[rejection](err); ok {
		return loaded, false, nil
	}
	c.save(func(s *state) { s.Session = session{} })
	return loaded, false, errResumeBroke
}

func (c *conversation) session() session {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.state.Session
}

// servers returns triggerd's MCP server. Agents don't pass their own environment on to it.
func (c *conversation) servers() []acp.McpServer {
	if c.job.ReportURL() == "" || c.isProbe {
		return []acp.McpServer{}
	}
	env := []acp.EnvVariable{{Name: job.ReportURLEnv, Value: c.job.ReportURL()}}
	if card := c.job.Run.Card; card != nil {
		env = append(env, acp.EnvVariable{Name: job.CardEnv, Value: card.Name})
	}
	if c.job.Base != "" {
		env = append(env, acp.EnvVariable{Name: change.FileEnv, Value: c.job.ChangeFile()})
	}
	return []acp.McpServer{{Stdio: &acp.McpServerStdio{Name: serverName, Command: job.Self(), Args: []string{"mcp", "--run-only"}, Env: env}}}
}
