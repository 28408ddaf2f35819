package bots

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/runner"
	"github.com/triggerd/triggerd/internal/runner/agent"
	"github.com/triggerd/triggerd/internal/runner/deliver"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/internal/runner/worktree"
	"github.com/triggerd/triggerd/internal/text/address"
	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// worktreeFlags are the flags of `bots run` for worktrees and publishing.
type worktreeFlags struct {
	Worktree    bool        `env:"-" help:"With --exec: run each card in its own git worktree and branch of the current repository."`
	PullRequest bool        `env:"-" help:"With --agent or --exec: after a successful run, commit, push to origin and open a pull request. The token is TRIGGERD_FORGE_TOKEN, the forge's usual variable, or that of gh. Implies --worktree."`
	Base        string      `env:"-" help:"With --agent or --pull-request: the branch or commit from which new branches start; by default the remote's default branch." placeholder:"REF"`
	Setup       string      `env:"-" help:"With --agent or --pull-request: a shell command that runs in each new worktree, and again after other people's commits or a change of the command." placeholder:"COMMAND"`
	Repository  input.Names `env:"-" help:"With --agent, --worktree or --pull-request: take the cards of this repository, instead of those that the remotes name. Repeatable." placeholder:"OWNER/NAME"`
	ForgeURL    string      `env:"-" name:"forge-url" help:"With --pull-request: the web address of origin's forge, if the URL of origin does not show it." placeholder:"URL"`

	Check         string `env:"-" help:"With --agent or --pull-request: a shell command that the finished commit has to pass, such as 'make test'. An agent gets its failure back twice, and then a person is asked." placeholder:"COMMAND"`
	CleanCheck    bool   `env:"-" help:"Run --setup and --check in a fresh checkout of the commit. If the base fails too, the card waits for its repair. It is the default with --check: --clean-check=false checks the card's worktree."`
	CheckTimeout  string `env:"-" help:"With --check: how long it may take; by default 30m." placeholder:"TIME"`
	Signoff       bool   `env:"-" help:"With --pull-request: add your Signed-off-by to every commit that is pushed."`
	BranchPrefix  string `env:"-" help:"With --agent or --pull-request: what the names of new branches begin with, instead of triggerd/." placeholder:"PREFIX"`
	RequestReview bool   `env:"-" help:"With --pull-request: request a review from the person who started the card, and after a round from those who requested changes."`
	Rewrite       bool   `env:"-" help:"With --pull-request: let the agent replace the pushed commits by one, on a branch to which nobody else has pushed."`
}

const (
	needsDelivery    = "requires --agent or --pull-request"
	needsPullRequest = "requires --pull-request"
)

// checkPublishFlags is CheckWorktreeFlags for the flags that concern a repository's rules.
func (c *botRunCmd) checkPublishFlags() error {
	switch {
	case c.Check != "" && !c.delivers():
		return tracker.Fieldf("--check", needsDelivery)
	case c.CleanCheck && !c.delivers():
		return tracker.Fieldf("--clean-check", needsDelivery)
	case c.CleanCheck && c.Check == "" && !c.file.has("clean-check"): // a file may have the key before it has a check
		return tracker.Fieldf("--clean-check", "requires --check")
	case c.CheckTimeout != "" && c.Check == "":
		return tracker.Fieldf("--check-timeout", "requires --check")
	case c.CheckTimeout != "" && trigger.Duration(c.CheckTimeout, 0) <= 0:
		return tracker.Fieldf("--check-timeout", "must be a time, such as 45m")
	case c.BranchPrefix != "" && !c.delivers():
		return tracker.Fieldf("--branch-prefix", needsDelivery)
	case c.Signoff && !c.PullRequest:
		return tracker.Fieldf("--signoff", needsPullRequest)
	case c.RequestReview && !c.PullRequest:
		return tracker.Fieldf("--request-review", needsPullRequest)
	case c.Rewrite && !c.PullRequest:
		return tracker.Fieldf("--rewrite", needsPullRequest)
	}
	if c.BranchPrefix != "" && strings.TrimRight(c.BranchPrefix, "/-_.") == c.BranchPrefix {
		c.BranchPrefix += "/"
	}
	return nil
}

// CheckWorktreeFlags checks the flags, and brings their values into the form that the runner uses.
func (c *botRunCmd) CheckWorktreeFlags() error {
	server := address.ParseServer(c.ForgeURL)
	switch {
	case c.PullRequest && c.Exec == "" && c.Agent == "":
		return tracker.Fieldf("--pull-request", "requires --agent or --exec")
	case c.Worktree && c.Exec == "" && c.Agent == "":
		return tracker.Fieldf("--worktree", "requires --exec")
	case c.Base != "" && !c.delivers():
		return tracker.Fieldf("--base", needsDelivery)
	case c.Setup != "" && !c.delivers():
		return tracker.Fieldf("--setup", needsDelivery)
	case c.Repository != nil && !c.Worktree && !c.delivers():
		return tracker.Fieldf("--repository", "requires --agent, --worktree or --pull-request")
	case c.ForgeURL != "" && !c.PullRequest:
		return tracker.Fieldf("--forge-url", needsPullRequest)
	case c.ForgeURL != "" && server == "":
		return tracker.Fieldf("--forge-url", "must be a URL without credentials, such as https://git.example.com")
	}
	c.ForgeURL = server
	for i, text := range c.Repository {
		c.Repository[i] = trigger.ParseRepository(text)
	}
	if (c.Repository != nil && len(c.Repository) == 0) || slices.Contains(c.Repository, "") {
		return tracker.Fieldf("--repository", "must be OWNER/NAME, such as octo/hello")
	}
	return c.checkPublishFlags()
}

// worktrees checks the flags, and opens the worktrees; nil if there are none. It adds the variables that
// commands must not inherit to jobs.
func (c *botRunCmd) worktrees(ctx context.Context, std output.Streams, token string, jobs *job.Params) (*runner.Worktrees, error) {
	if err := c.CheckSandboxFlags(); err != nil {
		return nil, err
	}
	if err := c.CheckWorktreeFlags(); err != nil || (!c.Worktree && !c.delivers()) {
		return nil, err
	}
	bot := tracker.NameOf(c.Bot)
	if !tracker.ValidName(bot) {
		return nil, tracker.Fieldf("--bot", "must match [a-z0-9][a-z0-9-]{0,62}")
	}
	set, err := worktree.Open(ctx, ".", c.Tenant, bot)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", cmp.Or(c.deliveringFlag(), "--worktree"), err)
	}
	remotes, err := set.Repo.Remotes(ctx)
	if err != nil {
		return nil, err
	}
	repositories := c.Repository
	for _, remote := range remotes {
		if name := trigger.ParseRepository(remote.Repository); c.Repository == nil && name != "" && !slices.Contains(repositories, name) {
			repositories = append(repositories, name)
		}
	}
	var deliverer *deliver.Deliverer
	if c.delivers() {
		set.DiscardIgnored = true
		deliverer, err = deliver.New(ctx, deliver.Params{
			Set: set, Remotes: remotes, Repositories: c.Repository, Print: std.Note,
			Base: c.Base, Setup: c.Setup, ForgeURL: c.ForgeURL, PullRequest: c.PullRequest,
			Check: c.Check, CheckTimeout: trigger.Duration(c.CheckTimeout, 0), BranchPrefix: c.BranchPrefix,
			CleanCheck: c.CleanCheck, ModelAccess: agent.ModelAccess(c.Agent, c.SandboxEnv),
			SignOff: c.Signoff, RequestReview: c.RequestReview, Rewrite: c.Rewrite,
			Agent: c.Agent != "", Permissions: agent.Permissions(c.Permissions), Token: token, Patient: !c.DryRun,
		})
		if err != nil {
			return nil, err
		}
		jobs.Hidden = append(jobs.Hidden, deliverer.TokenVariables()...)
	}
	if c.Sandbox {
		set.Confined = true
		if err := c.confine(ctx, std, set.Repo, jobs); err != nil {
			return nil, err
		}
	}
	return runner.NewWorktrees(runner.WorktreeParams{
		Set: set, Repositories: repositories, Deliverer: deliverer,
		Entered: func(run *botkit.Run, dir string) { std.Note("%s: in %s", runner.Name(run), dir) },
		Removed: func(dir string, err error) {
			if err == nil {
				std.Note("Removed the worktree %s, because its card is finished. Its branch stays.", dir)
				return
			}
			std.Note("Keeping a worktree that could not be removed safely: %s. To discard it: git worktree remove --force %s", err, output.ShellWord(dir))
		},
	}), nil
}
