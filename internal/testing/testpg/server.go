// Package testpg provides tests with a real PostgreSQL: the machine's own, or else conda-forge's. Each test binary starts
// one server, which ends with the process. Without PostgreSQL the tests fail. Only -short leaves them out.
package testpg

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/conda"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// The roles of every server. Only Admin is a superuser.
const (
	Admin  = "postgres"
	Owner  = "kanban_owner"
	App    = "kanban_app"
	Reader = "kanban_reader"
)

// Password is in every URL, so that a test can look for it in logs. The server accepts any password.
const Password = "pg-test-password"

// Server is a PostgreSQL server on loopback.
type Server struct {
	Port int

	bin       string // the directory of PostgreSQL's programs
	dir       string
	user      *syscall.Credential // nil unless the tests run as root, which PostgreSQL refuses
	janitor   *Process
	postgres  *Process
	databases atomic.Int64
	copies    atomic.Int64
	template  func() error
}

var shared = sync.OnceValues(newServer)

// Shared returns the server of this test binary.
func Shared(tb testing.TB) *Server {
	tb.Helper()
	tier.Needs(tb, "PostgreSQL")
	s, err := shared()
	require.NoError(tb, err, "start PostgreSQL")
	return s
}

// StartServer starts a server of the test's own, for a test that stops the server.
func StartServer(tb testing.TB) *Server {
	tb.Helper()
	tier.Needs(tb, "PostgreSQL")
	s, err := newServer()
	require.NoError(tb, err, "start PostgreSQL")
	tb.Cleanup(func() {
		s.Stop(tb)
		s.janitor.Stop()
	})
	return s
}

func newServer() (*Server, error) {
	ctx, cancel := context.WithTimeout(context.Background(), wait.Deadline)
	defer cancel()
	program, err := conda.Postgres(ctx)
	if err != nil {
		return nil, err
	}
	if program.Missing {
		return nil, errors.New("PostgreSQL is missing: run `make tools`")
	}
	s := &Server{bin: filepath.Dir(program.Path)}
	s.template = sync.OnceValue(s.createTemplate)
	if s.Port, err = freeport.Find(ctx); err != nil {
		return nil, err
	}
	if err := s.createDir(); err != nil {
		return nil, err
	}
	initdb := s.command(ctx, s.Program("initdb"), "--pgdata", "data", "--username", Admin, "--auth", "trust", "--encoding", "UTF8", "--no-locale", "--no-sync")
	if out, err := initdb.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("initdb: %w\n%s", err, out)
	}
	// Unlike a flag, this file lets a benchmark turn the settings on again.
	settings := "fsync = off\nfull_page_writes = off\n"
	if err := os.WriteFile(filepath.Join(s.dir, "data", "postgresql.auto.conf"), []byte(settings), 0o600); err != nil {
		return nil, err
	}
	if err := s.start(ctx); err != nil {
		return nil, err
	}
	return s, s.run(ctx, Admin, "postgres", fmt.Sprintf("create role %s login; create role %s login; create role %s login", Owner, App, Reader))
}

// createDir creates the server's directory, and a process that removes the directory when this process ends.
func (s *Server) createDir() (err error) {
	parent := ""
	if os.Getuid() == 0 {
		parent = "/tmp" // the user nobody may be unable to enter root's TMPDIR
	}
	if s.dir, err = os.MkdirTemp(parent, "triggerd-postgres-"); err != nil {
		return err
	}
	if os.Getuid() == 0 {
		if s.user, err = nobody(); err != nil {
			return err
		}
		if err := os.Chown(s.dir, int(s.user.Uid), int(s.user.Gid)); err != nil {
			return err
		}
	}
	// A second try removes what the server wrote while it stopped.
	s.janitor, err = s.startShell(`read -r _; rm -rf "$1" || { sleep 2; rm -rf "$1"; }`, s.dir)
	return err
}

func nobody() (*syscall.Credential, error) {
	account, err := user.Lookup("nobody")
	if err != nil {
		return nil, fmt.Errorf("find a user for PostgreSQL, which refuses root: %w", err)
	}
	uid, uidErr := strconv.ParseInt(account.Uid, 10, 64)
	gid, gidErr := strconv.ParseInt(account.Gid, 10, 64)
	return &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}, errors.Join(uidErr, gidErr)
}

// Program returns the path of one of PostgreSQL's programs, such as pg_dump.
func (s *Server) Program(name string) string { return filepath.Join(s.bin, name) }

// command returns a command that runs in the server's directory, as the server's user.
func (s *Server) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, args[0], args[1:]...) //nolint:gosec // the tests' own commands
	cmd.Dir = s.dir
	cmd.Env = append(os.Environ(), "LC_ALL=C")
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: s.user, Setpgid: true} // Ctrl-C mustn't end a shell before its cleanup
	return cmd
}

// Process is a shell that cleans up when its input ends. That happens at Stop, or however this process ends.
type Process struct {
	cmd   *exec.Cmd
	input io.Closer
}

func (s *Server) startShell(script string, args ...string) (*Process, error) {
	cmd := s.command(context.Background(), append([]string{"sh", "-c", script, "sh"}, args...)...)
	input, err := cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	return &Process{cmd: cmd, input: input}, cmd.Start()
}

// startDaemon starts a program that writes to the server's log, and that SIGQUIT ends at once.
func (s *Server) startDaemon(args ...string) (*Process, error) {
	return s.startShell(`"$@" >>log 2>&1 & read -r _; kill -QUIT $!; wait`, args...)
}

// Stop ends the process, and waits for it.
func (p *Process) Stop() {
	_ = p.input.Close()
	_ = p.cmd.Wait() // the status is that of a killed program
}

func (s *Server) start(ctx context.Context) error {
	if err := s.launch(); err != nil {
		return err
	}
	return s.awaitPort(ctx, s.Port)
}

// launch starts PostgreSQL with further flags, and doesn't wait for it.
func (s *Server) launch(flags ...string) (err error) {
	command := []string{
		s.Program("postgres"), "-D", "data", "-p", strconv.Itoa(s.Port), "-h", "127.0.0.1", "-k", "",
		"-c", "max_connections=300", "-c", "shared_buffers=64MB",
	}
	s.postgres, err = s.startDaemon(append(command, flags...)...)
	return err
}

// awaitPort waits until a query through the port succeeds.
func (s *Server) awaitPort(ctx context.Context, port int) error {
	retry := time.NewTicker(20 * time.Millisecond)
	defer retry.Stop()
	for {
		conn, err := pgx.Connect(ctx, address(port, Admin, "postgres"))
		if err == nil {
			return conn.Close(ctx)
		}
		select {
		case <-retry.C:
		case <-ctx.Done():
			log, _ := os.ReadFile(filepath.Join(s.dir, "log")) // without a log, the error remains
			return fmt.Errorf("wait for PostgreSQL: %w\n%s", err, log)
		}
	}
}

// Stop ends the server as a crash does. Committed transactions survive.
func (s *Server) Stop(tb testing.TB) {
	tb.Helper()
	if s.postgres != nil {
		s.postgres.Stop()
		s.postgres = nil
	}
}

// Start starts the server again after Stop.
func (s *Server) Start(tb testing.TB) {
	tb.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), wait.Deadline)
	defer cancel()
	require.NoError(tb, s.start(ctx))
}

func address(port int, role, database string) string {
	return fmt.Sprintf("postgres://%s:%s@127.0.0.1:%d/%s?sslmode=disable", role, Password, port, database)
}

// run runs SQL on a connection of its own.
func (s *Server) run(ctx context.Context, role, database, sql string) error {
	conn, err := pgx.Connect(ctx, address(s.Port, role, database))
	if err != nil {
		return err
	}
	_, err = conn.Exec(ctx, sql)
	return errors.Join(err, conn.Close(ctx))
}
