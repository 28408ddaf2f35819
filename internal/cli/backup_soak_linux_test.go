//go:build soak

package cli

import (
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/cli/internal/storage"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The pages work for a user who has only readWrite on triggerd's database.
func TestSoakBackupAndUpgradePagesAsReadWrite(t *testing.T) {
	server := testdb.WithAuth(t)
	uri, err := url.Parse(server.URI)
	require.NoError(t, err)
	for _, user := range []struct{ name, role, database string }{{"root", "root", "admin"}, {"triggerd", "readWrite", "triggerd"}} {
		client, err := mongo.Connect(options.Client().ApplyURI(uri.String()))
		require.NoError(t, err)
		password := uuid.NewString()
		require.NoError(t, client.Database("admin").RunCommand(t.Context(), bson.D{
			{Key: "createUser", Value: user.name}, {Key: "pwd", Value: password}, {Key: "roles", Value: bson.A{bson.M{"role": user.role, "db": user.database}}},
		}).Err())
		require.NoError(t, client.Disconnect(t.Context()))
		uri.User = url.UserPassword(user.name, password)
	}
	followBackupAndUpgradePages(t, boardmongo.Params{URI: uri.String(), Database: "triggerd"})
}

// BenchmarkBackupAndRestore measures both commands as processes, for finished launches on MongoDB.
func BenchmarkBackupAndRestore(b *testing.B) {
	const memoryMaxMiB = 200
	self, err := os.Executable()
	require.NoError(b, err)
	for _, rows := range []int{100_000, 1_000_000} {
		b.Run(strconv.Itoa(rows), func(b *testing.B) {
			server, err := testdb.StartServer(b.Context(), "")
			require.NoError(b, err)
			defer func() { _ = server.Close() }()
			source, err := boardmongo.Connect(b.Context(), boardmongo.Params{URI: server.URI, Database: "source", Timeout: time.Minute})
			require.NoError(b, err)
			defer storage.CloseStore(source)
			fillWithLaunches(b, source, rows)
			file := filepath.Join(b.TempDir(), "backup.gz")
			for b.Loop() {
				for _, step := range [][2]string{{"backup", "source"}, {"restore", uuid.NewString()}} {
					cmd := exec.CommandContext(b.Context(), self, step[0], file, "--mongo-uri", server.URI, "--database", step[1], "--store-timeout", "1m")
					cmd.Args[0] = program
					cmd.Env = []string{}
					began := time.Now()
					out, mib := runMeasured(b, cmd)
					require.Contains(b, out, fmt.Sprintf(" %d documents to ", rows))
					b.ReportMetric(time.Since(began).Seconds(), step[0]+"-s")
					b.ReportMetric((cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds(), step[0]+"-cpu-s")
					b.ReportMetric(mib, step[0]+"-MiB")
					require.Less(b, mib, float64(memoryMaxMiB))
				}
			}
		})
	}
}

// runMeasured returns a command's output and its peak memory. Its rusage would include this process's memory.
func runMeasured(b *testing.B, cmd *exec.Cmd) (out string, mib float64) {
	b.Helper()
	printed := newOutput()
	cmd.Stdout = printed
	cmd.Stderr = printed
	require.NoError(b, cmd.Start())
	ended := make(chan error, 1)
	go func() { ended <- cmd.Wait() }()
	peak := regexp.MustCompile(`VmHWM:\s*(\d+) kB`)
	for {
		select {
		case err := <-ended:
			require.NoError(b, err, printed.String())
			return printed.String(), mib
		case <-time.After(50 * time.Millisecond):
			status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", cmd.Process.Pid)) // it may just have ended
			if m := peak.FindSubmatch(status); m != nil {
				kib, _ := strconv.ParseFloat(string(m[1]), 64)
				mib = kib / 1024
			}
		}
	}
}

func fillWithLaunches(b *testing.B, store *boardmongo.Store, n int) {
	b.Helper()
	now := store.Now()
	batch := make([]trigger.Effect, 1000)
	for first := 1; first <= n; first += len(batch) {
		for i := range batch {
			seq, card := int64(first+i), uuid.NewString()
			event := tracker.BoardEvent{EID: tracker.NewBoardEID(), Kind: tracker.KindCreated, At: now, CardID: card, After: &tracker.Snapshot{Title: strings.Repeat(card, 4)}}
			batch[i] = trigger.Effect{
				ID: trigger.EffectID(trigger.EventID("acme", seq), "ship"), TenantID: "acme", Kind: trigger.KindLaunch, Lane: trigger.LaneBot("coder"),
				State: trigger.StateDone, Outcome: trigger.OutcomeLaunched, SubscriptionID: "ship", BotID: "coder", EventSeq: seq, CardID: card,
				Event: trigger.Event{TenantID: "acme", Seq: seq, BoardEvent: event}, ClaimID: uuid.NewString(), CreatedAt: now, UpdatedAt: now, DoneAt: now,
			}
		}
		_, err := store.EffectMaterialize(b.Context(), "acme", batch)
		require.NoError(b, err)
	}
}
