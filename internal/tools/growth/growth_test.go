package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
	"go.uber.org/goleak"

	"github.com/triggerd/triggerd/internal/store/seal"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/internal/testing/tier"
	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/launch"
	"github.com/triggerd/triggerd/pkg/server"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// serveEnv has this test's binary serve a database instead: URI and name.
const serveEnv = "BENCH_TEST_SERVE"

func TestMain(m *testing.M) {
	if at := os.Getenv(serveEnv); at != "" {
		if err := serve(at); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		return
	}
	goleak.VerifyTestMain(m)
}

// serve stands in for `triggerd serve`, so that the test needs no build of the program.
func serve(at string) error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	uri, database, _ := strings.Cut(at, " ")
	store, err := boardmongo.Connect(ctx, boardmongo.Params{URI: uri, Database: database})
	if err != nil {
		return err
	}
	defer func() { _ = store.Close(context.Background()) }()
	sealer, err := seal.Load(os.Getenv(seal.KeyEnv), "")
	if err != nil {
		return err
	}
	launcher := launch.NewHTTP(launch.HTTPParams{Networks: launch.Loopback})
	defer launcher.Close()
	replica, err := server.New(server.Params{
		Store: store, Sealer: sealer, Launcher: launcher, Logger: zerolog.New(os.Stderr).Level(zerolog.WarnLevel), Listen: "127.0.0.1:0",
		Name: "served", Timing: server.TimingDefault(),
	})
	if err != nil {
		return err
	}
	if err := replica.Start(ctx); err != nil {
		return err
	}
	<-ctx.Done()
	replica.Stop()
	return nil
}

func growthParams(t *testing.T) GrowthParams {
	t.Helper()
	uri := testdb.URI(t)
	return GrowthParams{
		MongoURI: uri, Database: "bench_" + uuid.NewString()[:8], Timeout: wait.Deadline, Rounds: 1, IdleFor: 3 * time.Second, ServeFor: time.Second,
		Serve: func(ctx context.Context, database string, env []string) *exec.Cmd {
			exe, err := os.Executable()
			require.NoError(t, err)
			cmd := exec.CommandContext(ctx, exe)
			cmd.Env = slices.Concat(env, []string{serveEnv + "=" + uri + " " + database})
			return cmd
		},
	}
}

// measureGrowth measures, and sees that nothing is left on the server.
func measureGrowth(t *testing.T, p GrowthParams) *Growth {
	t.Helper()
	report, err := MeasureGrowth(t.Context(), p)
	require.NoError(t, err)
	raw, err := json.Marshal(report)
	require.NoError(t, err)
	require.Contains(t, string(raw), `"failures":[`)
	t.Log("\n" + report.String())
	store, err := boardmongo.Connect(t.Context(), boardmongo.Params{URI: p.MongoURI, Database: p.Database})
	require.NoError(t, err)
	names, err := store.Database().Client().ListDatabaseNames(t.Context(), bson.D{{Key: "name", Value: bson.D{{Key: "$regex", Value: "^" + p.Database}}}}, options.ListDatabases())
	require.NoError(t, err)
	require.Empty(t, names)
	require.NoError(t, store.Close(t.Context()))
	return report
}

// sendsMore are the failures that depend neither on how busy the machine is, as
// times of some milliseconds do, nor on when the server last gathered what it
// knows of so few rows, as the index does that it prefers.
func sendsMore(report *Growth) (out []string) {
	for _, f := range report.Failures {
		if strings.Contains(f, " commands") {
			out = append(out, f)
		}
	}
	return out
}

// TestGrowth measures with few rows what `make bench-growth` measures with
// many: each operation with the index that it goes by, and by as many commands.
func TestGrowth(t *testing.T) {
	t.Parallel()
	t.Run("operations", func(t *testing.T) {
		t.Parallel()
		p := growthParams(t)
		p.History, p.Backlog = []int{500, 2500}, []int{500}
		report := measureGrowth(t, p)
		require.Empty(t, sendsMore(report))
		require.Len(t, report.Cases, (2+2)*7, "beside a backlog, those of the tenant and those of another")
		for _, c := range report.Cases {
			require.Positive(t, c.MedianMS, c.Op)
			require.Positive(t, c.Commands, c.Op)
			require.NotEmpty(t, c.Indexes, c.Op)
		}
		require.Contains(t, report.String(), "history, rows")
	})
	t.Run("replicas", func(t *testing.T) {
		tier.Soak(t)
		t.Parallel()
		p := growthParams(t)
		p.Tenants, p.Pending = []int{2, 50}, 2000
		report := measureGrowth(t, p)
		require.Len(t, report.Idle, 2)
		for _, c := range report.Idle {
			require.Positive(t, c.ByKind["find tenant_heads"])
			require.Positive(t, c.JanitorCommands)
		}
		require.Positive(t, report.Memory.Launched)
		require.Equal(t, 100, report.Memory.Lanes)
	})
}

func TestGrowthRefusesByFlag(t *testing.T) {
	t.Parallel()
	for flag, set := range map[string]func(*GrowthParams){
		"--mongo-uri": func(p *GrowthParams) { p.MongoURI = "" },
		"--history":   func(p *GrowthParams) { p.History = []int{1000, 10} },
		"--backlog":   func(p *GrowthParams) { p.Backlog = []int{0} },
		"--tenants":   func(p *GrowthParams) { p.Tenants = []int{10, GrowthTenantsMax + 1} },
		"--pending":   func(p *GrowthParams) { p.Pending = -1 },
		"--rounds":    func(p *GrowthParams) { p.Rounds = 0 },
		"--idle-for":  func(p *GrowthParams) { p.Tenants, p.IdleFor = []int{10}, 0 },
		"--serve-for": func(p *GrowthParams) { p.Pending, p.ServeFor = 10, 0 },
	} {
		p := GrowthParams{MongoURI: "mongodb://127.0.0.1:1/", Rounds: 1, Backlog: []int{10}}
		set(&p)
		_, err := MeasureGrowth(t.Context(), p)
		field := (*tracker.FieldError)(nil)
		require.ErrorAs(t, err, &field, flag)
		require.Equal(t, flag, field.Field)
	}
	_, err := MeasureGrowth(t.Context(), GrowthParams{MongoURI: "mongodb://127.0.0.1:1/", Rounds: 1})
	require.ErrorContains(t, err, "--history", "nothing to measure")
}
