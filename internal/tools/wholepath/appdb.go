package main

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"net/url"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

//go:embed appdb.sql
var applicationSQL string

// appDatabase is the PostgreSQL database of an application that has triggerd's schema.
type appDatabase struct {
	*pgxpool.Pool
	name, url string
	// admin is connected to another database of the same server.
	admin *pgx.Conn
}

// newAppDatabase creates the database, with the schema that the system's binary prints.
func newAppDatabase(ctx context.Context, sys *system) (*appDatabase, error) {
	address, err := url.Parse(*pgURL)
	if err != nil || *pgURL == "" {
		return nil, errors.New("set -postgres to a URL")
	}
	schema, err := sys.command(ctx, "postgres", "schema").Output()
	if err != nil {
		return nil, fmt.Errorf("print the schema: %w", err)
	}
	address.Path = "/" + sys.database
	db := &appDatabase{name: sys.database, url: address.String()}
	if db.Pool, err = pgxpool.New(ctx, db.url); err != nil {
		return nil, err
	}
	if db.admin, err = pgx.Connect(ctx, *pgURL); err != nil {
		db.Close()
		return nil, err
	}
	if _, err = db.admin.Exec(ctx, "create database "+db.name); err == nil {
		_, err = db.Exec(ctx, string(schema)+applicationSQL)
	}
	if err != nil {
		db.remove()
		return nil, fmt.Errorf("create the application's database: %w", err)
	}
	return db, nil
}

func (db *appDatabase) remove() {
	ctx, cancel := context.WithTimeout(context.Background(), probePatience)
	defer cancel()
	db.Close()
	_, _ = db.admin.Exec(ctx, "drop database "+db.name+" with (force)")
	_ = db.admin.Close(ctx)
}

// appBoard returns the id of a tenant's board. In PostgreSQL, ids are unique across tenants.
func appBoard(tenant string) string { return "work-" + tenant }

// addCards inserts a tenant's board, and n cards whose keys are the prefix and a number from 1 on. No watch sees
// them, as if they were older than the schema.
func (db *appDatabase) addCards(ctx context.Context, tenant, prefix string, n int) error {
	var batch pgx.Batch
	batch.Queue("select set_config('session_replication_role', 'replica', true)")
	batch.Queue("insert into board values ($1, $2) on conflict do nothing", appBoard(tenant), tenant)
	batch.Queue("insert into task (id, board_id, body) select $1::text || i, $2, $3 from generate_series(1, $4) i", prefix, appBoard(tenant), cardText, n)
	return db.SendBatch(ctx, &batch).Close()
}

// stageMoves makes the moves in a transaction, each with its own actor. release commits them.
func (db *appDatabase) stageMoves(ctx context.Context, moves []cardChange) (release func() error, _ error) {
	tx, err := db.Begin(ctx)
	if err != nil {
		return nil, err
	}
	var batch pgx.Batch
	for _, move := range moves {
		batch.Queue("select set_config('triggerd.actor', $1, true)", move.Actor)
		batch.Queue("update task set list = $2, updated_at = now() where id = $1", move.Key, move.Move)
	}
	if err := tx.SendBatch(ctx, &batch).Close(); err != nil {
		return nil, errors.Join(err, tx.Rollback(ctx))
	}
	return func() error { return tx.Commit(ctx) }, nil
}

// move makes each move in a transaction of its own.
func (db *appDatabase) move(ctx context.Context, moves []cardChange) error {
	for i := range moves {
		commit, err := db.stageMoves(ctx, moves[i:i+1])
		if err != nil {
			return err
		}
		if err := commit(); err != nil {
			return err
		}
	}
	return nil
}

// receive is the application's handler, and returns the text of the comment that it has stored. That is the only kind of
// result. tenant is empty for a ticket.
func (db *appDatabase) receive(ctx context.Context, tenant string, body []byte) (comment string, _ error) {
	var result struct {
		Key     string
		Comment struct{ Text string }
	}
	err := pgx.BeginFunc(ctx, db, func(tx pgx.Tx) (err error) {
		if tenant == "" {
			err = tx.QueryRow(ctx, "select coalesce(triggerd.receive($1), '{}')", string(body)).Scan(&result)
		} else {
			err = tx.QueryRow(ctx, "select coalesce(triggerd.receive($1, $2), '{}')", tenant, body).Scan(&result)
		}
		if err == nil && result.Comment.Text != "" {
			_, err = tx.Exec(ctx, "insert into comment values ($1, $2)", result.Key, result.Comment.Text)
		}
		return err
	})
	return result.Comment.Text, err
}

// awaitReader waits until triggerd has applied all changes.
func (db *appDatabase) awaitReader(ctx context.Context) (err error) {
	var left string
	ended := within(ctx, resultPatience, func() bool {
		err = db.QueryRow(ctx, "select coalesce(min(b::text), '') from triggerd.backlog() b").Scan(&left)
		return err != nil || left == ""
	})
	if !ended {
		return fmt.Errorf("PostgreSQL still has a backlog: %s", left)
	}
	return err
}

// importTenants gives each tenant of a site its cards in the application, and imports them.
func (s *site) importTenants(ctx context.Context) error {
	prefixOf := func(n int) string { return "card-" + tenantID(n) + "-" }
	for i := range s.cardsEach() {
		for n := range s.size {
			s.keyed = append(s.keyed, newKeyedCard(n, fmt.Sprint(prefixOf(n), i+1)))
		}
	}
	for n := range s.size {
		if err := s.appDB.addCards(ctx, tenantID(n), prefixOf(n), s.cardsEach()); err != nil {
			return err
		}
	}
	if _, err := s.appDB.Exec(ctx, "analyze board, task; select triggerd.import(tenant) from board"); err != nil {
		return err
	}
	if err := s.start(ctx, 0); err != nil {
		return err
	}
	_, err := s.awaitAll(ctx)
	return err
}
