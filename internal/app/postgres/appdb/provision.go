package appdb

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/triggerd/triggerd/internal/model/pgoutbox"
)

// Setup implements pgoutbox.Provisioning.
func (db *DB) Setup(ctx context.Context, publicURL string, maxRequests int) (pgoutbox.Setup, error) {
	return only(call(ctx, db, pgx.RowToStructByPos[pgoutbox.Setup], "select offers, requests from triggerd.setup($1::text, $2::int)", publicURL, maxRequests))
}

// RequestDone implements pgoutbox.Provisioning.
func (db *DB) RequestDone(ctx context.Context, r pgoutbox.Request) error {
	return db.exec(ctx, "select triggerd.request_done($1::text, $2::bigint)", r.TenantID, r.ID)
}

// DeletedTenants implements pgoutbox.Provisioning.
func (db *DB) DeletedTenants(ctx context.Context, tenantIDs []string) ([]string, error) {
	return call(ctx, db, pgx.RowTo[string], "select * from triggerd.deleted_tenants($1::text[])", array(tenantIDs))
}

// HasBoards implements pgoutbox.Provisioning.
func (db *DB) HasBoards(ctx context.Context, tenantID string) (bool, error) {
	return only(call(ctx, db, pgx.RowTo[bool], "select triggerd.has_boards($1::text)", tenantID))
}

// ReadLink implements pgoutbox.Provisioning.
func (db *DB) ReadLink(ctx context.Context, hash []byte) (*pgoutbox.Link, error) {
	links, err := callQuickly(ctx, db, pgx.RowToAddrOfStructByPos[pgoutbox.Link], "select * from triggerd.read_link($1::bytea)", hash)
	if err != nil || len(links) == 0 {
		return nil, err
	}
	return links[0], nil
}

// UseLink implements pgoutbox.Provisioning.
func (db *DB) UseLink(ctx context.Context, hash []byte) error {
	return db.exec(ctx, "select triggerd.use_link($1::bytea)", hash)
}

// ImportOnce implements pgoutbox.Provisioning.
func (db *DB) ImportOnce(ctx context.Context, tenantID string, lacksBoards bool) error {
	return db.exec(ctx, "select triggerd.import_once($1::text, $2::boolean)", tenantID, lacksBoards)
}

// StoreProblems implements pgoutbox.Provisioning.
func (db *DB) StoreProblems(ctx context.Context, tenantID string, readAt time.Time, problems []pgoutbox.MemberProblem) error {
	text, err := json.Marshal(append([]pgoutbox.MemberProblem{}, problems...))
	if err != nil {
		return fmt.Errorf("encode the problems: %w", err)
	}
	return db.exec(ctx, "select triggerd.store_problems($1::text, $2::timestamptz, $3::jsonb)", tenantID, readAt, string(text))
}
