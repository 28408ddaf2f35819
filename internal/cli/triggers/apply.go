package triggers

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/triggersfile"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/server/apply"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// ApplyCmd is `triggerd apply`.
type ApplyCmd struct {
	File     string `arg:"" optional:"" twin:"triggers.yaml" help:"The file, by default triggers.yaml, or - for standard input; paths in it are relative to its directory, or else to the current one."`
	FileFlag string `name:"file" short:"f" help:"The file, instead of the argument." placeholder:"FILE"`
	DryRun   bool   `help:"Show what would change, without changing anything."`
	Check    bool   `env:"-" help:"Like --dry-run, but exit with 2 if anything would change."`
	Adopt    bool   `env:"-" help:"Take the triggers that the file lists from other policies. Their timers and pauses stay. The file must have a policy."`
	Prune    bool   `env:"-" help:"Delete the triggers that the file has dropped, instead of disabling them. The file must have a policy."`
	Tenant   string `help:"The tenant for a file with top-level lists; by default that of the login or the token, or the only one. If there is no tenant yet, it is created." placeholder:"ID"`
	call.OutputFlag
	call.APIFlags
}

// Run applies a file. What is wrong with the file alone is said without a
// server or a database.
func (c *ApplyCmd) Run(ctx context.Context, std output.Streams) error {
	file, err := triggersfile.Read(c.File)
	if err != nil {
		return err
	}
	secrets, err := file.Parsed.Secrets(os.LookupEnv, file.ReadFile)
	if err != nil {
		return err
	}
	if err := c.resolveTenant(ctx, file.Parsed); err != nil {
		return err
	}
	body := api.ApplyBody{File: file.Text, DryRun: c.DryRun || c.Check, Prune: c.Prune, Adopt: c.Adopt}
	for ref, text := range secrets {
		body.Secrets = append(body.Secrets, api.ApplySecret{Env: ref.Env, File: ref.File, Text: text})
	}
	a, err := c.Open(ctx, std, !body.DryRun)
	if err != nil {
		return err
	}
	defer a.Close()
	result, err := file.Post(ctx, a, c.Tenant, body)
	if err != nil {
		return file.Place(err)
	}
	if !c.ForPeople() {
		err = c.Print(a.Out, result)
	} else {
		_, err = io.WriteString(a.Out, result.String())
	}
	c.printNotices(a, result)
	if err == nil && c.Check && result.Changed() {
		return exit.ErrDiffers
	}
	return err
}

// printNotices prints the result's notes to standard error, and points to the plan.
func (c *ApplyCmd) printNotices(a *call.APIClient, result apply.Result) {
	for _, line := range result.Notices() {
		a.Note("%s", line)
	}
	if !c.ForPeople() || !slices.ContainsFunc(result.Changes, func(c apply.Change) bool { return c.Upcoming }) {
		return
	}
	command := "triggerd plan"
	if result.DryRun {
		command += " " + c.File
	}
	a.Note("To see what the timers and sweeps will do to each card, run `%s`.", command)
}

// resolveTenant finds the tenant for top-level lists. A file that names its tenants takes precedence
// over the defaults, but must not contradict the flag.
func (c *ApplyCmd) resolveTenant(ctx context.Context, file *apply.File) (err error) {
	if !file.IsTopLevel() {
		if c.Tenant != "" && c.Tenant != os.Getenv("TRIGGERD_TENANT") && !slices.Equal(file.Tenants(), []string{c.Tenant}) {
			return tracker.Fieldf("--tenant", "differs from the tenants that the file names: omit the flag, or move the file's lists to its top level")
		}
		return nil
	}
	if c.Tenant == "" {
		c.Tenant, err = c.DefaultTenant(ctx)
		if errors.Is(err, call.ErrNoTenantYet) {
			c.Tenant = call.FirstTenant
			return nil
		}
		return err
	}
	return call.CheckTenant(c.Tenant)
}

// ExportCmd is `triggerd export`.
type ExportCmd struct {
	Tenant string `help:"Only this tenant. By default that of the login or the token, or else all tenants." placeholder:"ID"`
	call.APIFlags
}

// OptionalTenant returns the flag that narrows the command to one tenant.
func (c *ExportCmd) OptionalTenant() *string { return &c.Tenant }

// Run writes a triggers.yaml.
func (c *ExportCmd) Run(ctx context.Context, std output.Streams) error {
	if c.Tenant != "" {
		if err := call.CheckTenant(c.Tenant); err != nil {
			return err
		}
	}
	return c.With(ctx, std, func(a *call.APIClient) error {
		tenants := []string{c.Tenant}
		if c.Tenant == "" {
			var err error
			if tenants, err = allTenants(ctx, a); err != nil {
				return err
			}
		}
		// All are read before any is written: half an export looks like one.
		var file strings.Builder
		for i, id := range tenants {
			var x apply.Exported
			if _, err := a.Get(ctx, call.TenantPath(id, "export"), nil, &x); err != nil {
				return call.NoTenant(id, err)
			}
			for _, l := range x.LeftOut {
				a.Note("omitted: %s %s of %s: %s", wording.Kind(l.Kind), l.Name, id, l.Why)
			}
			head, things, ok := strings.Cut(x.File, "tenants:\n")
			if !ok {
				return fmt.Errorf("tenant %s: the server did not return a triggers.yaml", id)
			}
			if i == 0 {
				file.WriteString(head + "tenants:\n" + things)
			} else {
				_, comments, _ := strings.Cut(head, "\n") // the schema is named once
				file.WriteString(comments + things)
			}
		}
		if len(tenants) == 0 {
			file.WriteString("tenants: []\n")
		}
		_, err := io.WriteString(a.Out, file.String())
		return err
	})
}

// allTenants lists the tenants' ids, as many as a file may describe.
func allTenants(ctx context.Context, a *call.APIClient) (ids []string, err error) {
	items, next, err := a.List(ctx, client.Path("tenants"), nil, apply.TenantsMax)
	if err != nil {
		return nil, call.Missing(err, "an admin's token is required to export all tenants: pass --tenant for one")
	}
	if next != "" {
		return nil, fmt.Errorf("there are more than %d tenants, the limit for one file: export them one by one, with --tenant", apply.TenantsMax)
	}
	for _, text := range items {
		var tenant ops.TenantStatus
		if err := json.Unmarshal(text, &tenant); err != nil {
			return nil, err
		}
		if tenant.Status != "active" {
			a.Note("omitted: tenant %s: it is being deleted, or only its event log remains", tenant.TenantID)
			continue
		}
		ids = append(ids, tenant.TenantID)
	}
	return ids, nil
}
