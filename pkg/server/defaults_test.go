package server

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/seal"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func minimalParams(t *testing.T) Params {
	t.Helper()
	sealer, err := seal.New(seal.NewKey())
	require.NoError(t, err)
	return Params{Store: boardmem.New(), Sealer: sealer, Launcher: launch.New(launch.HTTPParams{})}
}

func TestWithoutListenTheServerStaysOnLoopback(t *testing.T) {
	t.Parallel()
	s, err := New(minimalParams(t))
	require.NoError(t, err)
	require.NoError(t, s.Start(context.WithoutCancel(t.Context())))
	t.Cleanup(s.Stop)
	address, isTCP := s.listener.Addr().(*net.TCPAddr)
	require.True(t, isTCP)
	assert.True(t, address.IP.IsLoopback(), address)
}

// The test replaces os.Stderr, and so is not parallel.
func TestWithoutALoggerWarningsGoToStandardError(t *testing.T) {
	file, err := os.Create(filepath.Join(t.TempDir(), "stderr"))
	require.NoError(t, err)
	stderr := os.Stderr
	os.Stderr = file
	defer func() { os.Stderr = stderr }()
	p := minimalParams(t)
	s, err := New(p)
	require.NoError(t, err)

	s.log.Info().Msg("hidden")
	s.log.Warn().Msg("of the server")
	engine.New(engine.Params{Store: p.Store}).Tail.Logger.Warn().Msg("of the engine")
	engine.New(engine.Params{Store: p.Store, Logger: zerolog.Nop()}).Tail.Logger.Warn().Msg("hidden")
	require.NoError(t, file.Close())
	written, err := os.ReadFile(file.Name())
	require.NoError(t, err)
	assert.Regexp(t, `(?s)of the server.*of the engine`, string(written))
	assert.NotContains(t, string(written), "hidden")
}
