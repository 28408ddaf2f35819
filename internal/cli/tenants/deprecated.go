package tenants

import (
	"context"

	"github.com/triggerd/triggerd/internal/cli/internal/call"
	"github.com/triggerd/triggerd/internal/cli/internal/output"
)

type tenantsRenameCmd struct {
	ID   string `arg:"" help:"The tenant's id."`
	Name string `arg:"" help:"Its new display name."`
	call.OutputFlag
	call.APIFlags
}

// Run renames a tenant.
func (c *tenantsRenameCmd) Run(ctx context.Context, std output.Streams) error {
	edit := tenantsEditCmd{ID: c.ID, Name: c.Name, OutputFlag: c.OutputFlag, APIFlags: c.APIFlags}
	return edit.Run(ctx, std)
}
