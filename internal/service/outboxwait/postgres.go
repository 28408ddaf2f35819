package outboxwait

import (
	"context"
	"errors"

	"github.com/triggerd/triggerd/internal/base/cardoutbox"
	"github.com/triggerd/triggerd/internal/base/pgoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var errNoPostgres = errors.New("the tenant's changes come from PostgreSQL, and this process lacks --application-postgres")

// Postgres is the source for an application's PostgreSQL.
type Postgres struct {
	// Database is nil in a process without its URL.
	Database pgoutbox.Progress
	Tenants  trigger.Table[trigger.Tenant]
}

// Backlog implements cardoutbox.BacklogReader. It asks about any tenant, because one that was just imported is not
// marked as fed yet. If it can't ask, it fails only for a marked tenant.
func (p Postgres) Backlog(ctx context.Context, tenantID string) (cardoutbox.Backlog, error) {
	pending := pgoutbox.Pending{}
	unknown := errNoPostgres
	if p.Database != nil {
		pending, unknown = p.Database.Pending(ctx, tenantID, nil)
	}
	switch {
	case unknown == nil && pending.IsPending:
		return postgresBacklog{database: p.Database, tenantID: tenantID, mark: pending.Mark}, nil
	case unknown == nil:
		return nil, nil
	}
	tenant, err := p.Tenants.Get(ctx, "", tenantID)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		return nil, nil
	case err == nil && tenant.Postgres:
		return nil, unknown
	}
	return nil, err
}

// postgresBacklog is a tenant's changes up to a mark.
type postgresBacklog struct {
	database pgoutbox.Progress
	tenantID string
	mark     int64
}

// Remains implements cardoutbox.Backlog.
func (b postgresBacklog) Remains(ctx context.Context) (bool, error) {
	pending, err := b.database.Pending(ctx, b.tenantID, &b.mark)
	return pending.IsPending, err
}
