package outboxwait

import (
	"context"
	"errors"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Postgres is the source for an application's PostgreSQL.
type Postgres struct {
	// Database is nil in a process without its URL.
	Database pgoutbox.Progress
	Store    trigger.Store
}

// Backlog implements cardoutbox.BacklogReader. It asks about any tenant, because one that was just imported is not
// marked as fed yet.
func (p Postgres) Backlog(ctx context.Context, tenantID string) (cardoutbox.Backlog, error) {
	if p.Database == nil {
		return nil, nil
	}
	pending, err := p.Database.Pending(ctx, tenantID, nil)
	if err != nil || !pending.IsPending {
		return nil, err
	}
	return postgresBacklog{database: p.Database, tenantID: tenantID, mark: pending.Mark}, nil
}

// Waiting implements cardoutbox.BacklogReader. If it can't ask PostgreSQL about a fed tenant, the clock decides.
func (p Postgres) Waiting(ctx context.Context, tenantID string) (cardoutbox.Waiting, error) {
	byClock := cardoutbox.Waiting{UpTo: p.Store.Now().UnixMicro()}
	if p.Database != nil {
		if spans, err := p.Database.Waiting(ctx, tenantID); err == nil {
			return cardoutbox.Waiting{Spans: spans}, nil
		}
	}
	tenant, err := p.Store.Tenants().Get(ctx, "", tenantID)
	switch {
	case errors.Is(err, tracker.ErrNotFound):
		return cardoutbox.Waiting{}, nil
	case err == nil && tenant.Postgres:
		return byClock, nil
	}
	return cardoutbox.Waiting{}, err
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
