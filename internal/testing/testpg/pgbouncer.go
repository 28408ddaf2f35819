package testpg

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// PgBouncer is a pooler in transaction mode, in front of a database.
type PgBouncer struct {
	port int
	db   *Database
}

// StartPgBouncer starts a pooler that gives consecutive transactions different connections. Only the soak installs it.
func (db *Database) StartPgBouncer(tb testing.TB) PgBouncer {
	tb.Helper()
	program, err := exec.LookPath("pgbouncer")
	if err != nil {
		program, err = exec.LookPath("/usr/sbin/pgbouncer")
	}
	require.NoError(tb, err, "run `make soak PARTS=postgres`, which installs PgBouncer")
	s := db.Server
	pooler := PgBouncer{port: freeport.Port(tb), db: db}
	settings := fmt.Sprintf("pgbouncer-%d.ini", pooler.port)
	users := fmt.Sprintf("pgbouncer-%d.users", pooler.port)
	for name, text := range map[string]string{
		settings: fmt.Sprintf("[databases]\n* = host=127.0.0.1 port=%d\n[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = %d\nunix_socket_dir =\n"+
			"auth_type = trust\nauth_file = %s\npool_mode = transaction\ndefault_pool_size = 4\nserver_round_robin = 1\n", s.Port, pooler.port, users),
		users: fmt.Sprintf("%q \"\"\n%q \"\"\n%q \"\"\n%q \"\"\n", Admin, Owner, App, Reader),
	} {
		require.NoError(tb, os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o644)) //nolint:gosec // the server's user reads it
	}
	process, err := s.startShell(`"$@" >>log 2>&1 & read -r _; kill -KILL $!; wait`, program, settings)
	require.NoError(tb, err)
	tb.Cleanup(process.Stop)
	ctx, cancel := context.WithTimeout(tb.Context(), wait.Deadline)
	defer cancel()
	require.NoError(tb, s.awaitPort(ctx, pooler.port))
	return pooler
}

// URL returns the database's URL for a role, through the pooler. A client mustn't keep prepared statements there.
func (p PgBouncer) URL(role string) string { return address(p.port, role, p.db.Name) }
