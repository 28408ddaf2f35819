package api

import (
	"context"
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// quietPostgres is a database that has imported acme, and has nothing pending. It lets the tables of operations call
// those of PostgreSQL. The package postgresapp tests them on a real one.
type quietPostgres struct{ pgoutbox.Database }

func (quietPostgres) Check(context.Context) error          { return nil }
func (quietPostgres) Import(context.Context, string) error { return nil }

func (quietPostgres) ImportedTenants(context.Context) ([]string, error) {
	return []string{"acme"}, nil
}

func (quietPostgres) DeletedTenants(context.Context, []string) ([]string, error) { return nil, nil }

func (quietPostgres) Pending(context.Context, string, *int64) (pgoutbox.Pending, error) {
	return pgoutbox.Pending{TenantImported: true}, nil
}

func (quietPostgres) Waiting(context.Context, string) ([]cardoutbox.Span, error) { return nil, nil }

func (quietPostgres) Backlog(context.Context, string) (pgoutbox.Backlog, error) {
	return pgoutbox.Backlog{}, nil
}

func (quietPostgres) Prune(context.Context, string, pgoutbox.Kind, []string) (int, error) {
	return 0, nil
}

func TestTheTenantsThatPostgreSQLFeedsAreTheMarkedAndTheImportedOnes(t *testing.T) {
	t.Parallel()
	b := setup(t)
	const limit = 50
	for i := range limit {
		require.NoError(t, b.Mem.Tenants().Save(t.Context(), &trigger.Tenant{ID: fmt.Sprintf("t%04d", i), Revision: 1, Postgres: i == limit-1}))
	}
	admin := b.token(t, "")
	first := body[Page[postgresTenant]](t, b.get(t, admin, "/v1/postgres/tenants"), http.StatusOK)
	require.Equal(t, []postgresTenant{{ID: "acme"}}, first.Items)
	second := body[Page[postgresTenant]](t, b.get(t, admin, "/v1/postgres/tenants?after="+first.Next), http.StatusOK)
	require.Equal(t, Page[postgresTenant]{Items: []postgresTenant{{ID: fmt.Sprintf("t%04d", limit-1)}}}, second)
}
