package triggers

import (
	"github.com/triggerd/triggerd/internal/cli/internal/output"
	"github.com/triggerd/triggerd/internal/cli/internal/resource"
)

// ProjectionsCmd is `triggerd projections`.
type ProjectionsCmd struct {
	Ls      resource.LsCmd[resource.ProjectionKind]                                              `cmd:"" help:"List a tenant's projections."`
	Show    resource.ShowCmd[resource.ProjectionKind]                                            `cmd:"" help:"Show one projection."`
	Create  resource.CreateCmd[resource.ProjectionKind, newProjectionFlags, *newProjectionFlags] `cmd:"" help:"Mirror the columns of one board onto another."`
	Edit    resource.EditCmd[resource.ProjectionKind, projectionFlags, *projectionFlags]         `cmd:"" help:"Edit a projection."`
	Replace resource.ReplaceCmd[resource.ProjectionKind]                                         `cmd:"" help:"Replace a projection with the contents of a file."`
	Delete  resource.DeleteCmd[resource.ProjectionKind]                                          `cmd:"" help:"Delete a projection; mirrored cards are kept."`
	Enable  resource.EnableCmd[resource.ProjectionKind]                                          `cmd:"" help:"Enable a projection for events from now on."`
	Disable resource.DisableCmd[resource.ProjectionKind]                                         `cmd:"" help:"Disable a projection."`
}

type projectionFlags struct {
	From string            `field:"from" env:"-" help:"The source board." placeholder:"BOARD"`
	To   string            `field:"to" env:"-" help:"The target board." placeholder:"BOARD"`
	Map  map[string]string `field:"columns" env:"-" mapsep:"none" help:"A column of --from and the column of --to that it maps to." placeholder:"FROM=TO"`
}

func (f *projectionFlags) Set(body output.Item) error {
	resource.SetFields(body, f)
	return nil
}

type newProjectionFlags struct {
	projectionFlags
	disabledFlag
}

func (f *newProjectionFlags) Set(body output.Item) error {
	f.disabledFlag.Set(body)
	return f.projectionFlags.Set(body)
}
