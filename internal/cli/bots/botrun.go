package bots

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/cli/internal/build"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/resource"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/runner"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/internal/runner/testoutput"
	"github.com/triggerd/triggerd/internal/text/secrets"
	"github.com/triggerd/triggerd/pkg/botkit"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

type botRunCmd struct {
	configFlag
	call.TenantFlag
	Bot         string      `env:"-" help:"The bot; it is created if it does not exist. With this flag, .git/triggerd.yaml is ignored." placeholder:"BOT"`
	Exec        string      `env:"-" xor:"do" help:"A shell command. It reads the launch from standard input, its output is kept in the run's log, and its exit code is the run's result." placeholder:"COMMAND"`
	Agent       string      `env:"-" xor:"do" help:"A coding agent: claude, codex, gemini, opencode, or the command line of any agent that speaks the Agent Client Protocol. Implies --worktree and --sandbox." placeholder:"NAME"`
	Forward     string      `env:"-" xor:"do" help:"URL of a local server that receives each launch like a bot of the kind http." placeholder:"URL"`
	SecretFile  string      `env:"-" help:"With --forward: a file with the secret that signs the requests." placeholder:"FILE"`
	For         input.Names `env:"-" help:"Take only the launches that this person caused: a login, or a name as the web UI shows it. Repeat it for a person's other names." placeholder:"NAME"`
	Parallel    int         `env:"-" help:"How many launches to run concurrently." default:"1"`
	MaxDuration string      `env:"-" help:"For the bot that this command creates: how long a run may take, such as 2h." placeholder:"TIME"`
	RetryRuns   int         `env:"-" help:"For the bot that this command creates: how often a failed run is started again." placeholder:"N"`
	Instance    string      `name:"runner" env:"-" help:"Name of this runner, shown to operators; by default derived from the host name." placeholder:"NAME"`
	DryRun      bool        `env:"-" help:"Check the agent and its login, the variables, the forge and the server, run --setup and --check on the base, and exit. It takes no card."`
	agentFlags
	worktreeFlags
	Sandbox bool `env:"-" help:"Confine the agent, --exec, --setup and --check with bubblewrap, on Linux. Commands then need no permission. Implies --worktree. It is the default with --agent: --sandbox=false lets the agent reach all that your user can."`
	sandboxFlags
	call.APIFlags
}

func (*botRunCmd) CreatesTenant() {}

// Help implements kong.HelpProvider.
func (botRunCmd) Help() string {
	return `Without --bot, it reads its flags from the clone's .git/triggerd.yaml, which "triggerd init" writes.

    triggerd bots run --dry-run
    triggerd bots run

With --agent, a coding agent works on each card in its own git worktree, inside a sandbox. With --sandbox=false, it asks on the card before it runs a command that --allow or --check does not name. With --pull-request, this command then commits, pushes and opens the pull request.

    triggerd bots run --bot agent --agent claude --pull-request --check 'make test'

The command of --exec gets the launch as JSON, and these variables: LAUNCH_CARD (the card's name; empty if a schedule launched it), LAUNCH_TITLE, LAUNCH_PROMPT_FILE (a prompt for an agent), LAUNCH_KEY and LAUNCH_REPORT_URL. It does not inherit your TRIGGERD_ variables, such as the token, and needs none for "triggerd runs ask", "triggerd mcp", and the commands for its own card. It has no terminal. If a person stops the run, or this command exits, it receives SIGTERM, and SIGKILL ten seconds later. Up to 64 KiB of its output are kept with the run. Only a JSON report, such as {"text": "Deployed"}, reaches the card and its tracker.

    triggerd bots run --bot me --exec ./agent.sh
    triggerd bots run --bot me --worktree --exec 'my-agent < "$LAUNCH_PROMPT_FILE"'
    triggerd bots run --bot me --forward http://localhost:9000`
}

// Validate implements kong's hook: one flag has to say what works on a launch.
func (c *botRunCmd) Validate() error {
	if c.Bot == "" {
		return errNoBot
	}
	if c.Agent+c.Exec+c.Forward == "" {
		return errors.New("missing flags: --agent=NAME, --exec=COMMAND or --forward=URL. Without --bot, flags are also read from .git/triggerd.yaml")
	}
	return nil
}

// waitingRunsMax is how many runs may wait for a person without counting towards --parallel. Each keeps its processes.
const waitingRunsMax = 20

// Run works on launches until it is interrupted.
func (c *botRunCmd) Run(ctx context.Context, std output.Streams) error {
	switch {
	case c.Server == "":
		return tracker.Fieldf("--server", "is required, because no running server was found: start `triggerd serve`, or pass a URL, such as http://127.0.0.1:8080")
	case c.Exec != "" && !job.Supported:
		return tracker.Fieldf("--exec", "needs Linux or macOS: use WSL, or --forward")
	case c.Agent != "" && !job.Supported:
		return tracker.Fieldf("--agent", "needs Linux or macOS: use WSL, or --forward")
	case c.For != nil && len(c.For) == 0: // as with an unset shell variable: don't take everybody's launches
		return tracker.Fieldf("--for", "must name a person, such as mona")
	case c.Parallel < 1 || c.Parallel > 100:
		return tracker.Fieldf("--parallel", "must be 1 to 100")
	}
	if err := call.CheckTenant(c.Tenant); err != nil {
		return err
	}
	token, err := c.Token()
	if err != nil {
		return err
	}
	p := runner.Params{
		Server: c.Server, Token: token, Tenant: c.Tenant, Bot: c.Bot, Instance: c.Instance, For: c.For, Parallel: c.Parallel,
		Command: c.Exec, Job: job.Params{Terminal: std.Err, EndDetached: c.delivers()}, Events: printEvents(std),
	}
	if c.delivers() {
		p.ParallelWaiting = waitingRunsMax
	}
	if !c.OwnToken() {
		p.CheckServer = c.Fallback.CheckServer
	}
	if p.Worktrees, err = c.worktrees(ctx, std, token, &p.Job); err != nil {
		return err
	}
	c.warnOfUnsetVariables(std)
	p.Agent, err = c.agent(ctx, std, p.Job)
	var tests testoutput.Watcher
	if c.DryRun {
		err = errors.Join(err, c.dryRun(ctx, std, p, &tests))
	}
	if err != nil {
		return err
	}
	if c.Exec == "" && c.Agent == "" {
		if p.Forward, err = c.forward(); err != nil {
			return err
		}
	}
	err = c.With(ctx, std, func(a *call.APIClient) error {
		return c.make(ctx, a)
	})
	if err != nil {
		return err
	}
	if c.DryRun {
		c.announcePassed(std, &tests)
		return nil
	}
	std.Note("%s is waiting for launches. Press Ctrl-C to stop.", c.Bot)
	return runner.New(p).Run(ctx)
}

// delivers reports whether the runner itself prepares each card's branch, and commits its work.
func (c *botRunCmd) delivers() bool { return c.deliveringFlag() != "" }

// deliveringFlag returns the flag that asks for that; "" if there is none.
func (c *botRunCmd) deliveringFlag() string {
	switch {
	case c.Agent != "":
		return "--agent"
	case c.PullRequest:
		return "--pull-request"
	}
	return ""
}

// forward checks --forward, and reads --secret-file.
func (c *botRunCmd) forward() (runner.Forward, error) {
	to := runner.Forward{URL: c.Forward, UserAgent: "triggerd/" + build.Version, Secret: []byte("triggerd bot run --forward")}
	if err := launch.CheckURL(c.Forward); err != nil {
		return to, tracker.Fieldf("--forward", "must be a URL, such as http://localhost:9000")
	}
	if c.SecretFile == "" {
		return to, nil
	}
	text, err := input.ReadFile(c.SecretFile)
	if err != nil {
		return to, err
	}
	to.Secret = bytes.TrimSpace(text)
	_, err = launch.ParseSecret(string(to.Secret))
	return to, err
}

// printEvents returns the callbacks that print a runner's progress.
func printEvents(std output.Streams) runner.Events {
	return runner.Events{
		Started:   func(run *botkit.Run) { std.Note("%s", run.About()) },
		Succeeded: func(run *botkit.Run) { std.Note("%s: done", runner.Name(run)) },
		Failed: func(run *botkit.Run, err error) {
			if run == nil {
				std.Note("Could not fetch launches: %s. Retrying.", err)
				return
			}
			if errors.Is(err, botkit.ErrStopped) {
				std.Note("%s: stopped", runner.Name(run))
				return
			}
			masked := secrets.OfEnviron().Mask(err.Error())
			broken := errors.Is(err, botkit.ErrBroken)
			if deferred, ok := errors.AsType[*botkit.DeferredError](err); ok && !broken {
				std.Note("%s: deferred: %s", runner.Name(run), masked)
				if deferred.RedBase != "" {
					std.Note("The card continues when the base moves. Other cards still start.")
					return
				}
				std.Note("Nothing starts here until %s, unless you restart this command.", deferred.Until.Local().Format(time.DateTime))
				return
			}
			std.Note("%s: failed: %s", runner.Name(run), masked)
			if exit, ok := errors.AsType[*job.ExitError](err); ok && exit.NotStarted() {
				std.Note("The shell could not start a command. Check --exec, --agent or --setup.")
			}
			if broken {
				std.Note("Other launches wait, and are retried with increasing delays.")
			}
		},
		Outage: func(run *botkit.Run, err error) {
			if err == nil {
				std.Note("%s: reports reach the server again", runner.Name(run))
				return
			}
			std.Note("%s: reports don't reach the server: %s. They are retried, so keep this command running.", runner.Name(run), err)
		},
	}
}

const (
	// silentAfter is the silent_after of a bot that this command creates. It bounds the outage that a
	// run survives.
	silentAfter = "15m"
	// formerSilentAfter is what earlier versions of this command set.
	formerSilentAfter = "2m"
)

// make creates the bot if it is not there.
func (c *botRunCmd) make(ctx context.Context, a *call.APIClient) error {
	var bot struct {
		trigger.BotSpec
		Status struct{ Revision int64 } `json:"status"`
	}
	_, err := a.Get(ctx, call.TenantPath(c.Tenant, "bots", c.Bot), nil, &bot)
	outdated := bot.Kind == trigger.BotPull && bot.SilentAfter == formerSilentAfter && bot.Status.Revision == 1
	if err == nil && outdated && !c.DryRun {
		c.raiseSilentAfter(ctx, a)
	}
	if err == nil && ((c.MaxDuration != "" && trigger.Duration(c.MaxDuration, 0) != trigger.Duration(bot.MaxDuration, 0)) || (c.RetryRuns != 0 && c.RetryRuns != bot.RetryRuns)) {
		return fmt.Errorf("the bot %s already exists with another --max-duration or --retry-runs: change them with `triggerd bots edit %s%s`", c.Bot, c.Bot, a.TenantHint(ctx, c.Tenant))
	}
	if !call.IsStatus(err, http.StatusNotFound) {
		return err
	}
	if c.DryRun {
		a.Note("The bot %s does not exist yet, so no trigger launches it. `triggerd init` creates both.", c.Bot)
		return nil
	}
	spec := output.Item{"name": c.Bot, "kind": trigger.BotPull, "silent_after": silentAfter}
	if c.MaxDuration != "" {
		spec["max_duration"] = c.MaxDuration
	}
	if c.RetryRuns != 0 {
		spec["retry_runs"] = c.RetryRuns
	}
	err = a.Create(ctx, call.TenantPath(c.Tenant, "bots"), spec, nil)
	if err != nil {
		return call.NoTenant(c.Tenant, err)
	}
	a.Note("Created the bot %s. To launch it, add a trigger: triggerd triggers create NAME --bot %s%s …", c.Bot, c.Bot, a.TenantHint(ctx, c.Tenant))
	return nil
}

// raiseSilentAfter updates a bot that an earlier version created, and that nobody has edited since.
func (c *botRunCmd) raiseSilentAfter(ctx context.Context, a *call.APIClient) {
	_, err := resource.Replace(ctx, a, call.TenantPath(c.Tenant, "bots", c.Bot), func(was output.Item) output.Item {
		delete(was, "status")
		was["silent_after"] = silentAfter
		return was
	})
	if err != nil { // a bot's own token may not edit it
		a.Note("A run of %s ends if the server is unreachable for %s. To survive longer outages: triggerd bots edit %s --silent-after %s%s",
			c.Bot, formerSilentAfter, c.Bot, silentAfter, a.TenantHint(ctx, c.Tenant))
		return
	}
	a.Note("silent_after of %s was raised from %s to %s, so that its runs survive an outage of the server.", c.Bot, formerSilentAfter, silentAfter)
}

type botWhoCmd struct {
	Name string `arg:"" help:"The bot's name."`
	call.TenantFlag
	call.OutputFlag
	call.APIFlags
}

// Run lists the instances of a bot.
func (c *botWhoCmd) Run(ctx context.Context, std output.Streams) error {
	return c.Of(ctx, &c.APIFlags, std, func(a *call.APIClient) error {
		var page client.Page
		_, err := a.Get(ctx, c.Path("bots", c.Name, "instances"), nil, &page)
		if err != nil {
			return call.Missing(err, "there is no bot %s: `triggerd bots ls` lists them", c.Name)
		}
		return c.PrintItems(a, instanceColumns, &page)
	})
}

var instanceColumns = []output.Column{
	{Head: "RUNNER", Path: "name"},
	{Head: "FETCHED", Path: "at"},
	{Head: "HAS", Show: func(i output.Item) string {
		var cards []string
		has, _ := i["has"].([]any)
		for _, e := range has {
			cards = append(cards, view.CardOf(output.Mapping(e)))
		}
		return strings.Join(cards, ", ")
	}},
	{Head: "KEEPS", Path: "keeps"},
	{Head: "FOR", Path: "for"},
	{Head: "REPOSITORIES", Path: "repositories"},
}
