package bots

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/api/workflow"
	"github.com/triggerd/triggerd/internal/base/smallfile"
	"github.com/triggerd/triggerd/internal/cli/internal/build"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/input"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/triggersfile"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/runner/git"
	"github.com/triggerd/triggerd/internal/text/projecturl"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// InitCmd is `triggerd init`.
type InitCmd struct {
	Follow        []string      `arg:"" optional:"" help:"The URL of the repository, if it is not that of origin, and that of a ${project_forges} project to use as the board."`
	Board         string        `env:"-" help:"The board that receives the cards; by default one named after the repository. It is created if it does not exist." placeholder:"BOARD"`
	Column        input.Names   `env:"-" help:"A column of a new board; by default Backlog, Ready, In progress, Review and Done." placeholder:"NAME"`
	Tracker       string        `env:"-" enum:",${forges}" default:"" help:"${forge_choice}, if the server does not say which it is." placeholder:"NAME"`
	TrackerServer string        `env:"-" aliases:"forge-url" help:"The web address of the forge, if the URL of origin does not show it." placeholder:"URL"`
	StatusLabels  string        `env:"-" help:"${label_forges}: the scope of the exclusive labels that stand for the columns; status by default." placeholder:"SCOPE"`
	File          string        `env:"-" short:"f" help:"The file to write; by default triggers.yaml at the top of the clone." placeholder:"FILE"`
	Wait          time.Duration `env:"-" help:"How long to wait for the import." default:"2m"`
	Tenant        string        `help:"The tenant; by default that of the login or the token, or the only one. It is created if it does not exist." placeholder:"ID"`
	call.APIFlags
}

// AskedTenant returns the tenant, which init asks for if there is no default.
func (c *InitCmd) AskedTenant() *string { return &c.Tenant }

// Help implements kong.HelpProvider.
func (InitCmd) Help() string {
	sources := []string{provider.TokenEnv}
	for _, f := range providers.Forges() {
		sources = append(sources, f.Info().TokenEnvs...)
	}
	return `Run it in a clone of a repository on ` + providers.ForgeTitles("or") + `, while a server is running. The forge's token is read from ` +
		strings.Join(tracker.UniqueFold(sources), ", ") + `, or the forge's own CLI. Otherwise you are prompted for it.

It writes triggers.yaml, with the workflow, and .git/triggerd.yaml, with the flags of "triggerd bots run".

The command is safe to repeat: it creates what is missing, and overwrites nothing. The exit code is 3 if a step of the connection fails.`
}

// Run sets up a repository. What it can check without the server comes before the first change.
func (c *InitCmd) Run(ctx context.Context, std output.Streams) error {
	top, err := git.Tree{Dir: "."}.Run(ctx, "rev-parse", "--show-toplevel")
	if err != nil {
		return fmt.Errorf("run this command in a clone of your repository: %w", err)
	}
	if c.File == "" {
		c.File = filepath.Join(top, "triggers.yaml")
	}
	return c.With(ctx, std, func(a *call.APIClient) error {
		if !a.Remote {
			return errors.New("init requires a running server: start one with `triggerd serve`, or set TRIGGERD_SERVER (--server) to its URL, and TRIGGERD_TOKEN to a token")
		}
		if err := c.chooseTenant(ctx, a); err != nil {
			return err
		}
		hooks, err := workflow.Hooks(ctx, a.Client, c.Tenant)
		newTenant := call.IsStatus(err, http.StatusNotFound)
		if err != nil && !newTenant {
			return err
		}
		repo, err := c.findRepository(ctx, std, top, hooks)
		if err != nil {
			return err
		}
		if newTenant {
			if err := c.createTenant(ctx, a); err != nil {
				return err
			}
		}
		board, connectErr := c.connect(ctx, a, repo)
		if connectErr != nil && !errors.Is(connectErr, exit.ErrTroubles) {
			return connectErr
		}
		if err := c.setUp(ctx, a, repo, board); err != nil {
			return err
		}
		if connectErr != nil {
			a.Note("First fix what is marked ✗ above, and run `triggerd init` again.")
		}
		return connectErr
	})
}

// chooseTenant names the tenant if neither the flag nor the defaults have.
func (c *InitCmd) chooseTenant(ctx context.Context, a *call.APIClient) error {
	if c.Tenant != "" {
		return call.CheckTenant(c.Tenant)
	}
	tenant, err := a.OnlyTenant(ctx)
	if errors.Is(err, call.ErrNoTenantYet) {
		tenant = call.FirstTenant
	} else if several, ok := errors.AsType[*call.NoDefaultTenantError](err); ok {
		tenant = input.Prompt(a.Streams, several.Reason+". Which one is this repository for?")
	}
	if tenant == "" {
		return err
	}
	c.Tenant = tenant
	return call.CheckTenant(c.Tenant)
}

func (c *InitCmd) createTenant(ctx context.Context, a *call.APIClient) error {
	if err := a.Create(ctx, client.Path("tenants"), api.NewTenantBody{ID: c.Tenant, Name: c.Tenant}, nil); err != nil {
		return call.NoTenant(c.Tenant, err)
	}
	return a.Say("Created the tenant %s.", c.Tenant)
}

// setUp sets up the workflow and the runner, and prints what to do next.
func (c *InitCmd) setUp(ctx context.Context, a *call.APIClient, repo *repository, board string) error {
	plan, err := workflow.NewPlanFor(ctx, a.Client, c.Tenant, board, workflow.Clone{Repository: repo.name, File: workflowText(c.File)})
	if err != nil {
		return err
	}
	lines, err := c.writeWorkflow(ctx, plan)
	if err != nil {
		return err
	}
	if err := a.SayAll(append(lines, "For the whole workflow, "+repo.forge.Advice(repo.project != "").Permissions, "")); err != nil {
		return err
	}
	if lines, err = setUpRunner(ctx, plan.Bot, slices.Concat(c.serverFlags(ctx), repo.runnerFlags)); err != nil {
		return err
	}
	lines = append(lines, "", "The board is at "+strings.TrimRight(c.Server, "/")+"/w/"+c.Tenant+"/boards/"+board)
	return a.SayAll(append(lines, "Then "+plan.Start(ctx)+": "+cmp.Or(repo.project, repo.page+"/issues")))
}

// writeWorkflow writes and applies the workflow, unless the file has something else, and returns what to print.
func (c *InitCmd) writeWorkflow(ctx context.Context, plan *workflow.Plan) ([]string, error) {
	if plan.File == "" {
		_, err := plan.Apply(ctx) // columns may be missing
		return []string{
			"", "The board already has its workflow. Its repositories share the bot " + plan.Bot + ", with its budget and max_running.",
			"No triggers.yaml was written, because two files would overwrite each other's settings. `triggerd export` shows them.",
		}, err
	}
	differences := c.differences(plan)
	schemaLine := projecturl.SchemaLine(projecturl.SchemaURL(build.Version, c.Server))
	written, err := createFile(c.File, schemaLine+plan.File, 0o666) // it belongs in the repository, and has no secret
	if err != nil {
		return nil, tracker.Fieldf("--file", "can't be written: %s", err.Error())
	}
	// Another text is not applied unread: it could send this user's variables and files anywhere, as secrets.
	ours := fileHas(c.File, plan.File)
	lines := []string{"", "Kept " + c.File + ", which already exists."}
	if written {
		lines[1] = "Wrote " + c.File + "."
	}
	if !ours && len(plan.Missing) > 0 {
		lines = append(lines, "It was not applied: read it, and run `triggerd apply -f "+output.ShellWord(c.File)+"`. Or add the usual workflow with `triggerd init --file other.yaml`.")
	}
	if foreign := plan.Foreign(); len(foreign) > 0 {
		lines = append(lines, "warning: it declares what another board uses, so applying it overwrites that board's settings: "+strings.Join(foreign, ", ")+".",
			"Rename those in this file, or declare them in only one file.")
	}
	lines = append(lines, differences...)
	if len(plan.Kept) > 0 {
		lines = append(lines, "Kept, without changes: "+strings.Join(plan.Kept, ", ")+".")
	}
	if ours && len(plan.Missing) > 0 {
		result, err := plan.Apply(ctx)
		if err != nil {
			return nil, fmt.Errorf("%s was written, but not applied: %w", c.File, err)
		}
		lines = append(lines, "Created: "+strings.Join(plan.Missing, ", ")+".")
		for _, change := range result.Changes {
			for _, warning := range change.Warnings {
				lines = append(lines, "  warning: "+change.Name+": "+warning.String())
			}
		}
	}
	if plan.Unlimited {
		lines = append(lines, "The bot "+plan.Bot+" has no time limit. For an agent, set `max_duration: 1h` and `may: [read, comment]` in its triggers.yaml, or with `triggerd bots edit`.")
	}
	return lines, nil
}

// createFile writes a file unless it exists, and reports whether it has.
func createFile(path, text string, mode fs.FileMode) (bool, error) {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if errors.Is(err, fs.ErrExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	_, err = f.WriteString(text)
	if err = errors.Join(err, f.Close()); err != nil {
		_ = os.Remove(path) // the next attempt would keep half of it
	}
	return true, err
}

// differences returns the lines that say how an existing file differs from today's workflow.
func (c *InitCmd) differences(plan *workflow.Plan) []string {
	text := workflowText(c.File)
	if text == "" || text == plan.File {
		return nil
	}
	found, valid := plan.Differences([]byte(text))
	if !valid {
		return []string{"It can't be compared with today's workflow, because it is not a valid triggers.yaml. " +
			"To see why, run `triggerd apply --dry-run -f " + output.ShellWord(c.File) + "`."}
	}
	if len(found) == 0 {
		return nil
	}
	lines := []string{"It differs from today's workflow (yours → today's):"}
	for _, difference := range found {
		lines = append(lines, "  "+difference)
	}
	return append(lines, "To adopt a setting, edit the file, and run `triggerd apply -f "+output.ShellWord(c.File)+"`.")
}

// workflowText returns the text of a file, with Unix line breaks; "" if it can't be a triggers.yaml. A clone's link
// may lead to a device without an end.
func workflowText(path string) string {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() || info.Size() == 0 || info.Size() > triggersfile.MaxBytes {
		return ""
	}
	text, _ := smallfile.Read(path, triggersfile.MaxBytes)
	// The schema's address depends on who wrote the file, and with which version.
	return projecturl.WithoutSchemaLine(strings.ReplaceAll(string(text), "\r\n", "\n"))
}

// fileHas reports whether a file has a text, with any line breaks.
func fileHas(path, text string) bool { return workflowText(path) == text }

// serverFlags returns the flags with which another command in this shell finds the same server and tenant.
func (c *InitCmd) serverFlags(ctx context.Context) (flags []runnerFlag) {
	usual := call.APIFlags{Server: os.Getenv("TRIGGERD_SERVER")}
	if _ = usual.Resolve(ctx); usual.Server != c.Server {
		flags = append(flags, runnerFlag{"server", c.Server})
	}
	if path, err := filepath.Abs(c.TokenFile); err == nil && c.TokenFile != "" {
		flags = append(flags, runnerFlag{"token-file", path})
	}
	if c.InsecureHTTP && !c.Fallback.InsecureHTTP {
		flags = append(flags, runnerFlag{name: "insecure-http"})
	}
	tenant := os.Getenv("TRIGGERD_TENANT")
	if tenant == "" {
		tenant, _ = c.DefaultTenant(ctx)
	}
	if tenant != c.Tenant {
		flags = append(flags, runnerFlag{"tenant", c.Tenant})
	}
	return flags
}
