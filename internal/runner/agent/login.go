package agent

import (
	"context"
	"encoding/json"
	"io"

	"github.com/coder/acp-go-sdk"

	"github.com/triggerd/triggerd/internal/runner/job"
)

// claudeStatus is the output of `claude auth status --json`.
type claudeStatus struct {
	LoggedIn                  *bool
	APIProvider, APIKeySource string
}

// lacksLogin reports whether it is certain that a prompt would fail. A cloud provider has its own credentials.
func (s claudeStatus) lacksLogin() bool {
	loggedOut := s.LoggedIn != nil && !*s.LoggedIn
	return loggedOut && s.APIKeySource == "" && s.APIProvider == "firstParty"
}

// CheckLogin returns an error if Claude Code has neither a login nor a key. Unlike the other agents, it starts a
// conversation without them. A version that can't report its status passes.
func (a *Agent) CheckLogin(ctx context.Context, j *job.Job) error {
	if a.program.install != programs["claude"].install {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, a.timeouts.handshake)
	defer cancel()
	var out job.Tail
	command := job.Command{Line: a.program.command + " --cli auth status --json", Env: a.program.env, Stdout: &out, Stderr: io.Discard}
	_ = j.Exec(ctx, command) // it also fails without a login, so only its output counts
	var status claudeStatus
	_ = json.Unmarshal([]byte(out.Raw()), &status)
	if !status.lacksLogin() {
		return nil
	}
	missing := &acp.RequestError{Code: codeAuthRequired, Message: "Claude Code has no login, and " + keyVariables["claude"] + " is not set"}
	return newConversation(a, j, func(error) {}).blame(rejection{missing})
}
