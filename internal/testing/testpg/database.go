package testpg

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
)

// Database is a database that one test has to itself.
type Database struct {
	Server *Server
	Name   string
}

// New returns an empty database of the shared server, which belongs to [Owner].
func New(tb testing.TB) *Database {
	tb.Helper()
	return Shared(tb).New(tb)
}

// New returns an empty database, which belongs to [Owner].
func (s *Server) New(tb testing.TB) *Database {
	tb.Helper()
	return s.create(tb, "template0")
}

func (s *Server) create(tb testing.TB, template string) *Database {
	tb.Helper()
	db := &Database{Server: s, Name: fmt.Sprintf("test_%d", s.databases.Add(1))}
	require.NoError(tb, s.run(tb.Context(), Admin, "postgres", fmt.Sprintf("create database %s owner %s template %s", db.Name, Owner, template)))
	tb.Cleanup(func() {
		if s.postgres == nil {
			return
		}
		ctx, cancel := context.WithTimeout(context.Background(), wait.Deadline)
		defer cancel()
		require.NoError(tb, s.run(ctx, Admin, "postgres", fmt.Sprintf("drop database %s with (force)", db.Name)))
	})
	return db
}

// URL returns the database's URL for a role.
func (db *Database) URL(role string) string { return address(db.Server.Port, role, db.Name) }

// Dump returns the output of pg_dump.
func (db *Database) Dump(tb testing.TB, args ...string) string {
	tb.Helper()
	return db.client(tb, "pg_dump", "", args...)
}

// Load runs the output of [Database.Dump].
func (db *Database) Load(tb testing.TB, dump string) {
	tb.Helper()
	db.client(tb, "psql", dump, "--quiet", "--no-psqlrc", "--set", "ON_ERROR_STOP=1")
}

func (db *Database) client(tb testing.TB, program, input string, args ...string) string {
	tb.Helper()
	var stderr strings.Builder
	cmd := exec.CommandContext(tb.Context(), db.Server.Program(program), append([]string{"--dbname", db.URL(Admin)}, args...)...) //nolint:gosec // a test's
	cmd.Stdin = strings.NewReader(input)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	require.NoError(tb, err, stderr.String())
	return string(out)
}

// Conn is a connection whose helpers fail the test at an error.
type Conn struct {
	*pgx.Conn

	tb testing.TB
}

// Connect opens a connection, which is closed when the test ends.
func (db *Database) Connect(tb testing.TB, role string) *Conn {
	tb.Helper()
	return Connect(tb, db.URL(role))
}

// Connect opens a connection to a URL, which is closed when the test ends.
func Connect(tb testing.TB, url string) *Conn {
	tb.Helper()
	conn, err := pgx.Connect(tb.Context(), url)
	require.NoError(tb, err)
	tb.Cleanup(func() { _ = conn.Close(context.Background()) }) // the test may have stopped the server
	return &Conn{Conn: conn, tb: tb}
}

// Do runs a statement. Without arguments, it can run several.
func (c *Conn) Do(sql string, args ...any) {
	c.tb.Helper()
	_, err := c.Exec(c.tb.Context(), sql, args...)
	require.NoError(c.tb, err)
}

// As runs writes in a transaction of a person.
func (c *Conn) As(actor string, write func()) {
	c.tb.Helper()
	c.Do("begin")
	c.Do("select set_config('triggerd.actor', $1, true)", actor)
	write()
	c.Do("commit")
}

// Value returns the only value of a query.
func Value[T any](c *Conn, sql string, args ...any) T {
	c.tb.Helper()
	values := Values[T](c, sql, args...)
	require.Len(c.tb, values, 1, sql)
	return values[0]
}

// Values returns the only column of a query.
func Values[T any](c *Conn, sql string, args ...any) []T {
	c.tb.Helper()
	rows, err := c.Query(c.tb.Context(), sql, args...)
	require.NoError(c.tb, err)
	values, err := pgx.CollectRows(rows, pgx.RowTo[T])
	require.NoError(c.tb, err)
	return values
}
