package runs

import (
	"context"
	"net/http"
	"slices"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/view"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// RequiredTenant returns the flag that needs a default, or nil with --all-tenants.
func (c *effectsLsCmd) RequiredTenant() *string {
	if c.AllTenants {
		return nil
	}
	return &c.Tenant
}

// listFleet is `launches ls --all-tenants`.
func (c *effectsLsCmd) listFleet(ctx context.Context, std output.Streams) error {
	if err := (tenantScope{c.Tenant, true}).check(); err != nil {
		return err
	}
	switch state := trigger.State(c.State); {
	case c.Subscription != "", c.Bot != "", c.Card != "":
		return tracker.Fieldf("--all-tenants", "can't be combined with --trigger, --bot or --card, which belong to one tenant")
	case !state.Parked() && state != trigger.StateHeld:
		return tracker.Fieldf("--state", "must be failed, reconcile or held with --all-tenants")
	}
	columns := slices.Concat([]output.Column{{Head: "TENANT", Path: "tenant"}}, view.EffectColumns)
	return c.With(ctx, std, func(a *call.APIClient) error {
		err := c.List(ctx, a, client.Path("effects"), c.query(), columns)
		if call.IsStatus(err, http.StatusForbidden) || call.IsStatus(err, http.StatusNotFound) {
			return tracker.Fieldf("--all-tenants", "needs an admin token")
		}
		return err
	})
}
