package appdb

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/triggerd/triggerd/internal/model/cardoutbox"
	"github.com/triggerd/triggerd/internal/model/pgoutbox"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
)

const (
	selectVersion = "select triggerd.version()"
	// tenantsPage is how many ids of tenants one call returns.
	tenantsPage = 10_000
	// textMaxBytes limits a text of the database that triggerd shows or stores.
	textMaxBytes = 600
	// findingsMax limits the findings of one call.
	findingsMax = 100
)

// Check implements pgoutbox.Database.
func (db *DB) Check(ctx context.Context) error {
	version, err := only(call(ctx, db, pgx.RowTo[int], selectVersion))
	if err != nil {
		return err
	}
	return checkVersion(version)
}

// Collect implements pgoutbox.Outbox.
func (db *DB) Collect(ctx context.Context, skip []string) (pgoutbox.Collected, error) {
	var version int
	within := limits{call: callTimeout, statement: collectTimeout}
	collected, err := only(callWithin(ctx, db, within, func(row pgx.CollectableRow) (c pgoutbox.Collected, _ error) {
		err := row.Scan(&version, &c.Handled, &c.HasChanges)
		return c, err
	}, "select triggerd.version(), handled, has_changes from triggerd.collect($1::text[])", []any{array(skip)}))
	if err != nil {
		return collected, err
	}
	return collected, checkVersion(version)
}

// array keeps an empty list from becoming NULL.
func array(ids []string) []string { return append([]string{}, ids...) }

// Read implements pgoutbox.Outbox.
func (db *DB) Read(ctx context.Context, maxRows, maxBytes int, skip []string) ([]pgoutbox.Row, error) {
	return call(ctx, db, pgx.RowToStructByPos[pgoutbox.Row],
		"select id, tenant, kind, key, fields from triggerd.read($1::int, $2::bigint, $3::text[])", maxRows, maxBytes, array(skip))
}

// Done implements pgoutbox.Outbox.
func (db *DB) Done(ctx context.Context, ids []int64) error {
	return db.exec(ctx, "select triggerd.done($1::bigint[])", ids)
}

// Repair implements pgoutbox.Outbox.
func (db *DB) Repair(ctx context.Context, id int64, appliedUntil time.Time) error {
	return db.exec(ctx, "select triggerd.repair($1::bigint, $2::timestamptz)", id, appliedUntil)
}

// Reject implements pgoutbox.Outbox.
func (db *DB) Reject(ctx context.Context, id int64, reason string) error {
	return db.exec(ctx, "select triggerd.reject($1::bigint, $2::text)", id, shown(reason))
}

// shown returns a text on one short line.
func shown(text string) string { return tracker.ClipWithin(redact.OneLine(text), textMaxBytes) }

// Cards implements pgoutbox.Progress.
func (db *DB) Cards(ctx context.Context, tenantID string, keys []string) (map[string]pgoutbox.Card, error) {
	type keyedCard struct {
		Key string
		pgoutbox.Card
	}
	rows, err := callQuickly(ctx, db, pgx.RowToStructByPos[keyedCard],
		`select key, version, rev, is_deleted, pending_from is not null, coalesce(pending_from, 0), mark, coalesce(error, ''), is_imported
		 from triggerd.versions($1::text, $2::text[])`, tenantID, array(keys))
	byKey := make(map[string]pgoutbox.Card, len(rows))
	for _, row := range rows {
		byKey[row.Key] = row.Card
	}
	return byKey, err
}

// Pending implements pgoutbox.Progress.
func (db *DB) Pending(ctx context.Context, tenantID string, mark *int64) (pgoutbox.Pending, error) {
	return only(callQuickly(ctx, db, pgx.RowToStructByPos[pgoutbox.Pending],
		"select is_pending, mark, is_imported from triggerd.pending($1::text, $2::bigint)", tenantID, mark))
}

// Waiting implements pgoutbox.Progress.
func (db *DB) Waiting(ctx context.Context, tenantID string) ([]cardoutbox.Span, error) {
	return callQuickly(ctx, db, pgx.RowToStructByPos[cardoutbox.Span], "select key, first_at, last_at from triggerd.waiting_cards($1::text)", tenantID)
}

// Import implements pgoutbox.Importer.
func (db *DB) Import(ctx context.Context, tenantID string) error {
	return db.exec(ctx, "select triggerd.import($1::text)", tenantID)
}

// ImportCards implements pgoutbox.Importer.
func (db *DB) ImportCards(ctx context.Context, tenantID string, keys []string) error {
	return db.exec(ctx, "select triggerd.import(tenant => $1::text, card => k) from unnest($2::text[]) k", tenantID, array(keys))
}

// Prune implements pgoutbox.Importer.
func (db *DB) Prune(ctx context.Context, tenantID string, kind pgoutbox.Kind, keys []string) (int, error) {
	return only(call(ctx, db, pgx.RowTo[int], "select triggerd.prune($1::text, $2::text, $3::text[])", tenantID, string(kind), array(keys)))
}

// ImportedTenants implements pgoutbox.Importer.
func (db *DB) ImportedTenants(ctx context.Context) (all []string, _ error) {
	for after := ""; ; after = all[len(all)-1] {
		page, err := call(ctx, db, pgx.RowTo[string], "select * from triggerd.imported_tenants($1::text, $2::int)", after, tenantsPage)
		if err != nil {
			return nil, err
		}
		all = append(all, page...)
		if len(page) < tenantsPage {
			return all, nil
		}
	}
}

// Backlog implements pgoutbox.Importer.
func (db *DB) Backlog(ctx context.Context, tenantID string) (pgoutbox.Backlog, error) {
	backlogs, err := db.backlogs(ctx, &tenantID)
	for _, backlog := range backlogs {
		if backlog.TenantID == tenantID {
			return backlog, nil
		}
	}
	return pgoutbox.Backlog{TenantID: tenantID}, err
}

// backlogs returns those of all tenants with work, if tenantID is nil.
func (db *DB) backlogs(ctx context.Context, tenantID *string) ([]pgoutbox.Backlog, error) {
	return call(ctx, db, func(row pgx.CollectableRow) (b pgoutbox.Backlog, _ error) {
		var seconds float64
		err := row.Scan(&b.TenantID, &b.Imports, &seconds, &b.Stuck)
		b.Lag = time.Duration(seconds * float64(time.Second))
		return b, err
	}, "select tenant, imports, lag_seconds, stuck from triggerd.backlog($1::text)", tenantID)
}

// Survey implements pgoutbox.Database.
func (db *DB) Survey(ctx context.Context, stuckPerTenant int) (survey pgoutbox.Survey, err error) {
	if survey.Backlogs, err = db.backlogs(ctx, nil); err != nil {
		return survey, err
	}
	if survey.Broken, err = db.findings(ctx, "select code, subject, message from triggerd.problems() order by 1, 2 limit $1"); err != nil {
		return survey, err
	}
	if survey.LeftOut, err = db.leftOut(ctx); err != nil {
		return survey, err
	}
	for _, backlog := range survey.Backlogs {
		if backlog.Stuck > 0 {
			survey.Stuck, err = db.stuck(ctx, stuckPerTenant)
			break
		}
	}
	return survey, err
}

// stuck returns each tenant's first key before any tenant's second one, so that the limit hides few tenants.
func (db *DB) stuck(ctx context.Context, perTenant int) ([]pgoutbox.Stuck, error) {
	return call(ctx, db, func(row pgx.CollectableRow) (pgoutbox.Stuck, error) {
		s, err := pgx.RowToStructByPos[pgoutbox.Stuck](row)
		s.Key = shown(s.Key)
		s.Cause = shown(s.Cause)
		s.Since = s.Since.UTC().Truncate(time.Millisecond)
		return s, err
	}, `select tenant, kind, key, error, since, is_rejected from triggerd.stuck_keys(null, $1::int)
	    order by row_number() over (partition by tenant order by kind, since, key), tenant limit $2`, perTenant, pgoutbox.StuckMax)
}

func (db *DB) leftOut(ctx context.Context) ([]pgoutbox.LeftOut, error) {
	return call(ctx, db, func(row pgx.CollectableRow) (pgoutbox.LeftOut, error) {
		l, err := pgx.RowToStructByPos[pgoutbox.LeftOut](row)
		l.Key = shown(l.Key)
		l.Cause = shown(l.Cause)
		l.Since = l.Since.UTC().Truncate(time.Millisecond)
		return l, err
	}, "select * from triggerd.left_out_values() limit $1", pgoutbox.StuckMax)
}

// Advice returns what works, but is slow or incomplete. It plans the application's queries, so it is only for doctor.
func (db *DB) Advice(ctx context.Context) ([]pgoutbox.Finding, error) {
	return db.findings(ctx, "select code, subject, message from triggerd.advice() limit $1")
}

func (db *DB) findings(ctx context.Context, sql string) ([]pgoutbox.Finding, error) {
	return call(ctx, db, func(row pgx.CollectableRow) (f pgoutbox.Finding, _ error) {
		var subject *string
		err := row.Scan(&f.Code, &subject, &f.Message)
		if subject != nil {
			f.Subject = *subject
		}
		f.Message = shown(f.Message)
		return f, err
	}, sql, findingsMax)
}
