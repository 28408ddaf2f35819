// Command triggerd runs durable board triggers: one replica of the server, and
// the tools around it.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"reflect"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"
	"time"
	_ "time/tzdata" // for machines and containers without zone files

	"github.com/alecthomas/kong"

	"github.com/triggerd/triggerd/internal/text/redact"
)

// version is set by the build. If `go install` built it, it is the module's.
var version = "dev"

func init() {
	if info, ok := debug.ReadBuildInfo(); ok && version == "dev" && strings.HasPrefix(info.Main.Version, "v") {
		version = info.Main.Version
	}
}

// The exit codes. docs/reference/cli.md tells of them.
const (
	exitDone = iota
	exitFailed
	exitDiffers
	exitTroubles
	exitMissing
	exitUsage = 64 // EX_USAGE of sysexits.h
)

// cli has the commands, in the order in which people meet them.
type cli struct {
	Demo   demoCmd   `cmd:"" group:"start" help:"Watch sample GitHub deliveries launch a bot."`
	Serve  serveCmd  `cmd:"" group:"start" help:"Run a server."`
	Init   initCmd   `cmd:"" group:"start" help:"Set up the repository of this clone: connect it, and write and apply triggers.yaml."`
	Login  loginCmd  `cmd:"" group:"start" help:"Store a server's URL and a token for later commands."`
	Logout logoutCmd `cmd:"" group:"start" help:"Remove the stored login."`

	Boards  boardsCmd  `cmd:"" group:"use" help:"Manage boards."`
	Bots    botsCmd    `cmd:"" group:"use" aliases:"bot" help:"Manage bots and their secrets, or act as one."`
	Subs    subsCmd    `cmd:"" group:"use" aliases:"triggers" help:"Manage triggers, and explain why a card did or did not fire one."`
	Cards   cardsCmd   `cmd:"" group:"use" help:"Create, move, label, assign and comment on cards."`
	GitHub  githubCmd  `cmd:"" name:"github" group:"use" help:"Connect GitHub, so that issues become cards, and check the connection."`
	Connect connectCmd `cmd:"" group:"use" help:"Connect another tracker, such as Gitea."`
	Hooks   hooksCmd   `cmd:"" group:"use" help:"Manage hooks, which turn issues into cards."`
	MCP     mcpCmd     `cmd:"" name:"mcp" group:"use" help:"Offer tools to an agent: an MCP server on standard input and output."`

	Status  statusCmd  `cmd:"" group:"watch" help:"Show what needs attention, and what to do."`
	Effects effectsCmd `cmd:"" group:"watch" aliases:"launches" help:"List launches. Retry, discard or release them."`
	Runs    runsCmd    `cmd:"" group:"watch" help:"Show runs in progress, and stop them."`
	Events  eventsCmd  `cmd:"" group:"watch" help:"Show what happened to cards."`
	Pause   pauseCmd   `cmd:"" group:"watch" help:"Pause the launches of a bot, a tenant or everything."`
	Resume  resumeCmd  `cmd:"" group:"watch" help:"Resume paused launches."`
	Pauses  pausesCmd  `cmd:"" group:"watch" help:"List what is paused: bots, tenants or everything; with --tenant, triggers too."`

	Apply       applyCmd       `cmd:"" group:"manage" help:"Update the configuration to match a triggers.yaml."`
	Export      exportCmd      `cmd:"" group:"manage" help:"Print the configuration as a triggers.yaml, without secrets."`
	Tenants     tenantsCmd     `cmd:"" group:"manage" help:"Manage tenants."`
	Tokens      tokensCmd      `cmd:"" group:"manage" aliases:"token" help:"Manage API tokens."`
	Projections projectionsCmd `cmd:"" group:"manage" help:"Manage boards that mirror each other."`
	Audit       auditCmd       `cmd:"" group:"manage" help:"Show the audit log: who changed what."`

	Doctor      doctorCmd      `cmd:"" group:"run" help:"Check whether a MongoDB deployment is suitable for triggerd."`
	Fsck        fsckCmd        `cmd:"" group:"run" help:"Check the stored data for inconsistencies."`
	Backup      backupCmd      `cmd:"" group:"run" help:"Write a backup of all data, while replicas run."`
	Restore     restoreCmd     `cmd:"" group:"run" help:"Restore a backup into an empty database or a new data file."`
	Reseal      resealCmd      `cmd:"" group:"run" help:"Encrypt all stored secrets with the first seal key."`
	Schema      schemaCmd      `cmd:"" group:"run" help:"Check or create the database's indexes."`
	Migrate     migrateCmd     `cmd:"" group:"run" help:"Convert a database of version 0.1.0 to the current format."`
	Bench       benchCmd       `cmd:"" group:"run" help:"Measure the engine on this machine."`
	BenchGrowth benchGrowthCmd `cmd:"" hidden:"" group:"run" help:"Measure how history, backlogs and idle tenants slow it down."`
	Completion  completionCmd  `cmd:"" group:"run" help:"Print a shell completion script for commands, flags and names."`
	Version     versionCmd     `cmd:"" group:"run" help:"Print the version."`
}

var groups = []kong.Group{
	{Key: "start", Title: "Start:"},
	{Key: "use", Title: "Boards and triggers:"},
	{Key: "watch", Title: "Monitor:"},
	{Key: "manage", Title: "Manage:"},
	{Key: "run", Title: "Run a server:"},
	{Key: "where", Title: "Connection:"},
}

const description = `Move a card, and your agent starts.

    triggerd demo                                     see it work
    triggerd serve                                    run a server; it prints a token
    triggerd login https://triggerd.example.com       or use a server elsewhere
    triggerd init                                     in a clone: set up its repository
    triggerd triggers ls                              what launches which bot
    triggerd launches ls                              what was launched
    triggerd status                                   what needs attention

Commands find your login, or the server on this machine. To choose, name a server
(TRIGGERD_SERVER and TRIGGERD_TOKEN), a database (TRIGGERD_MONGO_URI), or the
data file of a stopped server (TRIGGERD_DATA).`

func main() { os.Exit(run(os.Args[1:], streams{os.Stdout, os.Stderr})) }

// aliases are other names of a command, in its path.
var aliases = regexp.MustCompile(` \([^)]*\)`)

// commandPath returns a command as people type it.
func commandPath(command *kong.Node) string {
	return strings.TrimSuffix(aliases.ReplaceAllString(command.FullPath(), ""), " ")
}

func run(args []string, std streams) int {
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // subscribing to it would undo nohup
		signals = append(signals, syscall.SIGHUP)
	}
	ctx, stop := signal.NotifyContext(context.Background(), signals...)
	defer stop()
	context.AfterFunc(ctx, stop) // a second signal ends the process at once
	if dir, err := os.UserConfigDir(); err == nil {
		ctx = withConfigDir(ctx, filepath.Join(dir, "triggerd"))
	}
	return runContext(ctx, args, std)
}

// runContext runs a command until it is through, or ctx ends. It returns the
// exit code.
func runContext(ctx context.Context, args []string, std streams) int {
	code := -1
	var c cli
	parser, err := newParser(&c, args,
		kong.Writers(std.out, std.err), kong.Exit(func(status int) { code = status }),
		kong.BindTo(ctx, (*context.Context)(nil)), kong.Bind(std),
	)
	if err != nil {
		fmt.Fprintln(std.err, "triggerd:", err)
		return exitUsage
	}
	if len(args) > 0 && args[0] == completeCommand {
		complete(ctx, parser.Model, args[1:], std.out)
		return exitDone
	}
	kctx, err := parser.Parse(asHelp(parser.Model.Node, args))
	if code >= 0 {
		return code // --help was printed
	}
	if err := checkEnvironment(parser.Model, os.Environ()); err != nil {
		fmt.Fprintln(std.err, "triggerd:", err)
		return exitUsage
	}
	if err != nil {
		command := "triggerd"
		if wrong, ok := errors.AsType[*kong.ParseError](err); ok && wrong.Context.Selected() != nil {
			command = commandPath(wrong.Context.Selected())
		}
		fmt.Fprintf(std.err, "triggerd: %s\nRun `%s --help` for usage.\n", plainLines(redact.URI(err.Error(), "")), command)
		return exitUsage
	}
	applyDeprecated(kctx.Selected())
	if err = applyDefaults(ctx, kctx.Selected().Target.Addr().Interface()); err == nil {
		err = kctx.Run()
	}
	if errors.Is(err, errNoTenant) {
		fmt.Fprintf(std.err, "triggerd: %s\nRun `%s --help` for usage.\n", err, commandPath(kctx.Selected()))
		return exitUsage
	}
	if err != nil && !errors.Is(err, errSilent) && !errors.Is(err, errDiffers) && !errors.Is(err, errTroubles) {
		fmt.Fprintln(std.err, "triggerd:", plainLines(redact.Secrets(strings.TrimSpace(advice(flagged(err, kctx.Flags()))))))
	}
	return exitCode(err)
}

// newParser returns the parser for a call. It knows the called command alone, because kong
// works for 30 ms on the flags of all. With other arguments it knows every command.
func newParser(c *cli, args []string, options ...kong.Option) (*kong.Kong, error) {
	var called bool
	var others []string
	for _, f := range reflect.VisibleFields(reflect.TypeFor[cli]()) {
		if len(args) > 0 && slices.Contains(strings.Fields(strings.ToLower(f.Name)+" "+f.Tag.Get("aliases")), args[0]) {
			called = true
		} else {
			others = append(others, f.Name)
		}
	}
	if called {
		options = append(options, kong.IgnoreFields(`^cli\.(`+strings.Join(others, "|")+`)$`))
	}
	return kong.New(c, append(options,
		kong.Name("triggerd"), kong.Description(description), kong.DefaultEnvars("TRIGGERD"), kong.ExplicitGroups(groups),
		kong.TypeMapper(reflect.TypeFor[time.Duration](), kong.MapperFunc(decodeDuration)),
		kong.PostBuild(addDeprecatedFlags),
		kong.PostBuild(func(k *kong.Kong) error {
			for _, c := range k.Model.Children { // which would be under the title of their group
				for _, c := range c.Children {
					c.Group = &kong.Group{Key: "commands", Title: "Commands:"}
				}
			}
			return nil
		}),
		kong.ConfigureHelp(kong.HelpOptions{Compact: true, FlagsLast: true, NoExpandSubcommands: true, NoAppDescFormat: true, WrapUpperBound: tableWidth}),
	)...)
}

// asHelp returns the arguments that print the help or the version, if they ask for it in
// another way: "help subs", "--version", or a group of commands without one of them.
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

type versionCmd struct{}

func (versionCmd) Run(std streams) error {
	rev := ""
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			if s.Key == "vcs.revision" {
				rev = " " + s.Value
			}
		}
		rev += " " + info.GoVersion
	}
	_, err := fmt.Fprintf(std.out, "triggerd %s%s\n", version, rev)
	return err
}
