package bots

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/runner/agent"
	"github.com/triggerd/triggerd/internal/runner/git"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/internal/runner/sandbox"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// sandboxFlags are the flags of `bots run` and `bots shell` that widen the sandbox.
type sandboxFlags struct {
	SandboxHost input.Names `env:"-" help:"A host that commands in the sandbox may reach, besides the model's. * stands for any public host, and localhost:5432 forwards that port. Repeatable." placeholder:"HOST[:PORT]"`
	SandboxRead []string    `env:"-" sep:"none" help:"A file or directory that commands in the sandbox may read. Repeatable." placeholder:"PATH"`
	SandboxEnv  []string    `env:"-" sep:"none" help:"A variable that commands in the sandbox get: NAME, PREFIX* or NAME=VALUE. Repeatable." placeholder:"NAME"`
}

// params returns the sandbox of a bot in a clone. agentName may be empty.
func (f *sandboxFlags) params(ctx context.Context, repo *git.Repo, bot, agentName string) sandbox.Params {
	command, hosts, env := agent.Needs(agentName, f.SandboxEnv...)
	private := []string{repo.Dir, repo.CommonPath(""), repo.Worktrees, call.ConfigDir(ctx)}
	for _, server := range call.LocalLogins(call.ConfigDir(ctx)) {
		private = append(private, server.Data, server.Data+".key")
	}
	return sandbox.Params{
		Hosts: slices.Concat(hosts, f.SandboxHost), Env: slices.Concat(env, f.SandboxEnv), Read: f.SandboxRead,
		Home: filepath.Join(repo.Worktrees, ".home", tracker.NameOf(bot)), Commands: []string{command},
		Private: private,
	}
}

// hostSource says where the user would allow another host. The file's name has no directory of this machine, because
// a run's text may be published.
func (f *sandboxFlags) hostSource(config *configFlag) sandbox.HostSource {
	fromFlags := len(f.SandboxHost) > 0 && !config.file.has("sandbox-host")
	switch {
	case fromFlags, config.file.path == "":
		return sandbox.HostSource{}
	case config.Config != "":
		return sandbox.HostSource{File: filepath.Base(config.Config), Listed: f.SandboxHost}
	}
	return sandbox.HostSource{File: ".git/triggerd.yaml", Listed: f.SandboxHost}
}

// CheckSandboxFlags rejects the flags that would suggest a sandbox where there is none.
func (c *botRunCmd) CheckSandboxFlags() error {
	const needsSandbox = "requires --sandbox"
	switch {
	case c.Sandbox && c.Forward != "":
		return tracker.Fieldf("--sandbox", "requires --agent or --exec")
	case c.Sandbox:
		c.Worktree = true
	case len(c.SandboxHost) > 0:
		return tracker.Fieldf("--sandbox-host", needsSandbox)
	case len(c.SandboxRead) > 0:
		return tracker.Fieldf("--sandbox-read", needsSandbox)
	case len(c.SandboxEnv) > 0:
		return tracker.Fieldf("--sandbox-env", needsSandbox)
	}
	return nil
}

// withoutSandbox is the advice for a machine that can't have a sandbox.
const withoutSandbox = "To run without a sandbox, pass --sandbox=false, or set `sandbox: false` in the runner's file. " +
	"The agent, and whoever writes its cards, can then read and publish all that your user can: " +
	"files such as SSH keys and ~/.netrc, variables, the network, and triggerd's login"

// confine gives the jobs their sandbox, and checks that a command can run in it.
func (c *botRunCmd) confine(ctx context.Context, std output.Streams, repo *git.Repo, jobs *job.Params) (err error) {
	p := c.params(ctx, repo, c.Bot, c.Agent)
	p.HostSource = c.hostSource(&c.configFlag)
	p.Commands = append(p.Commands, c.Exec, c.Setup, c.Check)
	p.Withheld = jobs.Hidden
	if tokenFile, err := filepath.Abs(c.TokenFile); err == nil && c.TokenFile != "" {
		p.Private = append(p.Private, tokenFile)
	}
	jobs.Sandbox, err = sandbox.New(ctx, p)
	if errors.Is(err, sandbox.ErrUnavailable) {
		return fmt.Errorf("%w.\n%s", err, withoutSandbox)
	}
	if err != nil {
		return err
	}
	var last job.Tail
	err = job.WithoutRun(*jobs, func(j *job.Job) error { return j.Exec(ctx, job.Command{Line: "git --version", Stdout: &last}) })
	if err != nil {
		return fmt.Errorf("--sandbox: git can't run in the sandbox: %w%s.\n%s", err, last.Suffix(), withoutSandbox)
	}
	std.Note("Commands run in a sandbox, with %s as their home directory.", p.Home)
	if os.Geteuid() == 0 {
		std.Note("As root, they can read root's files in /etc and /opt. Prefer an ordinary user.")
	}
	return nil
}
