package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"

	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/pkg/server/api"
	"github.com/triggerd/triggerd/pkg/trigger"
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
	errNoTenantYet = fmt.Errorf("%w. There is no tenant yet: `triggerd tenants create NAME` creates one", errNoTenant)
)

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
	var err error
	switch command := command.(type) {
	case interface{ optionalTenant() *string }:
		*command.optionalTenant() = cmp.Or(*command.optionalTenant(), c.fallback.Tenant)
	case interface{ requiredTenant() *string }:
		if tenant := command.requiredTenant(); tenant != nil && *tenant == "" {
			*tenant, err = c.defaultTenant(ctx)
			if _, first := command.(firstCommand); first && errors.Is(err, errNoTenantYet) {
				*tenant = firstTenant
				c.tenantMissing = true
				return nil
			}
		}
	case interface{ usualTenant() *string }:
		if tenant := command.usualTenant(); tenant != nil && *tenant == "" {
			if *tenant, err = c.defaultTenant(ctx); errors.Is(err, errNoTenant) {
				return nil
			}
		}
	}
	return err
}

func (c *apiFlags) connection() *apiFlags { return c }

// An optional tenant narrows a command that otherwise covers all tenants.
func (c *statusCmd) optionalTenant() *string { return &c.Tenant }
func (c *exportCmd) optionalTenant() *string { return &c.Tenant }
func (c *pausesCmd) optionalTenant() *string { return &c.Tenant }

func (f *tenantFlag) requiredTenant() *string { return &f.Tenant }

// firstTenant is the id of a new server's tenant, as in the web UI.
const firstTenant = "home"

// firstCommand is a command that people run first. On a server without a tenant, it creates firstTenant.
type firstCommand interface{ createsTenant() }

func (*connectCmd) createsTenant()       {}
func (*githubConnectCmd) createsTenant() {}

// Whether a usual tenant is required depends on the arguments, and the command checks that itself. It
// is nil if a default would change the command's meaning.
func (t *effectTenant) usualTenant() *string { return &t.Tenant }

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
	if c.MongoURI != "" {
		return "", errNoTenant
	}
	var me api.Me
	var tenants struct {
		Items []struct {
			ID string `json:"tenant_id"`
		}
	}
	err := c.with(ctx, streams{io.Discard, io.Discard}, func(a *apiClient) error {
		_, err := a.Get(ctx, client.Path("me"), nil, &me)
		if err == nil && me.Tenant == "" {
			_, err = a.Get(ctx, client.Path("tenants"), nil, &tenants)
		}
		return err
	})
	switch {
	case err != nil || me.Tenant != "":
		return me.Tenant, err
	case len(tenants.Items) == 0:
		return "", errNoTenantYet
	case len(tenants.Items) > 1:
		return "", fmt.Errorf("%w. There are several tenants: `triggerd tenants ls` lists them", errNoTenant)
	}
	return tenants.Items[0].ID, nil
}

// runRefusal explains the rejection of a call that used the run's credential. Other errors stay.
func (c *apiFlags) runRefusal(err error) error {
	if !inRun() || c.ownToken() || !isStatus(err, http.StatusForbidden) && !isStatus(err, http.StatusUnauthorized) {
		return err
	}
	// Not wrapped, because the usual advice is about tokens.
	return fmt.Errorf("%s. While %s is set, commands use only the run's credential, unless the script sets %s", err.Error(), reportURLEnv, tokenEnv)
}
