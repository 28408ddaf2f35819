package agent

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/coder/acp-go-sdk"

	"github.com/triggerd/triggerd/internal/model/consent"
	"github.com/triggerd/triggerd/internal/model/runlog"
	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// handle implements client. The agent is offered neither files nor terminals, so it only asks for permission.
func (c *conversation) handle(ctx context.Context, method string, params json.RawMessage) (any, *acp.RequestError) {
	if method != acp.ClientMethodSessionRequestPermission {
		return nil, acp.NewMethodNotFound(method)
	}
	var request acp.RequestPermissionRequest
	if err := json.Unmarshal(params, &request); err != nil {
		return nil, acp.NewInvalidParams(err.Error())
	}
	return acp.RequestPermissionResponse{Outcome: c.permit(ctx, request)}, nil
}

// permit decides a request. Unless everything is allowed, it never selects an option that the agent would remember,
// because agents remember far more than the one request.
func (c *conversation) permit(ctx context.Context, request acp.RequestPermissionRequest) acp.RequestPermissionOutcome {
	cancelled := acp.NewRequestPermissionOutcomeCancelled()
	option := func(kind acp.PermissionOptionKind) acp.RequestPermissionOutcome {
		for _, o := range request.Options {
			if o.Kind == kind {
				return acp.NewRequestPermissionOutcomeSelected(o.OptionId)
			}
		}
		return cancelled
	}
	c.mu.Lock()
	t := c.turn
	c.calledTool.Store(true)
	if t == nil || c.isProbe {
		c.mu.Unlock()
		return cancelled
	}
	c.endMessage() // the call need not have been announced
	tracked := t.call(request.ToolCall.ToolCallId)
	call := tracked.announced.with(request.ToolCall)
	tracked.toolCall = call
	c.announce(tracked)
	t.remember(tracked)
	c.mu.Unlock()

	asking, stop := context.WithCancel(t.ctx)
	defer stop()
	defer context.AfterFunc(ctx, stop)() // the agent has withdrawn the request
	grant := option(acp.PermissionOptionKindAllowOnce)
	if grant.Selected == nil && c.params.Permissions == Allow {
		grant = option(acp.PermissionOptionKindAllowAlways)
	}
	if grant.Selected == nil {
		c.say("A request for permission was denied, because the agent offers no way to allow it only once.")
	}
	granted := grant.Selected != nil && c.decide(asking, t, call)
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case asking.Err() != nil:
		return cancelled
	case granted:
		return grant
	}
	t.denied = true
	tracked.outcome.denied = true
	c.job.Log.Outcome(runlog.Denied, call.label(c.dir), "", 0)
	return option(acp.PermissionOptionKindRejectOnce)
}

// decide reports whether a tool call may run.
func (c *conversation) decide(ctx context.Context, t *turn, call toolCall) bool {
	switch {
	case c.params.Permissions == Allow, c.grants(c.dir, call), c.alwaysGrants(call):
		return true
	case c.params.Permissions == Deny:
		return false
	}
	select {
	case c.asking <- struct{}{}:
		defer func() { <-c.asking }()
	case <-ctx.Done():
		return false
	}
	// The answer to the previous question may have been "always".
	return ctx.Err() == nil && (c.alwaysGrants(call) || c.ask(ctx, t, call))
}

// grants reports whether a rule grants a tool call in the worktree dir.
func (a *Agent) grants(dir string, call toolCall) bool {
	allInside := func(paths []string, edit bool) bool {
		return !slices.ContainsFunc(paths, func(path string) bool { return !inside(dir, path, edit) })
	}
	switch paths := call.paths(); {
	case call.isOwn():
		return true
	case call.kind == acp.ToolKindExecute:
		return a.allows(dir, call)
	case call.server != "" || call.has(commandKeys...) || len(paths) == 0 || !allInside(call.arguments(dirKey), false):
		return false
	case call.kind == acp.ToolKindRead, call.kind == acp.ToolKindSearch:
		return allInside(paths, false)
	case call.kind == acp.ToolKindEdit, call.kind == acp.ToolKindDelete, call.kind == acp.ToolKindMove && len(paths) > 1:
		return allInside(paths, true)
	}
	return false
}

func (c *conversation) alwaysGrants(call toolCall) bool {
	digest := call.digest()
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Contains(c.state.Always, digest)
}

// ask asks a person on the card. The caller holds c.asking, so the turn has not ended.
func (c *conversation) ask(ctx context.Context, t *turn, call toolCall) bool {
	var answer trigger.Reply
	question, err := call.question(c.dir, c.job.Log.Secrets.Values()...)
	if err == nil {
		c.job.Log.Text(runlog.Question, strings.TrimSuffix(question, howToAnswer))
		answer, err = c.job.Run.Confirm(ctx, question)
	}
	switch {
	case errors.Is(err, botkit.ErrStopped):
		c.abort(err)
		return false
	case err != nil && ctx.Err() != nil:
		return false
	case err != nil:
		c.say("A request for permission was denied, because it can't be shown: " + err.Error())
		t.notShown = true
		return false
	}
	c.job.Log.Reply(answer)
	if !answer.Allows() {
		t.denials = append(t.denials, answer)
		return false
	}
	if consent.Of(answer.Text) == consent.Always {
		c.save(func(s *state) { s.Always = append(s.Always, call.digest()) })
	}
	_ = AddGrants(c.job.StateDir, call.grants(c.dir)) // otherwise the person is asked again before the push
	return true
}
