package provision

import (
	"context"
	"errors"
	"slices"

	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// Admit prepares the tenant of a link: it provisions the tenant, and imports it if triggerd lacks its boards. The error is a
// RefusedError if the link must not open that tenant.
func (p *Provisioner) Admit(ctx context.Context, link *pgoutbox.Link) error {
	tenant, err := p.Store.Tenants().Get(ctx, "", link.TenantID)
	isNew := errors.Is(err, tracker.ErrNotFound)
	switch {
	case isNew && !p.HasHandler:
		return RefusedError("the tenant doesn't exist, and a replica without --application-handler creates none")
	case err != nil && !isNew:
		return err
	case link.IsDeleting, !isNew && !tenant.DeletingAt.IsZero():
		return errDeleting
	case !isNew && !tenant.Postgres && !link.IsImported:
		return RefusedError("the link's tenant exists already, and the application's PostgreSQL doesn't feed it")
	}
	if p.HasHandler {
		if err := p.Tenant(ctx, link.TenantID, link.TenantName); err != nil {
			return err
		}
	}
	boards, err := p.Store.Boards().List(ctx, link.TenantID)
	if err != nil {
		return err
	}
	hasBoards := slices.ContainsFunc(boards, func(b tracker.Board) bool { return b.IsDeclared() })
	return p.Database.ImportOnce(ctx, link.TenantID, !hasBoards)
}
