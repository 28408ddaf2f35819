package testpg

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/freeport"
	"github.com/triggerd/triggerd/internal/testing/wait"
)

// Copy is a standby that has stopped following its server. It lacks all later commits.
type Copy struct {
	data string // the directory, within the server's
}

// Copy copies a server of [StartServer] with pg_basebackup.
func (s *Server) Copy(tb testing.TB) Copy {
	tb.Helper()
	c := Copy{data: fmt.Sprintf("copy-%d", s.copies.Add(1))}
	s.backUp(tb, c.data)
	return c
}

// FailOver ends the server as a crash does, and promotes a copy at the same address, on a new timeline. The commits since
// the copy are lost, and all connections are broken. A copy serves one failover.
// It waits in PostgreSQL's programs, and never for a timer, so no virtual time passes.
func (s *Server) FailOver(tb testing.TB, to Copy) {
	tb.Helper()
	s.Stop(tb)
	data := filepath.Join(s.dir, "data")
	require.NoError(tb, os.RemoveAll(data))
	require.NoError(tb, os.Rename(filepath.Join(s.dir, to.data), data))
	s.startStandby(tb)
	s.control(tb, "promote")
}

// SwitchOver promotes a new standby of a server of [StartServer], and returns it. It has another port, and all commits.
// The former primary keeps its port, and returns as a read-only standby of the new one.
func (s *Server) SwitchOver(tb testing.TB) *Server {
	tb.Helper()
	next := &Server{Port: freeport.Port(tb), bin: s.bin}
	require.NoError(tb, next.createDir())
	tb.Cleanup(func() {
		next.Stop(tb)
		next.janitor.Stop()
	})
	s.backUp(tb, filepath.Join(next.dir, "data"))
	next.startStandby(tb, s.followSetting()...)
	primary := Connect(tb, address(s.Port, Admin, "postgres"))
	wait.Until(tb, "the standby's stream", func() bool {
		return Value[bool](primary, "select exists (select from pg_stat_replication where state = 'streaming')")
	})

	s.control(tb, "stop", "--mode", "fast") // a clean shutdown sends all commits to the standby
	s.Stop(tb)
	next.control(tb, "promote")
	s.startStandby(tb, next.followSetting()...)
	// A standby can't drop the test's databases, so it has to end first.
	tb.Cleanup(func() { s.Stop(tb) })
	return next
}

// followSetting returns the flags with which a standby follows the server.
func (s *Server) followSetting() []string {
	return []string{"-c", fmt.Sprintf("primary_conninfo=host=127.0.0.1 port=%d user=%s", s.Port, Admin)}
}

func (s *Server) backUp(tb testing.TB, dir string) {
	tb.Helper()
	s.runProgram(tb, s.Program("pg_basebackup"), "--dbname", address(s.Port, Admin, "postgres"), "--pgdata", dir,
		"--checkpoint", "fast", "--no-sync", "--no-manifest")
}

// startStandby starts the server read-only, and waits until it accepts connections.
func (s *Server) startStandby(tb testing.TB, flags ...string) {
	tb.Helper()
	s.runProgram(tb, "touch", "data/standby.signal")
	require.NoError(tb, s.launch(flags...))
	const untilReady = `until "$1" --quiet --host 127.0.0.1 --port "$2" --username "$3"; do
		[ "$(date +%s)" -lt "${deadline:=$(($(date +%s) + $4))}" ] || { cat log; exit 1; }
		sleep 0.02
	done`
	s.runProgram(tb, "sh", "-c", untilReady, "sh", s.Program("pg_isready"), strconv.Itoa(s.Port), Admin, deadlineSeconds())
}

// control runs pg_ctl, which waits for the result.
func (s *Server) control(tb testing.TB, args ...string) {
	tb.Helper()
	s.runProgram(tb, append([]string{s.Program("pg_ctl"), "--pgdata", "data", "--timeout", deadlineSeconds()}, args...)...)
}

func deadlineSeconds() string { return strconv.Itoa(int(wait.Deadline.Seconds())) }

func (s *Server) runProgram(tb testing.TB, args ...string) {
	tb.Helper()
	out, err := s.command(tb.Context(), args...).CombinedOutput()
	require.NoError(tb, err, "%s: %s", args[0], out)
}
