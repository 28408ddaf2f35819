package bots

import (
	"context"
	"errors"
	"fmt"

	"github.com/triggerd/triggerd/internal/cli/internal/build"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/runner/agent"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// agentFlags are the flags of `bots run` that go with --agent.
type agentFlags struct {
	Allow       []string `env:"-" sep:"none" help:"With --agent: a command that the agent may run with any arguments, such as 'make test'. Repeat it for several." placeholder:"COMMAND"`
	Permissions string   `env:"-" help:"With --agent: what happens to its other requests: ask on the card, allow or deny. The default is allow, or ask with --sandbox=false." placeholder:"MODE"`
	Model       string   `env:"-" help:"With --agent: its model; an unknown name lists the choices. opencode needs one, here or in its settings. A trigger's args.model then overrides it." placeholder:"NAME"`
}

// agent checks the flags and the agent's program, and returns the agent's task; nil without --agent.
func (c *botRunCmd) agent(ctx context.Context, std output.Streams, jobs job.Params) (job.Task, error) {
	switch {
	case c.Agent == "" && c.Allow != nil:
		return nil, tracker.Fieldf("--allow", "requires --agent")
	case c.Agent == "" && c.Permissions != "":
		return nil, tracker.Fieldf("--permissions", "requires --agent")
	case c.Agent == "" && c.Model != "":
		return nil, tracker.Fieldf("--model", "requires --agent")
	case c.Agent == "":
		return nil, nil
	}
	a, err := agent.New(agent.Params{
		Agent: c.Agent, Allow: c.Allow, Permissions: agent.Permissions(c.Permissions), PullRequest: c.PullRequest, Version: build.Version,
		Check: c.Check, Model: c.Model, Sandboxed: c.Sandbox, Settings: agentSettings(ctx, jobs),
	})
	if err != nil {
		return nil, err
	}
	check := a.Check
	if c.DryRun {
		check = a.Rehearse
	}
	err = job.WithoutRun(jobs, func(j *job.Job) error {
		err := check(ctx, j)
		if err == nil || j.Model != "" {
			std.Note("%s", a.DescribeModel(j))
		}
		if err == nil && c.DryRun {
			return a.CheckLogin(ctx, j)
		}
		return err
	})
	if err != nil {
		if _, exited := errors.AsType[*job.ExitError](err); exited && c.Sandbox {
			err = fmt.Errorf("%w\nIf it starts outside the sandbox, name the directory of its installation with --sandbox-read", err)
		}
		return nil, err
	}
	if c.Permissions == string(agent.Allow) && !c.Sandbox {
		std.Note("With --permissions allow, the agent can run any command as you, and so can whoever writes its cards.")
	}
	return a.Work, nil
}

// agentSettings says where the jobs' agent finds its own settings.
func agentSettings(ctx context.Context, jobs job.Params) agent.Settings {
	top, _, _ := findRunnerFile(ctx)
	if jobs.Sandbox == nil {
		return agent.UserSettings(top)
	}
	return agent.Settings{Home: jobs.Sandbox.BotHome(), Clone: top, Env: jobs.Sandbox.Environ()}
}
