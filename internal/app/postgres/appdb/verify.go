package appdb

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/triggerd/triggerd/internal/model/pgoutbox"
)

// Unverified implements pgoutbox.Verifier.
func (db *DB) Unverified(ctx context.Context, limit int) ([]pgoutbox.Unverified, error) {
	return call(ctx, db, pgx.RowToStructByPos[pgoutbox.Unverified], "select tenant, server from triggerd.unverified_tenants($1::int)", limit)
}

// Copies implements pgoutbox.Verifier.
func (db *DB) Copies(ctx context.Context, tenantID string, kind pgoutbox.Kind, after string, limit int) ([]pgoutbox.Copy, error) {
	return call(ctx, db, pgx.RowToStructByPos[pgoutbox.Copy],
		"select key, version, rev, state from triggerd.copied($1::text, $2::text, $3::text, $4::int)", tenantID, string(kind), after, limit)
}

// Probe implements pgoutbox.Verifier.
func (db *DB) Probe(ctx context.Context, tenantID string, kind pgoutbox.Kind, keys []string) error {
	return db.exec(ctx, "select triggerd.probe($1::text, $2::text, $3::text[])", tenantID, string(kind), array(keys))
}

// Verified implements pgoutbox.Verifier.
func (db *DB) Verified(ctx context.Context, tenant pgoutbox.Unverified) error {
	return db.exec(ctx, "select triggerd.verify($1::text, $2::text)", tenant.TenantID, tenant.Server)
}
