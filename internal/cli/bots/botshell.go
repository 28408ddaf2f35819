package bots

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"

	"golang.org/x/term"

	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/internal/runner/sandbox"
	"github.com/triggerd/triggerd/internal/runner/worktree"
	"github.com/triggerd/triggerd/internal/text/shellword"
	"github.com/triggerd/triggerd/pkg/tracker"
)

type botShellCmd struct {
	Command []string `arg:"" optional:"" passthrough:"partial" help:"A command to run instead of a shell."`
	Bot     string   `env:"-" help:"The bot whose home directory the shell gets." placeholder:"BOT"`
	Agent   string   `env:"-" help:"The agent whose hosts and variables the shell gets." placeholder:"NAME"`
	Sandbox bool     `env:"-" hidden:"" help:"The shell is always in the sandbox."`
	configFlag
	sandboxFlags
}

// Help implements kong.HelpProvider.
func (botShellCmd) Help() string {
	return `Run it in the runner's clone. It reads .git/triggerd.yaml, unless --bot names another bot. The shell starts in a temporary worktree of HEAD, which is removed afterwards. The bot's home directory stays. It needs no server.

    triggerd bots shell
    triggerd bots shell -- make test
    triggerd bots shell --bot other --agent claude`
}

// Validate implements kong's hook.
func (c *botShellCmd) Validate() error {
	if c.Bot == "" {
		return errNoBot
	}
	return nil
}

// Run runs a shell or a command in a bot's sandbox.
func (c *botShellCmd) Run(ctx context.Context, std output.Streams) error {
	if !tracker.ValidName(tracker.NameOf(c.Bot)) {
		return tracker.Fieldf("--bot", "must match [a-z0-9][a-z0-9-]{0,62}")
	}
	set, err := worktree.OpenForTrials(ctx, ".")
	if err != nil {
		return err
	}
	jobs := job.Params{Terminal: std.Err, EndDetached: true}
	jobs.Hidden = slices.DeleteFunc(forgeTokenVariables(), func(name string) bool { return slices.Contains(c.SandboxEnv, name) })
	p := c.params(ctx, set.Repo, c.Bot, c.Agent)
	p.HostSource = c.hostSource(&c.configFlag)
	p.Commands = append(p.Commands, c.file.text("exec"), c.file.text("setup"), c.file.text("check"))
	p.Private = append(p.Private, c.file.text("token-file"))
	if jobs.Sandbox, err = sandbox.New(ctx, p); err != nil {
		return err
	}
	command := job.Command{Line: c.line(), Stdin: os.Stdin, Stdout: std.Out, Stderr: std.Err, WholeOutput: true}
	if state, err := term.GetState(int(os.Stdin.Fd())); err == nil && term.IsTerminal(int(os.Stdout.Fd())) {
		defer func() { _ = term.Restore(int(os.Stdin.Fd()), state) }()
		std.Note("This is the sandbox of %s, in a temporary worktree. Only changes in its home directory stay.", c.Bot)
		command.Line = withOwnTerminal(command.Line)
	}
	return job.WithoutRun(jobs, func(j *job.Job) error {
		err := set.Try(ctx, j, set.Repo.Resolve(ctx, "HEAD"), func() error { return j.Exec(ctx, command) })
		if refusals := j.Box.Refusals(); refusals != "" {
			std.Note("%s", refusals)
		}
		if exited, ok := errors.AsType[*job.ExitError](err); ok && exited.Signal == nil {
			return exit.CommandExit(exited.Code)
		}
		return err
	})
}

// forgeTokenVariables returns the variables that may have a runner's token. A prefix in --sandbox-env passes none.
func forgeTokenVariables() (names []string) {
	for _, forge := range providers.Forges() {
		names = append(names, forge.Info().TokenEnvs...)
	}
	return names
}

// line returns the shell command to run. A single argument is one already.
func (c *botShellCmd) line() string {
	words := c.Command
	if len(words) > 0 && words[0] == "--" {
		words = words[1:]
	}
	switch len(words) {
	case 0:
		return `exec "$(command -v bash || echo sh)"`
	case 1:
		return words[0]
	}
	for i, word := range words {
		words[i] = shellword.Quote(word)
	}
	return strings.Join(words, " ")
}

// withOwnTerminal gives a command a terminal inside the sandbox, if util-linux's script is installed. One that
// controlled the user's terminal could type into it.
func withOwnTerminal(line string) string {
	return `if command -v script >/dev/null; then SHELL=/bin/sh exec script -qec ` + shellword.Quote(line) + " /dev/null; fi\n" + line
}
