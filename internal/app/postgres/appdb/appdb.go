// Package appdb implements pgoutbox.Database with pgx. Only the command line imports it.
//
// Each call is one simple query without session state, so it works through PgBouncer's transaction mode.
package appdb

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/triggerd/triggerd/internal/model/pgoutbox"
)

const (
	// connectionsMax leaves the timers some connections beside those of the reader and its survey.
	connectionsMax = 6
	connectTimeout = 5 * time.Second
	// callTimeout is for the reader, and quickTimeout for the calls that a timer or a request waits for.
	callTimeout  = 30 * time.Second
	quickTimeout = 3 * time.Second
	// outageLasts is how long the quick calls fail at once after the database was unreachable.
	outageLasts = 5 * time.Second

	// collectTimeout is how long one card's or board's queries may hold up all others. The schema then sets that key aside.
	collectTimeout = 5 * time.Second

	// isolation precedes each call. A SERIALIZABLE reader could make the application's transactions fail.
	isolation = "set transaction isolation level read committed"
)

// DB is an application's database. It is safe for concurrent use.
type DB struct {
	pool *pgxpool.Pool
	// url and password are for masking.
	url, password string
	role          string
	outage        atomic.Pointer[outage]
}

var _ pgoutbox.Database = (*DB)(nil)

// outage is the latest failure to reach the database, unless a call has succeeded since.
type outage struct {
	at  time.Time
	err error
}

// Open returns a database that connects at its first call. The caller must close it.
func Open(ctx context.Context, url string) (*DB, error) {
	config, err := parse(url)
	if err != nil {
		return nil, err
	}
	config.MaxConns = connectionsMax
	config.ShouldPing = func(context.Context, pgxpool.ShouldPingParams) bool { return false } // call retries instead
	conn := config.ConnConfig
	conn.DefaultQueryExecMode = pgx.QueryExecModeSimpleProtocol
	conn.RuntimeParams["client_encoding"] = "UTF8"
	if conn.RuntimeParams["application_name"] == "" {
		conn.RuntimeParams["application_name"] = "triggerd"
	}
	if conn.ConnectTimeout == 0 {
		conn.ConnectTimeout = connectTimeout
	}
	pool, err := pgxpool.NewWithConfig(context.WithoutCancel(ctx), config)
	if err != nil {
		return nil, fmt.Errorf("create the pool of connections: %w", err)
	}
	return &DB{pool: pool, url: url, password: conn.Password, role: conn.User}, nil
}

// Close closes all connections.
func (db *DB) Close() { db.pool.Close() }

// call runs one statement, and returns its rows. Its error is explained.
func call[T any](ctx context.Context, db *DB, scan pgx.RowToFunc[T], sql string, args ...any) ([]T, error) {
	return callWithin(ctx, db, limits{call: callTimeout, statement: callTimeout}, scan, sql, args)
}

// callQuickly is call for somebody who must not wait for an unreachable database.
func callQuickly[T any](ctx context.Context, db *DB, scan pgx.RowToFunc[T], sql string, args ...any) ([]T, error) {
	if o := db.outage.Load(); o != nil && time.Since(o.at) < outageLasts {
		return nil, o.err
	}
	return callWithin(ctx, db, limits{call: quickTimeout, statement: callTimeout}, scan, sql, args)
}

// limits are the timeouts of a call. That of its statement replaces the server's statement_timeout.
type limits struct{ call, statement time.Duration }

func callWithin[T any](ctx context.Context, db *DB, within limits, scan pgx.RowToFunc[T], sql string, args []any) ([]T, error) {
	limited, cancel := context.WithTimeout(ctx, within.call)
	defer cancel()
	rows, err := send(limited, db, within.statement, scan, sql, args)
	if needsNewConnections(err) && limited.Err() == nil {
		db.pool.Reset()
		rows, err = send(limited, db, within.statement, scan, sql, args)
	}
	switch {
	case err == nil:
		db.outage.Store(nil)
		return rows, nil
	case ctx.Err() != nil:
		return nil, ctx.Err()
	}
	explained := db.explain(limited, err)
	if isUnreachable(err) {
		db.outage.Store(&outage{at: time.Now(), err: explained})
	}
	return nil, explained
}

func send[T any](ctx context.Context, db *DB, timeout time.Duration, scan pgx.RowToFunc[T], sql string, args []any) (found []T, _ error) {
	var batch pgx.Batch
	batch.Queue(isolation)
	batch.Queue(fmt.Sprintf("set local statement_timeout = %d", timeout.Milliseconds()))
	batch.Queue(sql, args...).Query(func(rows pgx.Rows) (err error) {
		found, err = pgx.CollectRows(rows, scan)
		return err
	})
	err := db.pool.SendBatch(ctx, &batch).Close()
	return found, err
}

// exec is call for a function without a result.
func (db *DB) exec(ctx context.Context, sql string, args ...any) error {
	_, err := call(ctx, db, func(pgx.CollectableRow) (struct{}, error) { return struct{}{}, nil }, sql, args...)
	return err
}

// only returns the row of a function that has exactly one.
func only[T any](rows []T, err error) (row T, _ error) {
	if err != nil {
		return row, err
	}
	if len(rows) != 1 {
		return row, &pgoutbox.Error{Cause: fmt.Sprintf("a function of the schema triggerd has returned %d rows instead of one", len(rows)), Next: installAdvice}
	}
	return rows[0], nil
}
