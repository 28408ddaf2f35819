package call

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/runner/job"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// The variables that tell a script about its run.
const (
	ReportURLEnv = job.ReportURLEnv
	CardEnv      = job.CardEnv
)

var (
	// ErrBadReportURL says that the run's report URL is malformed.
	ErrBadReportURL = errors.New(ReportURLEnv + " is not a report URL of triggerd: pass the launch's report_url unchanged, or unset it")
	// ErrNoTenant is a usage error.
	ErrNoTenant = errors.New("missing flags: --tenant=ID (TRIGGERD_TENANT)")
	// ErrNoTenantYet is ErrNoTenant on a server that has none.
	ErrNoTenantYet error = &NoDefaultTenantError{"There is no tenant yet: `triggerd apply` or `triggerd tenants create NAME` creates one"}
)

// NoDefaultTenantError is ErrNoTenant, with the reason why there is no default.
type NoDefaultTenantError struct{ Reason string }

func (e *NoDefaultTenantError) Error() string { return ErrNoTenant.Error() + ". " + e.Reason }
func (e *NoDefaultTenantError) Unwrap() error { return ErrNoTenant }

// InRun reports whether this process belongs to a run's script.
func InRun() bool { return os.Getenv(ReportURLEnv) != "" }

// ApplyDefaults fills in the server, token and tenant that a command's flags and variables leave open.
//
// A method of the command points to its tenant. An optional tenant narrows a command that otherwise covers
// all tenants. Whether a usual tenant is required depends on the arguments: it is nil if they need none, or
// if a default would change the command's meaning.
func ApplyDefaults(ctx context.Context, command any) error {
	connects, ok := command.(interface{ connection() *APIFlags })
	if !ok {
		return nil
	}
	c := connects.connection()
	if err := c.Resolve(ctx); err != nil {
		return err
	}
	_, first := command.(firstCommand)
	switch command := command.(type) {
	case interface{ AskedTenant() *string }: // the command asks for the tenant, or creates it
		if err := c.fillTenant(ctx, command.AskedTenant(), false); !errors.Is(err, ErrNoTenant) {
			return err
		}
	case interface{ OptionalTenant() *string }:
		return c.fillOwnTenant(ctx, command.OptionalTenant())
	case interface{ RequiredTenant() *string }:
		return c.fillTenant(ctx, command.RequiredTenant(), first)
	case interface{ UsualTenant() *string }:
		err := c.fillTenant(ctx, command.UsualTenant(), first)
		if unclear, ok := errors.AsType[*NoDefaultTenantError](err); ok {
			return tracker.Fieldf("--tenant", "is required. %s", unclear.Reason)
		}
		return err
	}
	return nil
}

// fillTenant sets an empty tenant to the default. tenant is nil if the command needs none, and
// first is set for a firstCommand.
func (c *APIFlags) fillTenant(ctx context.Context, tenant *string, first bool) (err error) {
	if tenant == nil {
		return nil
	}
	if *tenant == "" {
		*tenant, err = c.DefaultTenant(ctx)
		if !first || !errors.Is(err, ErrNoTenantYet) {
			return err
		}
		*tenant = FirstTenant
	}
	if first {
		c.tenantIfNone = *tenant
	}
	return nil
}

// fillOwnTenant sets an empty tenant to that of the login or the token. An admin's token has none, so
// the command still covers all tenants.
func (c *APIFlags) fillOwnTenant(ctx context.Context, tenant *string) error {
	*tenant = cmp.Or(*tenant, c.Fallback.Tenant)
	if *tenant != "" || c.Server == "" {
		return nil
	}
	return c.With(ctx, output.Streams{Out: io.Discard, Err: io.Discard}, func(a *APIClient) error {
		var me api.Me
		_, err := a.Get(ctx, client.Path("me"), nil, &me)
		*tenant = me.Tenant
		if _, rejected := errors.AsType[*client.Error](err); rejected {
			return nil // the command's own request decides
		}
		return err
	})
}

func (c *APIFlags) connection() *APIFlags { return c }

// RequiredTenant returns the flag for ApplyDefaults to fill in.
func (f *TenantFlag) RequiredTenant() *string { return &f.Tenant }

// OwnToken reports whether the caller has provided a token.
func (c *APIFlags) OwnToken() bool { return os.Getenv(TokenEnv) != "" || c.TokenFile != "" }

// Resolve sets the fallback login, and its server if no target is given. A fallback's token is only
// ever sent to its own server.
func (c *APIFlags) Resolve(ctx context.Context) (err error) {
	if InRun() {
		return c.resolveRun()
	}
	if c.MongoURI != "" || c.Data != "" {
		return nil
	}
	if c.Fallback, err = findLogin(ConfigDir(ctx), c.Server); err != nil && c.Server != "" && c.OwnToken() {
		return nil // the command does not depend on it
	}
	c.Server = cmp.Or(c.Server, c.Fallback.Server)
	c.InsecureHTTP = c.InsecureHTTP || c.Fallback.InsecureHTTP
	return err
}

// resolveRun makes the run's credential the fallback. Inside a run there is no other.
func (c *APIFlags) resolveRun() error {
	reportURL := os.Getenv(ReportURLEnv)
	server, tenant, ok := trigger.SplitReportURL(reportURL)
	elsewhere := c.MongoURI != "" || c.Data != "" || (c.Server != "" && !sameServer(c.Server, server))
	switch {
	case elsewhere && c.OwnToken():
		return nil
	case !ok:
		return ErrBadReportURL
	case elsewhere:
		return fmt.Errorf("%s is set, so commands use only the run's credential, at %s: omit --server, --data and --mongo-uri, or set %s", ReportURLEnv, server, TokenEnv)
	}
	c.Server = server
	c.Fallback = Login{Server: server, Token: reportURL, Tenant: tenant}
	c.InsecureHTTP = c.InsecureHTTP || !c.OwnToken() // the run's reports take the same way
	return nil
}

func sameServer(a, b string) bool { return strings.TrimRight(a, "/") == strings.TrimRight(b, "/") }

// DefaultTenant returns the tenant of the fallback login or of the token, or else the only tenant.
func (c *APIFlags) DefaultTenant(ctx context.Context) (string, error) {
	if c.Fallback.Tenant != "" {
		return c.Fallback.Tenant, nil
	}
	var tenant string
	err := c.With(ctx, output.Streams{Out: io.Discard, Err: io.Discard}, func(a *APIClient) (err error) {
		tenant, err = a.ownOrOnlyTenant(ctx)
		return err
	})
	return tenant, err
}

// TenantHint returns what a printed command needs at its end to concern a tenant: " --tenant ID", or "" for the default.
func (a *APIClient) TenantHint(ctx context.Context, tenant string) string {
	if a.ImpliesTenant(ctx, tenant) {
		return ""
	}
	return " --tenant " + tenant
}

// ImpliesTenant reports whether the user's next command would concern a tenant without --tenant; false if that is unknown.
func (a *APIClient) ImpliesTenant(ctx context.Context, tenant string) bool {
	if configured := cmp.Or(os.Getenv("TRIGGERD_TENANT"), a.loginTenant); configured != "" {
		return configured == tenant
	}
	implied, err := a.ownOrOnlyTenant(ctx)
	return err == nil && implied == tenant
}

// ownOrOnlyTenant returns the token's tenant, or else the only tenant.
func (a *APIClient) ownOrOnlyTenant(ctx context.Context) (string, error) {
	var me api.Me
	if _, err := a.Get(ctx, client.Path("me"), nil, &me); err != nil || me.Tenant != "" {
		return me.Tenant, err
	}
	return a.OnlyTenant(ctx)
}

// tenantsNamed is how many tenants an error lists.
const tenantsNamed = 10

// OnlyTenant returns the id of the only tenant, or a NoDefaultTenantError.
func (a *APIClient) OnlyTenant(ctx context.Context) (string, error) {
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
		return "", ErrNoTenantYet
	case len(ids) == 1:
		return ids[0], nil
	case len(ids) > tenantsNamed:
		ids = append(ids[:tenantsNamed], "and more that `triggerd tenants ls` lists")
	}
	return "", &NoDefaultTenantError{"There are several tenants: " + strings.Join(ids, ", ")}
}

// runRefusal explains the rejection of a call that used the run's credential. Other errors stay.
func (c *APIFlags) runRefusal(err error) error {
	if !InRun() || c.OwnToken() || (!IsStatus(err, http.StatusForbidden) && !IsStatus(err, http.StatusUnauthorized)) {
		return err
	}
	// Not wrapped, because the usual advice is about tokens.
	return fmt.Errorf("%s. While %s is set, commands use only the run's credential, unless the script sets %s", err.Error(), ReportURLEnv, TokenEnv)
}
