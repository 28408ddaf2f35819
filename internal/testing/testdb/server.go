package testdb

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/testing/conda"
	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

const (
	replicaSet   = "test"
	startTimeout = wait.Deadline
)

// Server is a MongoDB server of this process. It ends with this process, even if that is killed.
type Server struct {
	URI    string
	port   string
	dir    string // of its data and its log
	args   []string
	tie    io.Closer     // the server is killed when this is closed
	exited chan struct{} // closed when the server has ended
	proc   *os.Process
	ready  func(ctx context.Context) error // waits until the started server can be used
}

// Args are the arguments of each mongod for tests.
var Args = []string{
	"--replSet", replicaSet,
	"--wiredTigerCacheSizeGB", "1",
	"--setParameter", "diagnosticDataCollectionEnabled=false",
	"--setParameter", "shutdownTimeoutMillisForSignaledShutdown=100", // End waits for no secondary, of which there is none
	"--syncdelay", "0", // no checkpoints: with the many collections of tests, each would hold up all others for seconds
}

// StartServer starts a replica set with one member on a port of 127.0.0.1; "" picks one. args are added to Args.
func StartServer(ctx context.Context, port string, args ...string) (*Server, error) {
	s, err := newServer(ctx, port, slices.Concat(Args, args))
	if err != nil {
		return nil, err
	}
	s.ready = func(ctx context.Context) error { return Initiate(ctx, s.URI, s.Host()) }
	if err := s.Start(ctx); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// Host returns the server's address.
func (s *Server) Host() string { return "127.0.0.1:" + s.port }

// newServer prepares a mongod. The caller sets ready, and starts it.
func newServer(ctx context.Context, port string, args []string) (*Server, error) {
	program, err := Mongod(ctx)
	if err != nil {
		return nil, err
	}
	if port == "" {
		if port, err = freePort(ctx); err != nil {
			return nil, err
		}
	}
	dir, err := os.MkdirTemp(memory(), "triggerd-testdb-")
	if err != nil {
		return nil, err
	}
	s := &Server{URI: "mongodb://127.0.0.1:" + port + "/?directConnection=true", port: port, dir: dir}
	s.args = []string{"sh", "-c", tied, program, "--bind_ip", "127.0.0.1", "--dbpath", dir, "--port", port, "--nounixsocket"}
	s.args = append(s.args, args...)
	return s, nil
}

// WithAuth starts a server for this test alone that checks roles. It has no users yet, so it lets
// anyone on this machine create the first one.
func WithAuth(tb testing.TB) *Server {
	tb.Helper()
	tier.Needs(tb, "MongoDB")
	server, err := StartServer(tb.Context(), "", "--keyFile", KeyFile(tb))
	if err != nil {
		tb.Fatalf("start a test database with roles: %v", err)
	}
	tb.Cleanup(func() { _ = server.Close() })
	return server
}

// memory returns a directory in memory, where a server is never late because of a busy disk;
// "" if there is not enough.
func memory() string {
	const dir, enough = "/dev/shm", 8 << 30
	var fs syscall.Statfs_t
	if err := syscall.Statfs(dir, &fs); err != nil || fs.Bavail*uint64(fs.Bsize) < enough {
		return ""
	}
	return dir
}

// allowManyFiles is a shell command that raises the limit on open files. MongoDB opens a file for each collection and
// index, and aborts at an ordinary login's limit of 1,024. Go raises its own limit, but not that of its children.
const allowManyFiles = `ulimit -S -n 64000 2>/dev/null || ulimit -S -n "$(ulimit -H -n)"; `

// tied is a shell script that becomes the program that it is called with, and kills it when
// the standard input ends. If that is because this process died, it removes the data too.
const tied = allowManyFiles +
	`exec 3<&0; { cat <&3; kill -9 $$; sleep 1; kill -0 $PPID || rm -rf "$DATA"; } >/dev/null 2>&1 & exec "$0" "$@" 3<&-`

// Start starts the server if it does not run. It returns when the server can be used.
func (s *Server) Start(ctx context.Context) error {
	if s.exited != nil {
		select {
		case <-s.exited:
		default:
			return nil
		}
	}
	log, err := os.Create(s.Log())
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	cmd := exec.Command(s.args[0], s.args[1:]...) // it outlives the context
	cmd.Stdout, cmd.Stderr = log, log
	cmd.Env = append(os.Environ(), "DATA="+s.dir)
	// MongoDB yields the processor many times for each write, and then waits behind all busy tests.
	// Linux gives a process in a session of its own a separate share (autogroup).
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if s.tie, err = cmd.StdinPipe(); err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	s.proc = cmd.Process
	prefer(cmd.Process.Pid)
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	exited := make(chan struct{})
	s.exited = exited
	go func() {
		_ = cmd.Wait() // the log says why
		cancel()
		close(exited)
	}()
	if err := s.ready(ctx); err != nil {
		s.Kill()
		text, _ := os.ReadFile(log.Name())
		return fmt.Errorf("start %s: %w\n%s", s.args, err, text[max(0, len(text)-4000):])
	}
	return nil
}

// Ended is closed when the server's process has ended.
func (s *Server) Ended() <-chan struct{} { return s.exited }

// Log returns the path of the server's log, which Close removes.
func (s *Server) Log() string { return filepath.Join(s.dir, "log") }

// prefer raises the priority of a server's session, if this user may. The runners of tests start dozens of
// sessions, and with one share among those, a write can take longer than the product's timeouts.
func prefer(pid int) {
	const nice = -10
	_ = syscall.Setpriority(syscall.PRIO_PGRP, pid, nice)
	_ = os.WriteFile(fmt.Sprintf("/proc/%d/autogroup", pid), []byte(strconv.Itoa(nice)), 0o600)
}

// Initiate waits until a server accepts writes. At its first start it makes it a replica set, whose
// one member is host, the address at which the server reaches itself.
func Initiate(ctx context.Context, uri, host string) error {
	client, err := mongo.Connect(options.Client().ApplyURI(uri))
	if err != nil {
		return err
	}
	defer func() { _ = client.Disconnect(context.WithoutCancel(ctx)) }()
	admin := client.Database("admin")
	member := bson.D{{Key: "_id", Value: 0}, {Key: "host", Value: host}}
	initiate := bson.D{{Key: "replSetInitiate", Value: bson.D{{Key: "_id", Value: replicaSet}, {Key: "members", Value: bson.A{member}}}}}
	for {
		var hello struct{ IsWritablePrimary bool }
		initiated := admin.RunCommand(ctx, initiate).Err() // fails if it is a replica set already
		err := admin.RunCommand(ctx, bson.D{{Key: "hello", Value: 1}}).Decode(&hello)
		if err == nil && hello.IsWritablePrimary {
			return nil
		}
		select {
		case <-ctx.Done():
			return errors.Join(initiated, err, ctx.Err())
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// Kill ends the server as a crash does. Its data stays.
func (s *Server) Kill() {
	if s.exited != nil {
		_ = s.tie.Close() // an error says that the server has ended
		<-s.exited
	}
}

// End asks the server to end (SIGTERM), and waits until it has. Its data stays.
func (s *Server) End() error {
	if err := s.proc.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	<-s.exited
	return nil
}

// Close kills the server and removes its data.
func (s *Server) Close() error {
	s.Kill()
	return os.RemoveAll(s.dir)
}

// Mongod returns the path of mongod: the one in the PATH, or conda-forge's, which it installs in
// the user's cache.
func Mongod(ctx context.Context) (string, error) {
	program, err := conda.Mongod()
	if err != nil {
		return "", err
	}
	if program.Missing {
		fmt.Fprintln(os.Stderr, "installing", program.Path)
	}
	return program.Path, program.Install(ctx)
}

// freePort returns a port that is free now.
func freePort(ctx context.Context) (string, error) {
	port, err := freeport.Find(ctx)
	return strconv.Itoa(port), err
}
