package server_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/event"

	"github.com/triggerd/triggerd/internal/testing/servertest"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/seal"
	"github.com/triggerd/triggerd/pkg/server"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// BenchmarkIdleServer counts the commands of a whole replica with one tenant, including those for its metrics.
// Each iteration is a second.
func BenchmarkIdleServer(b *testing.B) {
	var sent atomic.Int64
	monitor := &event.CommandMonitor{Started: func(context.Context, *event.CommandStartedEvent) { sent.Add(1) }}
	ctx := b.Context()
	store, err := boardmongo.Connect(ctx, boardmongo.Params{URI: testdb.URI(b), Database: testdb.Store(b).Database().Name(), Monitor: monitor})
	require.NoError(b, err)
	defer func() { require.NoError(b, store.Close(ctx)) }()
	require.NoError(b, store.Tenants().Save(ctx, &trigger.Tenant{ID: "home", Revision: 1}))
	sealer, err := seal.New(seal.NewKey())
	require.NoError(b, err)
	s, err := server.New(server.Params{
		Store: store, Sealer: sealer, Launcher: servertest.LaunchFunc(nil), Logger: zerolog.Nop(), Listen: "127.0.0.1:0", Name: "one", Timing: server.TimingDefault(),
	})
	require.NoError(b, err)
	require.NoError(b, s.Start(ctx))
	defer s.Stop()
	time.Sleep(5 * time.Second) // the first round of each loop
	sent.Store(0)
	for b.Loop() {
		time.Sleep(time.Second)
	}
	b.ReportMetric(float64(sent.Load())/b.Elapsed().Seconds(), "commands/s")
}
