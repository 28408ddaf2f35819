package api

import (
	"context"
	"errors"
	"fmt"

	"github.com/danielgtaylor/huma/v2"

	"github.com/triggerd/triggerd/internal/manage/config"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Projection is a projection (docs/reference/boards.md).
type Projection struct {
	config.Named
	trigger.ProjectionSpec
	ProjectionStatus `json:"status" readOnly:"true"`
}

// ProjectionStatus is the status of a projection.
type ProjectionStatus struct {
	Status
	ActiveFromSeq int64 `json:"active_from_seq" doc:"the projection looks only at events after this number"`
}

func newProjection(refs *config.References, p *trigger.Projection) Projection {
	return Projection{Named: config.Named{Name: p.Name()}, ProjectionSpec: config.Shown(p.ProjectionSpec), ProjectionStatus: ProjectionStatus{
		Status{p.Revision, p.UpdatedAt, config.Dangling(refs, &config.Projections, p)}, p.ActiveFromSeq,
	}}
}

func projectionResource(a *API) *resource[trigger.Projection, Projection] {
	return &resource[trigger.Projection, Projection]{
		API: a, kind: &config.Projections, show: newProjection, save: a.projectionSave,
		create: "Create a projection, which copies the columns of cards from one board to another.", replace: "Replace the projection's fields.",
		delete: "Delete the projection. Its remaining effects end with the outcome subscription_gone; the cards are kept.",
		parts:  func(p *Projection) (string, any, *string) { return p.Name, &p.ProjectionSpec, nil },
	}
}

// projectionSave saves p, checks again whether it conflicts with the tenant's others, and
// undoes the save if so. Of two concurrent saves that conflict, at least the later one
// notices it (ADR 19).
func (a *API) projectionSave(ctx context.Context, was, p *trigger.Projection) ([]Dangling, error) {
	if err := a.Store.Projections().Save(ctx, p); err != nil {
		return nil, err
	}
	all, err := a.Store.Projections().List(ctx, p.TenantID)
	if err != nil {
		// The save stays: the check before it succeeded.
		a.Logger.Warn().Err(err).Str("tenant", p.TenantID).Str("projection", p.ID).Msg("API: could not recheck whether a projection conflicts with others")
		return nil, nil
	}
	fe, conflicts := errors.AsType[*tracker.FieldError](trigger.CheckProjections(all, p))
	if !conflicts {
		return nil, nil
	}
	undo := func() error { return a.Store.Projections().Delete(ctx, p.TenantID, p.ID, p.Revision) }
	if was != nil {
		back := *was
		back.Revision = p.Revision + 1
		undo = func() error { return a.Store.Projections().Save(ctx, &back) }
	}
	if err := undo(); err != nil && !errors.Is(err, tracker.ErrConflict) && !errors.Is(err, tracker.ErrNotFound) {
		return nil, fmt.Errorf("undo the save of projection %s/%s: %w", p.TenantID, p.ID, err)
	}
	return nil, huma.Error409Conflict("the projection conflicts with another one that was saved at the same time: " + fe.Want)
}
