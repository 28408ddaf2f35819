package triggers

import (
	"context"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/resource"
	"github.com/triggerd/triggerd/internal/plan"
)

// DemoCommands runs commands on the demo's own API, whatever server the user's login or variables name.
type DemoCommands struct{}

var asTable = call.OutputFlag{Output: "table"}

// Plan is `triggerd plan`.
func (DemoCommands) Plan(ctx context.Context, a *call.APIClient, tenant string) error {
	sum, err := (&PlanCmd{Tenant: tenant}).pages(ctx, a, plan.Request{})
	if err != nil {
		return err
	}
	return printPlan(a.Streams, sum, false)
}

// Sweep is `triggerd triggers run NAME --yes`.
func (DemoCommands) Sweep(ctx context.Context, a *call.APIClient, name resource.NamedFlags) error {
	c := subsRunCmd{NamedFlags: name, OutputFlag: asTable}
	return c.runAll(ctx, a.Streams, a, c.Path("subscriptions", c.Name), false)
}

// Undo is `triggerd triggers undo NAME --yes`.
func (DemoCommands) Undo(ctx context.Context, a *call.APIClient, name resource.NamedFlags) error {
	c := subsUndoCmd{NamedFlags: name, Yes: true, OutputFlag: asTable}
	return c.undo(ctx, a, c.Path("subscriptions", c.Name))
}
