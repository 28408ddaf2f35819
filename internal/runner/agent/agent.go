// Package agent does the work of a launch with a coding agent that speaks the Agent Client Protocol (ACP).
// It prompts the agent, shows its progress, and decides its requests for permission.
package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/runlog"
	"github.com/triggerd/triggerd/internal/runner/cause"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Permissions says what happens to a request that no rule grants.
type Permissions string

// The values of Permissions.
const (
	Ask   Permissions = "ask"
	Allow Permissions = "allow"
	Deny  Permissions = "deny"
)

// Params configures an Agent.
type Params struct {
	// Agent is one of Names, or a command line.
	Agent string
	// Allow has the commands that are granted with any further arguments.
	Allow []string
	// Check is the runner's check, which is granted too.
	Check string
	// Permissions is Ask if it is empty, or Allow in a sandbox.
	Permissions Permissions
	Sandboxed   bool
	// Model is the id or name of a model, if the user has chosen one.
	Model string
	// Settings may name the model instead.
	Settings Settings
	// PullRequest tells the agent that the runner opens a pull request.
	PullRequest bool
	// Version is triggerd's.
	Version string
}

// timeouts are how long an agent may take.
type timeouts struct {
	// handshake and setup limit the response to initialize, and to each other request before the prompt.
	handshake, setup time.Duration
	// silence limits the time without a message, while no person is being asked.
	silence time.Duration
	// cancel limits the response to session/cancel, and exit the time from the end of its input to SIGTERM.
	cancel, exit time.Duration
	// probe limits a whole probe.
	probe time.Duration
}

// Agent runs one agent's program for each job. It is safe for concurrent use.
type Agent struct {
	params  Params
	program program
	allowed [][]string
	// checkSteps are allowed too, but without further arguments: one may be "rm -rf dist".
	checkSteps [][]string
	timeouts   timeouts
	// configuredModel takes the place of --model for opencode.
	configuredModel string
}

// New returns an Agent. Its errors name the flags of `bots run`.
func New(p Params) (*Agent, error) {
	p.Agent = canonical(p.Agent)
	p.Model = strings.TrimSpace(p.Model)
	p.Check = strings.TrimSpace(p.Check)
	if p.Sandboxed {
		p.Permissions = cmp.Or(p.Permissions, Allow)
	}
	switch {
	case p.Agent == "":
		return nil, tracker.Fieldf("--agent", "must be %s, or a command line", strings.Join(Names, ", "))
	case !slices.Contains([]Permissions{"", Ask, Allow, Deny}, p.Permissions):
		return nil, tracker.Fieldf("--permissions", "must be ask, allow or deny")
	}
	a := &Agent{params: p, program: programOf(p.Agent), timeouts: timeouts{
		handshake: 45 * time.Second, setup: 2 * time.Minute, silence: 30 * time.Minute, cancel: 2 * time.Second, exit: time.Second,
		probe: 5 * time.Minute,
	}}
	if p.Sandboxed && p.Permissions == Allow {
		a.program.mode = cmp.Or(a.program.sandbox.mode, a.program.mode)
	}
	if p.Sandboxed && a.program.sandbox.isCodex {
		a.program.env = slices.Concat(a.program.env, codexVariables())
	}
	if a.program.isOpencode {
		if err := a.configureOpencode(); err != nil {
			return nil, err
		}
	}
	a.checkSteps = commandsOf(parseLine(p.Check)...)
	if only := unwrapLine(p.Check); len(only) > 0 {
		a.allowed = append(a.allowed, only)
	}
	for _, line := range p.Allow {
		words := parseRule(line)
		if len(words) == 0 {
			return nil, tracker.Fieldf("--allow", "must be one command without variables or redirections, such as 'make test', not %q: repeat the flag for several", line)
		}
		a.allowed = append(a.allowed, words)
	}
	return a, nil
}

// Check starts the agent, and ends it after the handshake and the choice of its model. An error says how to fix it.
func (a *Agent) Check(ctx context.Context, j *job.Job) error {
	isKnown := a.program.install != "" // such an agent names its model in a conversation, which costs nothing without a prompt
	err := a.try(ctx, j, isKnown || a.chosenModel() != "")
	if kind := cause.Of(err); kind == cause.Login || cause.Passes(err) { // launches wait for that
		return nil
	}
	return err
}

// Rehearse is like Check, but always starts a conversation, for which most agents need their login.
func (a *Agent) Rehearse(ctx context.Context, j *job.Job) error { return a.try(ctx, j, true) }

func (a *Agent) try(ctx context.Context, j *job.Job, converses bool) error {
	c := newConversation(a, j, func(error) {})
	c.isTrial = true
	p, err := c.start(ctx, func(string) {})
	if err != nil {
		return err
	}
	defer p.close(0)
	if !converses {
		return nil
	}
	return c.open(ctx, p)
}

// Work is a job.Task. It returns when the agent has nothing left to answer. A question may still be open then.
func (a *Agent) Work(ctx context.Context, j *job.Job) error {
	j.Run.KeepQuestions()
	if answers := j.Run.Event.Answers; len(answers) > 0 && !j.Continues { // it may have come between two runs
		last := answers[len(answers)-1]
		j.Log.Text(runlog.Reply, "Before this run, "+last.By+" "+last.Did()+": "+last.Text)
	}
	ctx, abort := context.WithCancelCause(ctx)
	defer abort(nil)
	c := newConversation(a, j, abort)
	err := c.attempt(ctx)
	if _, ofCard := errors.AsType[promptError](err); !ofCard || cause.Of(err) != cause.Card {
		return err
	}
	j.Log.Note("Starting a new conversation, because " + err.Error())
	c.secondTry = true
	former := c.session()
	c.save(func(s *state) { s.Session = session{} })
	err = c.attempt(ctx)
	if cause.Of(err) != cause.Card && !c.calledTool.Load() { // the former conversation was not the cause
		c.save(func(s *state) { s.Session = former })
	}
	return err
}

// fix returns what to do about a program that does not complete the handshake.
func (a *Agent) fix() string {
	if a.program.install != "" {
		return "To install or update it, with Node.js 22 or later: " + a.program.install
	}
	return fmt.Sprintf("--agent takes %s, or the command line of a program that speaks the Agent Client Protocol", strings.Join(Names, ", "))
}

// instructions returns the fixed sentences at the beginning of a conversation.
func (a *Agent) instructions() string {
	publishes := "triggerd commits your changes"
	if a.params.PullRequest {
		publishes += ", pushes them and opens the pull request"
	}
	text := "You are working on a card of a triggerd board, in a git worktree of its own. Nobody reads your terminal. " +
		"When you end your turn, " + publishes + ", so don't commit, push or open a pull request yourself. " +
		"Your last message is the result that people read: say what you changed, and how you tested it. " +
		"If you need a decision, call triggerd's tool `ask`, which waits for a person's answer."
	if a.params.Sandboxed {
		text += " You are in a sandbox, which reaches only the hosts that its operator has allowed. Git has the remote's branches, but can't fetch."
	}
	granted := slices.DeleteFunc(append([]string{a.params.Check}, a.params.Allow...), func(line string) bool { return line == "" })
	if len(granted) > 0 && a.params.Permissions != Allow {
		text += " These commands need no permission, with any arguments, also after cd and before head, tail or grep, but without variables or files to redirect to: `" +
			redact.Secrets(strings.Join(granted, "`, `")) + "`."
	}
	return text
}
