package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
)

type tenantsCmd struct {
	Ls     tenantsLsCmd     `cmd:"" help:"List the tenants, and how far their events are processed."`
	Show   tenantsShowCmd   `cmd:"" help:"Show one tenant."`
	Create tenantsCreateCmd `cmd:"" help:"Create a tenant."`
	Edit   tenantsEditCmd   `cmd:"" help:"Change a tenant's name or its daily launch limit; its id stays the same."`
	Rename tenantsRenameCmd `cmd:"" hidden:"" help:"Deprecated: use tenants edit --name."`
	Pause  tenantsPauseCmd  `cmd:"" help:"Pause a tenant's launches."`
	Resume tenantsResumeCmd `cmd:"" help:"Resume a tenant's launches."`
	Delete tenantsDeleteCmd `cmd:"" help:"Delete a tenant and all its data. This can't be undone."`
}

const adminForTenants = "an admin's token is required to manage tenants"

type tenantsLsCmd struct {
	listFlags
	apiFlags
}

var tenantColumns = []column{
	{head: "TENANT", path: "tenant_id"},
	{head: "NAME", path: "name", cut: true},
	{head: "STATE", show: func(i item) string {
		if i["paused"] == true && i.str("status") == "active" {
			return "paused"
		}
		return i.str("status")
	}},
	{head: "EVENTS", path: "seq"},
	{head: "UNREAD", show: func(i item) string { return strings.TrimPrefix(i.str("lag_events"), "0") }},
	{head: "FOR", show: func(i item) string {
		s, _ := strconv.ParseFloat(i.str("lag_seconds"), 64)
		if s == 0 {
			return ""
		}
		return wording.Span(time.Duration(s * float64(time.Second)))
	}},
	{head: "CURSOR", path: "cursor", wide: true},
	{head: "OPEN HOLES", show: func(i item) string { return strings.TrimPrefix(i.str("open_holes"), "0") }},
	{head: "POISON WATCH", show: func(i item) string {
		if i["poison"] == nil {
			return ""
		}
		return fmt.Sprintf("seq %s, %s attempts since %s", i.str("poison.seq"), i.str("poison.tries"), i.str("poison.since"))
	}},
	{head: "RETRY AT", path: "retry_at"},
}

// Run lists tenants.
func (c *tenantsLsCmd) Run(ctx context.Context, std streams) error {
	if err := c.check(); err != nil {
		return err
	}
	return c.with(ctx, std, func(a *apiClient) error {
		return missing(c.list(ctx, a, client.Path("tenants"), nil, tenantColumns), adminForTenants)
	})
}

// oneTenant names a tenant. The variable that other commands take theirs from
// does not choose what is deleted.
type oneTenant struct {
	ID string `arg:"" help:"The tenant's id."`
	apiFlags
}

func (c *oneTenant) with(ctx context.Context, std streams, do func(*apiClient) error) error {
	if err := checkTenantID(c.ID); err != nil {
		return err
	}
	return c.apiFlags.with(ctx, std, func(a *apiClient) error { return noTenant(c.ID, do(a)) })
}

func checkTenantID(id string) error {
	if !tracker.ValidName(id) {
		return tracker.Fieldf("the tenant's id", "must match [a-z0-9][a-z0-9-]{0,62}")
	}
	return nil
}

type tenantsShowCmd struct {
	oneTenant
	outputFlag
}

// Run shows one tenant.
func (c *tenantsShowCmd) Run(ctx context.Context, std streams) error {
	return c.with(ctx, std, func(a *apiClient) error {
		var text json.RawMessage
		if _, err := a.Get(ctx, tenantPath(c.ID), nil, &text); err != nil {
			return err
		}
		return c.show(a.out, text, tenantColumns...)
	})
}

type tenantsCreateCmd struct {
	ID   string `arg:"" help:"Its id, which never changes: lower case letters, digits and hyphens."`
	Name string `env:"-" help:"Its display name; by default its id." placeholder:"NAME"`
	outputFlag
	apiFlags
}

// Run makes a tenant, which may be the first thing in a database.
func (c *tenantsCreateCmd) Run(ctx context.Context, std streams) error {
	if err := checkTenantID(c.ID); err != nil {
		return err
	}
	a, err := c.open(ctx, std, true)
	if err != nil {
		return err
	}
	defer a.Close()
	var text json.RawMessage
	if err := a.Create(ctx, client.Path("tenants"), item{"id": c.ID, "name": cmp.Or(c.Name, c.ID)}, &text); err != nil {
		return missing(err, adminForTenants)
	}
	return c.done(a, text, "tenant %s created", c.ID)
}

type tenantsEditCmd struct {
	ID             string `arg:"" help:"The tenant's id."`
	Name           string `env:"-" help:"Its new display name." placeholder:"NAME"`
	LaunchesPerDay *int   `env:"-" help:"Maximum launches per day; 0 for no limit." placeholder:"N"`
	outputFlag
	apiFlags
}

// Run edits a tenant.
func (c *tenantsEditCmd) Run(ctx context.Context, std streams) error {
	one := oneTenant{c.ID, c.apiFlags}
	return one.with(ctx, std, func(a *apiClient) error {
		text, err := replace(ctx, a, tenantPath(c.ID), func(was item) item {
			body := item{"name": cmp.Or(c.Name, was.str("name"))}
			given(body, "launches_per_day", was["launches_per_day"], was["launches_per_day"] != nil)
			given(body, "launches_per_day", c.LaunchesPerDay, c.LaunchesPerDay != nil)
			if c.LaunchesPerDay != nil && *c.LaunchesPerDay == 0 {
				delete(body, "launches_per_day")
			}
			return body
		})
		if err != nil {
			return err
		}
		return c.done(a, text, "tenant %s updated", c.ID)
	})
}

type (
	tenantsPauseCmd struct {
		oneTenant
		noteFlag
	}
	tenantsResumeCmd struct{ oneTenant }
)

// Run pauses.
func (c *tenantsPauseCmd) Run(ctx context.Context, std streams) error {
	p := pauseCmd{scopeFlags{Tenant: c.ID}, c.noteFlag, c.apiFlags}
	return p.Run(ctx, std)
}

// Run ends a pause.
func (c *tenantsResumeCmd) Run(ctx context.Context, std streams) error {
	r := resumeCmd{scopeFlags{Tenant: c.ID}, c.apiFlags}
	return r.Run(ctx, std)
}

type tenantsDeleteCmd struct {
	oneTenant
	Discard bool `env:"-" help:"Delete it even if it has unfinished launches, which are deleted too."`
}

// Run deletes a tenant.
func (c *tenantsDeleteCmd) Run(ctx context.Context, std streams) error {
	return c.with(ctx, std, func(a *apiClient) error {
		r := client.Request{Method: http.MethodDelete, Path: tenantPath(c.ID)}
		if c.Discard {
			r.Query = url.Values{"discard": {"true"}}
		}
		if _, err := a.Do(ctx, r, nil); err != nil {
			if isStatus(err, http.StatusConflict) && !c.Discard {
				return fmt.Errorf("%w: `triggerd launches ls --tenant %s` lists them", flagged(err, []*kong.Flag{{Value: &kong.Value{Name: "discard"}}}), c.ID)
			}
			return err
		}
		a.note("A replica deletes its data within minutes; `triggerd tenants show %s` exits with %d when it is gone.", c.ID, exitMissing)
		return a.say("tenant %s is being deleted", c.ID)
	})
}
