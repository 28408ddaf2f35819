package tenants

import (
	"cmp"
	"context"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/client"
)

// WhoamiCmd is `triggerd whoami`.
type WhoamiCmd struct {
	call.OutputFlag
	call.APIFlags
}

// Run says as whom, and where, commands act.
func (c *WhoamiCmd) Run(ctx context.Context, std output.Streams) error {
	return c.With(ctx, std, func(a *call.APIClient) error {
		var me api.Me
		if _, err := a.Get(ctx, client.Path("me"), nil, &me); err != nil {
			return err
		}
		if !c.ForPeople() {
			return c.Print(a.Out, me)
		}
		return output.PrintTexts(a.Out, [][2]string{
			{"name", me.Name},
			{"role", string(me.Role)},
			{"tenant", cmp.Or(me.Tenant, c.Fallback.Tenant)},
			{"server", cmp.Or(c.Server, "none: commands work directly on the database")},
		})
	})
}
