package runs

import (
	"context"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// DemoCommands runs commands on the demo's own API, whatever server the user's login or variables name.
type DemoCommands struct{}

// Causes is `triggerd launches causes`.
func (DemoCommands) Causes(ctx context.Context, a *call.APIClient, tenant string) error {
	c := causesCmd{OutputFlag: call.OutputFlag{Output: "table"}}
	return c.list(ctx, a, tenantScope{tenant: tenant}, &filterFlags{})
}

// Retry is `triggerd launches retry --all --state failed --cause CAUSE --yes`.
func (DemoCommands) Retry(ctx context.Context, a *call.APIClient, tenant, cause string) error {
	c := actFlags{All: true, Cause: []string{cause}, Yes: true}
	c.Tenant = tenant
	c.State = string(trigger.StateFailed)
	return c.bulk(ctx, a, trigger.ActionReplay)
}
