package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// The variables that tell a script about its run.
const (
	reportURLEnv = job.ReportURLEnv
	cardEnv      = job.CardEnv
)

var (
	errBadReportURL = errors.New(reportURLEnv + " is not a report URL of triggerd: pass the launch's report_url unchanged, or unset it")
	// errNoTenant is a usage error.
	errNoTenant = errors.New("missing flags: --tenant=ID (TRIGGERD_TENANT)")
	// errNoTenantYet is errNoTenant on a server that has none.
	errNoTenantYet error = &noDefaultTenantError{"There is no tenant yet: `triggerd apply` or `triggerd tenants create NAME` creates one"}
)

// noDefaultTenantError is errNoTenant, with the reason why there is no default.
type noDefaultTenantError struct{ reason string }

func (e *noDefaultTenantError) Error() string { return errNoTenant.Error() + ". " + e.reason }
func (e *noDefaultTenantError) Unwrap() error { return errNoTenant }

// inRun reports whether this process belongs to a run's script.
func inRun() bool { return os.Getenv(reportURLEnv) != "" }

// applyDefaults fills in the server, token and tenant that a command's flags and variables leave open.
func applyDefaults(ctx context.Context, command any) error {
	connects, ok := command.(interface{ connection() *apiFlags })
	if !ok {
		return nil
	}
	c := connects.connection()
	if err := c.resolve(ctx); err != nil {
		return err
	}
	_, first := command.(firstCommand)
	switch command := command.(type) {
	case *initCmd: // it asks for the tenant, or creates it
		if err := c.fillTenant(ctx, &command.Tenant, false); !errors.Is(err, errNoTenant) {
			return err
		}
	case interface{ optionalTenant() *string }:
		return c.fillOwnTenant(ctx, command.optionalTenant())
	case interface{ requiredTenant() *string }:
		return c.fillTenant(ctx, command.requiredTenant(), first)
	case interface{ usualTenant() *string }:
		err := c.fillTenant(ctx, command.usualTenant(), first)
		if unclear, ok := errors.AsType[*noDefaultTenantError](err); ok {
			return tracker.Fieldf("--tenant", "is required. %s", unclear.reason)
		}
		return err
	}
	return nil
}

// fillTenant sets an empty tenant to the default. tenant is nil if the command needs none, and
// first is set for a firstCommand.
func (c *apiFlags) fillTenant(ctx context.Context, tenant *string, first bool) (err error) {
	if tenant == nil {
		return nil
	}
	if *tenant == "" {
		*tenant, err = c.defaultTenant(ctx)
		if !first || !errors.Is(err, errNoTenantYet) {
			return err
		}
		*tenant = firstTenant
	}
	if first {
		c.tenantIfNone = *tenant
	}
	return nil
}

// fillOwnTenant sets an empty tenant to that of the login or the token. An admin's token has none, so
// the command still covers all tenants.
func (c *apiFlags) fillOwnTenant(ctx context.Context, tenant *string) error {
	*tenant = cmp.Or(*tenant, c.fallback.Tenant)
	if *tenant != "" || c.Server == "" {
		return nil
	}
	return c.with(ctx, streams{io.Discard, io.Discard}, func(a *apiClient) error {
		var me api.Me
		_, err := a.Get(ctx, client.Path("me"), nil, &me)
		*tenant = me.Tenant
		if _, rejected := errors.AsType[*client.Error](err); rejected {
			return nil // the command's own request decides
		}
		return err
	})
}

func (c *apiFlags) connection() *apiFlags { return c }

// An optional tenant narrows a command that otherwise covers all tenants.
func (c *statusCmd) optionalTenant() *string { return &c.Tenant }
func (c *exportCmd) optionalTenant() *string { return &c.Tenant }
func (c *pausesCmd) optionalTenant() *string { return &c.Tenant }

func (f *tenantFlag) requiredTenant() *string { return &f.Tenant }

// Whether a usual tenant is required depends on the arguments. It is nil if they need none, or if a
// default would change the command's meaning.
func (c *launchArg) usualTenant() *string {
	if !needsTenant(c.ID) {
		return nil
	}
	return &c.Tenant
}

func (c *actFlags) usualTenant() *string {
	if c.All || c.Bulk != "" || slices.ContainsFunc(c.IDs, needsTenant) {
		return &c.Tenant
	}
	return nil
}

// needsTenant reports whether a text names a launch within a tenant, and not by its full id.
func needsTenant(launch string) bool {
	_, short := trigger.ParseShortID(launch)
	return short || namesCard(launch)
}

func (c *scopeFlags) usualTenant() *string {
	if c.Bot == "" || c.Fleet || os.Getenv("TRIGGERD_TENANT") != "" {
		return nil
	}
	return &c.Tenant
}

func (c *tokenCreateCmd) usualTenant() *string {
	if c.Role == string(trigger.RoleAdmin) {
		return nil
	}
	return &c.Tenant
}

// ownToken reports whether the caller has provided a token.
func (c *apiFlags) ownToken() bool { return os.Getenv(tokenEnv) != "" || c.TokenFile != "" }

// resolve sets the fallback login, and its server if no target is given. A fallback's token is only
// ever sent to its own server.
func (c *apiFlags) resolve(ctx context.Context) (err error) {
	if inRun() {
		return c.resolveRun()
	}
	if c.MongoURI != "" || c.Data != "" {
		return nil
	}
	if c.fallback, err = findLogin(configDir(ctx), c.Server); err != nil && c.Server != "" && c.ownToken() {
		return nil // the command does not depend on it
	}
	c.Server = cmp.Or(c.Server, c.fallback.Server)
	c.InsecureHTTP = c.InsecureHTTP || c.fallback.InsecureHTTP
	return err
}

// resolveRun makes the run's credential the fallback. Inside a run there is no other.
func (c *apiFlags) resolveRun() error {
	reportURL := os.Getenv(reportURLEnv)
	server, tenant, ok := trigger.SplitReportURL(reportURL)
	elsewhere := c.MongoURI != "" || c.Data != "" || c.Server != "" && !sameServer(c.Server, server)
	switch {
	case elsewhere && c.ownToken():
		return nil
	case !ok:
		return errBadReportURL
	case elsewhere:
		return fmt.Errorf("%s is set, so commands use only the run's credential, at %s: omit --server, --data and --mongo-uri, or set %s", reportURLEnv, server, tokenEnv)
	}
	c.Server = server
	c.fallback = login{Server: server, Token: reportURL, Tenant: tenant}
	c.InsecureHTTP = c.InsecureHTTP || !c.ownToken() // the run's reports take the same way
	return nil
}

func sameServer(a, b string) bool { return strings.TrimRight(a, "/") == strings.TrimRight(b, "/") }

// defaultTenant returns the tenant of the fallback login or of the token, or else the only tenant.
func (c *apiFlags) defaultTenant(ctx context.Context) (string, error) {
	if c.fallback.Tenant != "" {
		return c.fallback.Tenant, nil
	}
	var me api.Me
	err := c.with(ctx, streams{io.Discard, io.Discard}, func(a *apiClient) error {
		_, err := a.Get(ctx, client.Path("me"), nil, &me)
		if err == nil && me.Tenant == "" {
			me.Tenant, err = a.onlyTenant(ctx)
		}
		return err
	})
	return me.Tenant, err
}

// tenantsNamed is how many tenants an error lists.
const tenantsNamed = 10

// onlyTenant returns the id of the only tenant, or a noDefaultTenantError.
func (a *apiClient) onlyTenant(ctx context.Context) (string, error) {
	var tenants api.Page[ops.TenantStatus]
	if _, err := a.Get(ctx, client.Path("tenants"), nil, &tenants); err != nil {
		return "", err
	}
	var ids []string
	for _, tenant := range tenants.Items {
		ids = append(ids, tenant.TenantID)
	}
	switch {
	case len(ids) == 0:
		return "", errNoTenantYet
	case len(ids) == 1:
		return ids[0], nil
	case len(ids) > tenantsNamed:
		ids = append(ids[:tenantsNamed], "and more that `triggerd tenants ls` lists")
	}
	return "", &noDefaultTenantError{"There are several tenants: " + strings.Join(ids, ", ")}
}

// runRefusal explains the rejection of a call that used the run's credential. Other errors stay.
func (c *apiFlags) runRefusal(err error) error {
	if !inRun() || c.ownToken() || !isStatus(err, http.StatusForbidden) && !isStatus(err, http.StatusUnauthorized) {
		return err
	}
	// Not wrapped, because the usual advice is about tokens.
	return fmt.Errorf("%s. While %s is set, commands use only the run's credential, unless the script sets %s", err.Error(), reportURLEnv, tokenEnv)
}
