package tenants

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"

	"github.com/alecthomas/kong"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/exit"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/resource"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/store/member"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// TenantsCmd is `triggerd tenants`.
type TenantsCmd struct {
	Ls     tenantsLsCmd     `cmd:"" help:"List the tenants, how far their events are processed, and this month's runs of their members."`
	Show   tenantsShowCmd   `cmd:"" help:"Show one tenant."`
	Usage  tenantsUsageCmd  `cmd:"" help:"Show how often members' triggers have run, by month."`
	Create tenantsCreateCmd `cmd:"" help:"Create a tenant."`
	Edit   tenantsEditCmd   `cmd:"" help:"Change a tenant's name or its limits; its id stays the same."`
	Pause  tenantsPauseCmd  `cmd:"" help:"Pause a tenant's launches."`
	Resume tenantsResumeCmd `cmd:"" help:"Resume a tenant's launches."`
	Delete tenantsDeleteCmd `cmd:"" help:"Delete a tenant and all its data, and print its usage a last time. This can't be undone."`
}

const adminForTenants = "an admin's token is required to manage tenants"

type tenantsLsCmd struct {
	call.ListFlags
	call.APIFlags
}

// Run lists tenants.
func (c *tenantsLsCmd) Run(ctx context.Context, std output.Streams) error {
	if err := c.Check(); err != nil {
		return err
	}
	return c.With(ctx, std, func(a *call.APIClient) error {
		return call.Missing(c.List(ctx, a, client.Path("tenants"), nil, view.TenantColumns), adminForTenants)
	})
}

// oneTenant names a tenant. The variable that other commands take theirs from
// does not choose what is deleted.
type oneTenant struct {
	ID string `arg:"" help:"The tenant's id."`
	call.APIFlags
}

func (c *oneTenant) with(ctx context.Context, std output.Streams, do func(*call.APIClient) error) error {
	if err := checkTenantID(c.ID); err != nil {
		return err
	}
	return c.With(ctx, std, func(a *call.APIClient) error { return call.NoTenant(c.ID, do(a)) })
}

func checkTenantID(id string) error {
	if !tracker.ValidID(id) {
		return tracker.Fieldf("the tenant's id", "must match %s", tracker.IDForm)
	}
	return nil
}

type tenantsShowCmd struct {
	oneTenant
	call.OutputFlag
}

// Run shows one tenant.
func (c *tenantsShowCmd) Run(ctx context.Context, std output.Streams) error {
	return c.with(ctx, std, func(a *call.APIClient) error {
		var text json.RawMessage
		if _, err := a.Get(ctx, call.TenantPath(c.ID), nil, &text); err != nil {
			return err
		}
		return c.Show(a.Out, text, view.TenantColumns...)
	})
}

type memberLimitsFlag struct {
	MemberLimits *string `env:"-" help:"All limits of its members, such as triggers=50,bots=10,runs_per_month=unlimited. A field that you leave out has the server's default, so '' restores all defaults." placeholder:"LIMITS"`
}

// limits returns nil without the flag.
func (f memberLimitsFlag) limits() (*trigger.MemberLimits, error) {
	if f.MemberLimits == nil {
		return nil, nil
	}
	limits, err := member.ParseLimits("--member-limits", *f.MemberLimits)
	return &limits, err
}

type tenantsCreateCmd struct {
	ID   string `arg:"" help:"Its id, which never changes: up to 64 letters, digits, underscores and hyphens."`
	Name string `env:"-" help:"Its display name; by default its id." placeholder:"NAME"`
	memberLimitsFlag
	call.OutputFlag
	call.APIFlags
}

// Run makes a tenant, which may be the first thing in a database.
func (c *tenantsCreateCmd) Run(ctx context.Context, std output.Streams) error {
	if err := checkTenantID(c.ID); err != nil {
		return err
	}
	body := output.Item{"id": c.ID, "name": cmp.Or(c.Name, c.ID)}
	limits, err := c.limits()
	if err != nil {
		return err
	}
	output.Given(body, "member_limits", limits, limits != nil)
	a, err := c.Open(ctx, std, true)
	if err != nil {
		return err
	}
	defer a.Close()
	var text json.RawMessage
	if err := a.Create(ctx, client.Path("tenants"), body, &text); err != nil {
		return call.Missing(err, adminForTenants)
	}
	return c.Done(a, text, "tenant %s created", c.ID)
}

type tenantsEditCmd struct {
	ID             string `arg:"" help:"The tenant's id."`
	Name           string `env:"-" help:"Its new display name." placeholder:"NAME"`
	LaunchesPerDay *int   `env:"-" help:"Maximum launches per day; 0 for no limit." placeholder:"N"`
	memberLimitsFlag
	call.OutputFlag
	call.APIFlags
}

// Run edits a tenant.
func (c *tenantsEditCmd) Run(ctx context.Context, std output.Streams) error {
	limits, err := c.limits()
	if err != nil {
		return err
	}
	one := oneTenant{c.ID, c.APIFlags}
	return one.with(ctx, std, func(a *call.APIClient) error {
		var before output.Item
		text, err := resource.Replace(ctx, a, call.TenantPath(c.ID), func(was output.Item) output.Item {
			before = was
			body := output.Item{"name": cmp.Or(c.Name, was.Str("name"))}
			output.Given(body, "launches_per_day", c.LaunchesPerDay, c.LaunchesPerDay != nil)
			output.Given(body, "member_limits", limits, limits != nil)
			return body
		})
		if err != nil {
			return err
		}
		after, err := output.DecodeItem(text)
		if err != nil {
			return err
		}
		return c.Done(a, text, "tenant %s %s", c.ID, resource.EditResult(before, after, "name", "launches_per_day", "member_limits"))
	})
}

type (
	tenantsPauseCmd struct {
		oneTenant
		adminOnlyFlag
		call.NoteFlag
	}
	tenantsResumeCmd struct{ oneTenant }
)

// Run pauses.
func (c *tenantsPauseCmd) Run(ctx context.Context, std output.Streams) error {
	p := PauseCmd{scopeFlags{Tenant: c.ID}, c.adminOnlyFlag, c.NoteFlag, c.APIFlags}
	return p.Run(ctx, std)
}

// Run ends a pause.
func (c *tenantsResumeCmd) Run(ctx context.Context, std output.Streams) error {
	r := ResumeCmd{scopeFlags{Tenant: c.ID}, c.APIFlags}
	return r.Run(ctx, std)
}

type tenantsDeleteCmd struct {
	oneTenant
	Discard bool `env:"-" help:"Delete it even if it has unfinished launches, which are deleted too."`
}

// Run deletes a tenant.
func (c *tenantsDeleteCmd) Run(ctx context.Context, std output.Streams) error {
	return c.with(ctx, std, func(a *call.APIClient) error {
		r := client.Request{Method: http.MethodDelete, Path: call.TenantPath(c.ID)}
		if c.Discard {
			r.Query = url.Values{"discard": {"true"}}
		}
		var deleted api.TenantView
		if _, err := a.Do(ctx, r, &deleted); err != nil {
			if call.IsStatus(err, http.StatusConflict) && !c.Discard {
				return fmt.Errorf("%w: `triggerd launches ls --tenant %s` lists them", call.Flagged(err, []*kong.Flag{{Value: &kong.Value{Name: "discard"}}}), c.ID)
			}
			return err
		}
		a.Note("A replica deletes its data within minutes; `triggerd tenants show %s` exits with %d when it is gone.", c.ID, exit.Missing)
		if err := a.Say("tenant %s is being deleted", c.ID); err != nil {
			return err
		}
		return sayLastUsage(a, deleted.Usage)
	})
}
