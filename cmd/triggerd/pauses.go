package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"

	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// scopeFlags name what is paused.
type scopeFlags struct {
	Tenant string `env:"-" help:"The tenant; with --bot, TRIGGERD_TENANT by default." placeholder:"ID"`
	Bot    string `env:"-" help:"Only this bot." placeholder:"BOT"`
	Fleet  bool   `env:"-" help:"Instead of --tenant: all launches of all tenants."`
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
	return checkTenant(c.Tenant)
}

func (c *scopeFlags) path() string {
	switch {
	case c.Fleet:
		return client.Path("pause")
	case c.Bot == "":
		return tenantPath(c.Tenant, "pause")
	}
	return tenantPath(c.Tenant, "bots", c.Bot, "pause")
}

func (c *scopeFlags) explain(err error) error {
	switch {
	case c.Fleet:
		return missing(err, "an admin's token is required to pause the fleet")
	case c.Bot != "":
		return missing(err, "there is no bot %s of tenant %s: `triggerd bots ls --tenant %s` lists them", c.Bot, c.Tenant, c.Tenant)
	}
	return noTenant(c.Tenant, err)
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

type pauseCmd struct {
	scopeFlags
	noteFlag
	apiFlags
}

// Run pauses.
func (c *pauseCmd) Run(ctx context.Context, std streams) error {
	if err := c.check(); err != nil {
		return err
	}
	return c.with(ctx, std, func(a *apiClient) error {
		var p api.Pause
		if _, err := a.Do(ctx, client.Request{Method: http.MethodPut, Path: c.path(), Body: api.NoteBody{Note: c.Note}}, &p); err != nil {
			return c.explain(err)
		}
		return a.say("%s is paused, since %s, by %s", c.name(), wording.Ago(p.At), p.By)
	})
}

type resumeCmd struct {
	scopeFlags
	apiFlags
}

// Run ends a pause.
func (c *resumeCmd) Run(ctx context.Context, std streams) error {
	if err := c.check(); err != nil {
		return err
	}
	return c.with(ctx, std, func(a *apiClient) error {
		if _, err := a.Do(ctx, client.Request{Method: http.MethodDelete, Path: c.path()}, nil); err != nil {
			return c.explain(err)
		}
		return a.say("%s is resumed; `triggerd pauses` lists what is still paused", c.name())
	})
}

type pausesCmd struct {
	Tenant string `help:"Only this tenant's pauses, including those of triggers. By default that of the login or the token, or else all pauses." placeholder:"ID"`
	Fleet  bool   `env:"-" help:"All pauses, even if TRIGGERD_TENANT names a tenant."`
	listFlags
	apiFlags
}

// Run lists pauses.
func (c *pausesCmd) Run(ctx context.Context, std streams) error {
	if err := c.check(); err != nil {
		return err
	}
	if c.Tenant == "" || c.Fleet {
		return c.with(ctx, std, func(a *apiClient) error {
			return missing(c.list(ctx, a, client.Path("pauses"), nil, pauseColumns), "an admin's token is required to list all pauses: pass --tenant for one tenant's")
		})
	}
	one := tenantFlag{c.Tenant}
	return one.of(ctx, &c.apiFlags, std, func(a *apiClient) error {
		var text json.RawMessage
		if _, err := a.Get(ctx, one.path("pauses"), nil, &text); err != nil {
			return noTenant(c.Tenant, err)
		}
		if !c.forPeople() {
			return c.print(a.out, text)
		}
		var paused struct{ Items, Subscriptions []json.RawMessage }
		if err := json.Unmarshal(text, &paused); err != nil {
			return err
		}
		return c.printItems(a, pauseColumns, &client.Page{Items: append(paused.Items, paused.Subscriptions...)})
	})
}
