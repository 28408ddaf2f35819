package tenants

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// scopeFlags name what is paused.
type scopeFlags struct {
	Tenant string `env:"-" help:"The tenant; with --bot, TRIGGERD_TENANT by default." placeholder:"ID"`
	Bot    string `env:"-" help:"Only this bot." placeholder:"BOT"`
	Fleet  bool   `env:"-" help:"Instead of --tenant: all launches of all tenants."`
}

func (c *scopeFlags) UsualTenant() *string {
	if c.Bot == "" || c.Fleet || os.Getenv("TRIGGERD_TENANT") != "" {
		return nil
	}
	return &c.Tenant
}

func (c *scopeFlags) check() error {
	if c.Bot != "" && !c.Fleet { // a whole tenant has to be named
		c.Tenant = cmp.Or(c.Tenant, os.Getenv("TRIGGERD_TENANT"))
	}
	switch {
	case c.Fleet && (c.Tenant != "" || c.Bot != ""):
		return errors.New("pass either --fleet, or --tenant with an optional --bot")
	case c.Fleet:
		return nil
	case c.Tenant == "" && c.Bot != "":
		return tracker.Fieldf("--tenant", "is required with --bot, or TRIGGERD_TENANT")
	case c.Tenant == "":
		return errors.New("a scope is required: pass --tenant, --tenant and --bot, or --fleet for everything")
	}
	return call.CheckTenant(c.Tenant)
}

func (c *scopeFlags) path() string {
	switch {
	case c.Fleet:
		return client.Path("pause")
	case c.Bot == "":
		return call.TenantPath(c.Tenant, "pause")
	}
	return call.TenantPath(c.Tenant, "bots", c.Bot, "pause")
}

func (c *scopeFlags) explain(err error) error {
	switch {
	case c.Fleet:
		return call.Missing(err, "an admin's token is required to pause the fleet")
	case c.Bot != "":
		return call.Missing(err, "there is no bot %s of tenant %s: `triggerd bots ls --tenant %s` lists them", c.Bot, c.Tenant, c.Tenant)
	}
	return call.NoTenant(c.Tenant, err)
}

func (c *scopeFlags) name() string {
	switch {
	case c.Fleet:
		return "the fleet"
	case c.Bot == "":
		return "tenant " + c.Tenant
	}
	return fmt.Sprintf("bot %s of tenant %s", c.Bot, c.Tenant)
}

// adminOnlyFlag protects a tenant's pause from its editors.
type adminOnlyFlag struct {
	AdminOnly bool `env:"-" help:"Let only an admin end or replace this pause of a whole tenant. Replaces the tenant's pause, and requires an admin."`
}

// PauseCmd is `triggerd pause`.
type PauseCmd struct {
	scopeFlags
	adminOnlyFlag
	call.NoteFlag
	call.APIFlags
}

// Run pauses.
func (c *PauseCmd) Run(ctx context.Context, std output.Streams) error {
	if c.AdminOnly && (c.Fleet || c.Bot != "") {
		return tracker.Fieldf("--admin-only", "applies only to a whole tenant: pass --tenant without --bot or --fleet")
	}
	if err := c.check(); err != nil {
		return err
	}
	return c.With(ctx, std, func(a *call.APIClient) error {
		var p api.Pause
		body := api.TenantPauseBody{NoteBody: api.NoteBody{Note: c.Note}, AdminOnly: c.AdminOnly}
		if _, err := a.Do(ctx, client.Request{Method: http.MethodPut, Path: c.path(), Body: body}, &p); err != nil {
			return c.explain(err)
		}
		if err := a.Say("%s is paused, since %s, by %s", c.name(), wording.Ago(p.At), p.By); err != nil || c.Bot != "" {
			return err
		}
		if p.AdminOnly {
			a.Note("Only an admin can resume the tenant.")
		}
		return a.Say("Launches, bulk actions and new issues wait. Runs in progress, other actions, polls and writes to trackers continue.")
	})
}

// ResumeCmd is `triggerd resume`.
type ResumeCmd struct {
	scopeFlags
	call.APIFlags
}

// Run ends a pause.
func (c *ResumeCmd) Run(ctx context.Context, std output.Streams) error {
	if err := c.check(); err != nil {
		return err
	}
	return c.With(ctx, std, func(a *call.APIClient) error {
		if _, err := a.Do(ctx, client.Request{Method: http.MethodDelete, Path: c.path()}, nil); err != nil {
			return c.explain(err)
		}
		return a.Say("%s is resumed; `triggerd pauses` lists what is still paused", c.name())
	})
}

// PausesCmd is `triggerd pauses`.
type PausesCmd struct {
	Tenant string `help:"Only this tenant's pauses, including those of triggers. By default that of the login or the token, or else all pauses." placeholder:"ID"`
	Fleet  bool   `env:"-" help:"All pauses, even if TRIGGERD_TENANT names a tenant."`
	call.ListFlags
	call.APIFlags
}

// OptionalTenant returns the flag that narrows the command to one tenant.
func (c *PausesCmd) OptionalTenant() *string { return &c.Tenant }

// Run lists pauses.
func (c *PausesCmd) Run(ctx context.Context, std output.Streams) error {
	if err := c.Check(); err != nil {
		return err
	}
	if c.Tenant == "" || c.Fleet {
		return c.With(ctx, std, func(a *call.APIClient) error {
			return call.Missing(c.List(ctx, a, client.Path("pauses"), nil, view.PauseColumns), "an admin's token is required to list all pauses: pass --tenant for one tenant's")
		})
	}
	one := call.TenantFlag{Tenant: c.Tenant}
	return one.Of(ctx, &c.APIFlags, std, func(a *call.APIClient) error {
		var text json.RawMessage
		if _, err := a.Get(ctx, one.Path("pauses"), nil, &text); err != nil {
			return call.NoTenant(c.Tenant, err)
		}
		if !c.ForPeople() {
			return c.Print(a.Out, text)
		}
		var paused struct{ Items, Subscriptions []json.RawMessage }
		if err := json.Unmarshal(text, &paused); err != nil {
			return err
		}
		return c.PrintItems(a, view.PauseColumns, &client.Page{Items: append(paused.Items, paused.Subscriptions...)})
	})
}
