package appdb

import (
	"context"

	"github.com/jackc/pgx/v5"

	"github.com/triggerd/triggerd/internal/model/pgoutbox"
)

// OpenTicket implements pgoutbox.Tickets.
func (db *DB) OpenTicket(ctx context.Context, t *pgoutbox.Ticket) (pgoutbox.TicketState, error) {
	return only(call(ctx, db, pgx.RowToStructByPos[pgoutbox.TicketState],
		`select outcome, coalesce(message, '')
		 from triggerd.open_ticket($1::text, $2::bytea, nullif($3::text, ''), $4::jsonb, $5::interval, $6::bigint)`,
		t.Key, t.Hash, t.TenantID, string(t.Launch), t.Lasts, t.RetriedAt.UnixMilli()))
}

// CloseTicket implements pgoutbox.Tickets.
func (db *DB) CloseTicket(ctx context.Context, t *pgoutbox.Ticket) (pgoutbox.TicketState, error) {
	return only(call(ctx, db, pgx.RowToStructByPos[pgoutbox.TicketState],
		"select outcome, coalesce(message, '') from triggerd.close_ticket($1::text, $2::bytea)", t.Key, t.Hash))
}

// IsStored implements pgoutbox.Tickets.
func (db *DB) IsStored(ctx context.Context, r pgoutbox.Result) (bool, error) {
	return only(callQuickly(ctx, db, pgx.RowTo[bool],
		"select triggerd.is_stored($1::text, $2::text, $3::bigint, $4::bigint, nullif($5::text, ''))", r.TenantID, r.Key, r.Version, r.Rev, r.CommentID))
}
