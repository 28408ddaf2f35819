package cli

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/signal"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"syscall"
	"time"
	_ "time/tzdata" // for machines and containers without zone files

	"github.com/alecthomas/kong"

	"github.com/triggerd/triggerd/internal/cli/admin"
	"github.com/triggerd/triggerd/internal/cli/bots"
	"github.com/triggerd/triggerd/internal/cli/cards"
	"github.com/triggerd/triggerd/internal/cli/connections"
	"github.com/triggerd/triggerd/internal/cli/internal/build"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/monitor"
	"github.com/triggerd/triggerd/internal/cli/runs"
	"github.com/triggerd/triggerd/internal/cli/serve"
	"github.com/triggerd/triggerd/internal/cli/tenants"
	"github.com/triggerd/triggerd/internal/cli/triggers"
	"github.com/triggerd/triggerd/internal/text/redact"
)

// cli has the commands, the everyday ones first. Their aliases are in aliases.go.
type cli struct {
	Apply    triggers.ApplyCmd    `cmd:"" group:"everyday" help:"Update the configuration to match a triggers.yaml, and forecast what its triggers will do."`
	Plan     triggers.PlanCmd     `cmd:"" group:"everyday" help:"Show what the triggers will do to each card if nobody acts."`
	Triggers triggers.TriggersCmd `cmd:"" group:"everyday" help:"Manage, pause and undo triggers. Explain why a card did or did not fire one."`
	Status   monitor.StatusCmd    `cmd:"" group:"everyday" help:"Show what needs attention, and what to do."`
	Cards    cards.CardsCmd       `cmd:"" group:"everyday" help:"Create, move, label, assign and comment on cards."`
	Init     bots.InitCmd         `cmd:"" group:"everyday" help:"Set up the repository of this clone: connect it, add the workflow, and write the runner's settings."`
	Runs     runs.RunsCmd         `cmd:"" group:"everyday" help:"List, watch, answer and stop runs."`
	Launches runs.LaunchesCmd     `cmd:"" group:"everyday" help:"List launches. Retry, discard or release them."`
	Browse   cards.BrowseCmd      `cmd:"" group:"everyday" help:"Open the web UI."`

	Serve       serve.ServeCmd             `cmd:"" group:"start" help:"Run a server."`
	Demo        serve.DemoCmd              `cmd:"" group:"start" help:"Watch sample GitHub deliveries launch a bot. See a plan, an undo, and the repair of a failing bot."`
	Login       tenants.LoginCmd           `cmd:"" group:"start" help:"Store a server's URL and a token for later commands."`
	Logout      tenants.LogoutCmd          `cmd:"" group:"start" help:"Remove the stored login."`
	Whoami      tenants.WhoamiCmd          `cmd:"" group:"start" help:"Show your name, role and server."`
	GitHub      connections.GitHubCmd      `cmd:"" name:"github" group:"start" help:"Connect GitHub, so that issues become cards, and check the connection."`
	Connect     connections.ConnectCmd     `cmd:"" group:"start" help:"Connect another tracker, such as Gitea."`
	Convert     triggers.ConvertCmd        `cmd:"" group:"start" help:"Print triggers that replace the stale, labeler and lock steps of your workflows."`
	Connections connections.ConnectionsCmd `cmd:"" group:"start" help:"Manage connections to trackers, and hooks for custom events."`
	Boards      triggers.BoardsCmd         `cmd:"" group:"start" help:"Manage boards."`
	Bots        bots.BotsCmd               `cmd:"" group:"start" help:"Manage bots and their secrets, or act as one."`
	MCP         mcpCmd                     `cmd:"" name:"mcp" group:"start" help:"Offer tools to an agent: an MCP server on standard input and output."`

	Stats  monitor.StatsCmd  `cmd:"" group:"watch" help:"Show what each bot did, and what that cost."`
	Events cards.EventsCmd   `cmd:"" group:"watch" help:"Show what happened to cards."`
	Pause  tenants.PauseCmd  `cmd:"" group:"watch" help:"Pause the launches of a bot, a tenant or everything."`
	Resume tenants.ResumeCmd `cmd:"" group:"watch" help:"Resume paused launches."`
	Pauses tenants.PausesCmd `cmd:"" group:"watch" help:"List what is paused: bots, tenants or everything; with --tenant, triggers too."`

	Export      triggers.ExportCmd      `cmd:"" group:"manage" help:"Print the configuration as a triggers.yaml, without secrets."`
	Tenants     tenants.TenantsCmd      `cmd:"" group:"manage" help:"Manage tenants."`
	People      tenants.PeopleCmd       `cmd:"" group:"manage" help:"List and revoke access by person."`
	Tokens      tenants.TokensCmd       `cmd:"" group:"manage" help:"Manage API tokens."`
	Projections triggers.ProjectionsCmd `cmd:"" group:"manage" help:"Manage boards that mirror each other."`
	Audit       tenants.AuditCmd        `cmd:"" group:"manage" help:"Show the audit log: who changed what."`

	Doctor     admin.DoctorCmd   `cmd:"" group:"run" help:"Check whether a MongoDB deployment, or an application's PostgreSQL, is suitable for triggerd."`
	Fsck       admin.FsckCmd     `cmd:"" group:"run" help:"Check the stored data for inconsistencies."`
	Backup     admin.BackupCmd   `cmd:"" group:"run" help:"Write a backup of all data, while replicas run."`
	Restore    admin.RestoreCmd  `cmd:"" group:"run" help:"Restore a backup into an empty database or a new data file."`
	Reseal     admin.ResealCmd   `cmd:"" group:"run" help:"Encrypt all stored secrets with the first seal key."`
	Schema     admin.SchemaCmd   `cmd:"" group:"run" help:"Check or create the database's indexes."`
	Postgres   admin.PostgresCmd `cmd:"" group:"run" help:"Print the SQL for an application on PostgreSQL, or import its cards."`
	Migrate    admin.MigrateCmd  `cmd:"" group:"run" help:"Convert a database of version 0.1.0 to the current format."`
	Bench      admin.BenchCmd    `cmd:"" group:"run" help:"Measure the engine on this machine."`
	Completion completionCmd     `cmd:"" group:"run" help:"Print a shell completion script for commands, flags and names."`
	Version    versionCmd        `cmd:"" group:"run" help:"Print the version."`
}

var groups = []kong.Group{
	{Key: "everyday", Title: "Everyday:"},
	{Key: "start", Title: "Set up:"},
	{Key: "watch", Title: "Monitor:"},
	{Key: "manage", Title: "Manage:"},
	{Key: "run", Title: "Operate a server:"},
	{Key: "where", Title: "Server or database:"},
}

const description = `triggerd lets the users of your application attach durable triggers to their boards.

    triggerd serve --sign-in-link                 run a server, with a web UI
    triggerd tokens create app --role admin       let your application call the API
    triggerd postgres schema                      print the SQL for its PostgreSQL
    triggerd tenants ls                           list its customers
    triggerd status --fleet                       see what needs attention

You can also keep triggers in a file:

    triggerd login https://triggerd.example.com   use a server elsewhere
    triggerd plan triggers.yaml                   see what the triggers will do to each card
    triggerd apply triggers.yaml                  turn the triggers on
    triggerd triggers pause stale                 stop a trigger
    triggerd triggers undo stale --since 2h       undo its changes

Optionally, cards come from a tracker, and triggers start a coding agent:

    triggerd github connect octo/hello            turn issues into cards
    triggerd init                                 in a clone: set up its repository
    triggerd bots run                             and start its agent

The server shows the manual at /manual, such as http://127.0.0.1:8080/manual.

Commands find your login, or the server on this machine. To choose, name a server
(TRIGGERD_SERVER and TRIGGERD_TOKEN), a database (TRIGGERD_MONGO_URI), or the
data file of a stopped server (TRIGGERD_DATA).`

// Main runs the command that the process's arguments name, and returns the exit code.
func Main(programVersion string, manual fs.FS) int {
	build.Version = programVersion
	build.Manual = manual
	return run(os.Args[1:], output.Streams{Out: os.Stdout, Err: os.Stderr})
}

func run(args []string, std output.Streams) int {
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // subscribing to it would undo nohup
		signals = append(signals, syscall.SIGHUP)
	}
	ctx, stop := signal.NotifyContext(context.Background(), signals...)
	defer stop()
	context.AfterFunc(ctx, stop) // a second signal ends the process at once
	if dir, err := os.UserConfigDir(); err == nil {
		ctx = call.WithConfigDir(ctx, filepath.Join(dir, "triggerd"))
	}
	return runContext(ctx, args, std)
}

// runContext runs a command until it is through, or ctx ends. It returns the
// exit code.
func runContext(ctx context.Context, args []string, std output.Streams) int {
	code := -1
	var c cli
	parser, err := newParser(&c, args,
		kong.Writers(std.Out, std.Err), kong.Exit(func(status int) { code = status }),
		kong.BindTo(ctx, (*context.Context)(nil)), kong.Bind(std),
		kong.BindTo(triggers.DemoCommands{}, (*serve.DemoCommands)(nil)),
		kong.BindTo(runs.DemoCommands{}, (*serve.DemoLaunchCommands)(nil)),
	)
	if err != nil {
		fmt.Fprintln(std.Err, "triggerd:", err)
		return exit.Usage
	}
	if len(args) > 0 && args[0] == completeCommand {
		complete(ctx, parser.Model, args[1:], std.Out)
		return exit.Done
	}
	kctx, err := parser.Parse(asHelp(parser.Model.Node, args))
	if code >= 0 {
		return code // --help was printed
	}
	if err := checkEnvironment(parser.Model, os.Environ()); err != nil {
		fmt.Fprintln(std.Err, "triggerd:", err)
		return exit.Usage
	}
	if err != nil {
		var command *kong.Node
		if wrong, ok := errors.AsType[*kong.ParseError](err); ok {
			command = wrong.Context.Selected()
		}
		text := output.PlainLines(redact.URI(err.Error(), ""))
		if command != nil { // kong's name for it includes the aliases
			text = strings.Replace(text, command.Path(), commandNames(command), 1)
		}
		if guessHint(command, args) != "" { // kong's own suggestion goes by the spelling
			text = withoutSuggestion(text)
		}
		fmt.Fprintf(std.Err, "triggerd: %s\n%s\n", text, usageHint(command, args))
		return exit.Usage
	}
	err = runCommand(ctx, kctx, std)
	if _, wrong := errors.AsType[exit.UsageError](err); wrong || errors.Is(err, call.ErrNoTenant) {
		fmt.Fprintf(std.Err, "triggerd: %s\n%s\n", err, usageHint(kctx.Selected(), nil))
		return exit.Usage
	}
	if err != nil && !errors.Is(err, exit.ErrSilent) && !errors.Is(err, exit.ErrDiffers) && !errors.Is(err, exit.ErrTroubles) {
		fmt.Fprintln(std.Err, "triggerd:", output.PlainLines(redact.Secrets(strings.TrimSpace(call.Advice(call.Flagged(err, kctx.Flags()))))))
	}
	if code, ok := errors.AsType[exit.CommandExit](err); ok {
		return int(code)
	}
	return exitCode(err)
}

// configured is a command that also reads its flags from a file.
type configured interface {
	ConfigNotes() []string
	LocateInConfig(err error) error
}

// runCommand completes the flags of a parsed command, and runs it.
func runCommand(ctx context.Context, kctx *kong.Context, std output.Streams) (err error) {
	if command, ok := kctx.Selected().Target.Addr().Interface().(configured); ok {
		for _, note := range command.ConfigNotes() {
			std.Note("%s", redact.URI(note, ""))
		}
		defer func() { err = command.LocateInConfig(err) }()
	}
	if err := applyAliases(kctx); err != nil {
		return err
	}
	call.ChooseTarget(ctx, kctx, std)
	if err := call.ApplyDefaults(ctx, kctx.Selected().Target.Addr().Interface()); err != nil {
		return err
	}
	return kctx.Run()
}

// newParser returns the parser for a call. It knows the called command alone, because kong
// works for 30 ms on the flags of all. With other arguments it knows every command.
func newParser(c *cli, args []string, options ...kong.Option) (*kong.Kong, error) {
	options = append(options, kong.IgnoreFields(uncalledCommands(reflect.TypeFor[cli](), args)...))
	return kong.New(c, append(options,
		kong.Name("triggerd"), kong.Description(description), kong.DefaultEnvars("TRIGGERD"), kong.ExplicitGroups(groups),
		bots.ForgeVars(),
		kong.TypeMapper(reflect.TypeFor[time.Duration](), kong.MapperFunc(input.DecodeDuration)),
		kong.PostBuild(addAliases), kong.PostBuild(addExamples), kong.Help(printHelp),
		kong.PostBuild(func(k *kong.Kong) error {
			for _, c := range k.Model.Children { // which would be under the title of their group
				for _, c := range c.Children {
					c.Group = &kong.Group{Key: "commands", Title: "Commands:"}
				}
			}
			return nil
		}),
		kong.ConfigureHelp(kong.HelpOptions{Compact: true, FlagsLast: true, NoExpandSubcommands: true, NoAppDescFormat: true, WrapUpperBound: output.TableWidth}),
	)...)
}

// asHelp returns the arguments that print the help or the version, if they ask for it in
// another way: "help triggers", "--version", or a group of commands without one of them.
func asHelp(app *kong.Node, args []string) []string {
	if len(args) > 0 && args[0] == "--version" {
		return []string{"version"}
	}
	if len(args) > 0 && args[0] == "help" {
		return append(slices.Clone(args[1:]), "--help")
	}
	node := app
	for _, arg := range args {
		i := slices.IndexFunc(node.Children, func(c *kong.Node) bool { return c.Name == arg || slices.Contains(c.Aliases, arg) })
		if i < 0 {
			return args
		}
		node = node.Children[i]
	}
	if len(node.Children) > 0 && node.DefaultCmd == nil {
		return append(slices.Clone(args), "--help")
	}
	return args
}
