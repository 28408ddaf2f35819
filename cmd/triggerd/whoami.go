package main

import (
	"cmp"
	"context"

	"github.com/triggerd/triggerd/internal/service/client"
	"github.com/triggerd/triggerd/pkg/server/api"
)

type whoamiCmd struct {
	outputFlag
	apiFlags
}

// Run says as whom, and where, commands act.
func (c *whoamiCmd) Run(ctx context.Context, std streams) error {
	return c.with(ctx, std, func(a *apiClient) error {
		var me api.Me
		if _, err := a.Get(ctx, client.Path("me"), nil, &me); err != nil {
			return err
		}
		if !c.forPeople() {
			return c.print(a.out, me)
		}
		return printTexts(a.out, [][2]string{
			{"name", me.Name},
			{"role", string(me.Role)},
			{"tenant", cmp.Or(me.Tenant, c.fallback.Tenant)},
			{"server", cmp.Or(c.Server, "none: commands work directly on the database")},
		})
	})
}
