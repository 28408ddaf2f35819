package call

import (
	"context"
	"io"
	"net/http"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/client"
)

// FirstTenant is the default id of a new server's tenant, as in the web UI.
const FirstTenant = "home"

// firstCommand is a command that people may run first. If there is no tenant at all, it creates its
// own. Once there is one, an unknown tenant is an error, because it may be misspelled.
type firstCommand interface{ CreatesTenant() }

// HasNoTenant reports whether the store is known to have no tenant. Only an admin can tell.
func (a *APIClient) HasNoTenant(ctx context.Context) bool {
	tenants, _, err := a.List(ctx, client.Path("tenants"), nil, 1)
	return err == nil && len(tenants) == 0
}

// createFirstTenant creates the tenant of a firstCommand, unless there is any tenant.
func (c *APIFlags) createFirstTenant(ctx context.Context, a *APIClient) error {
	if c.tenantIfNone == "" || !a.HasNoTenant(ctx) {
		return nil
	}
	if c.MongoURI != "" { // no replica may have created the indexes yet
		_, _, closeFn, err := c.OpenDatabase(ctx, output.Streams{Out: io.Discard, Err: io.Discard}, true)
		if err != nil {
			return err
		}
		closeFn()
	}
	body := api.NewTenantBody{ID: c.tenantIfNone, Name: c.tenantIfNone}
	if body.ID == FirstTenant {
		body.Name = "Home"
	}
	err := a.Create(ctx, client.Path("tenants"), body, nil)
	if IsStatus(err, http.StatusConflict) { // another command was faster
		return nil
	}
	if err == nil {
		a.Note("Created the tenant %s, because there was none.", body.ID)
	}
	return err
}
