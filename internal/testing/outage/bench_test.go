package outage_test

import (
	"context"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/testing/outage"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// BenchmarkCauses reads the causes of a fleet in which each tenant has 100 failed rows, with a body of 2 KiB.
func BenchmarkCauses(b *testing.B) {
	for _, tenants := range []int{100, 1000} {
		b.Run(strconv.Itoa(100*tenants), func(b *testing.B) {
			store := ownServer(b)
			for n := range tenants {
				tenant := outage.NewTenant(b, store, n)
				rows := make([]trigger.Effect, 100)
				for i := range rows {
					rows[i] = tenant.Row("deploy.example", []int{401, 422, 503}[i%3])
					rows[i].Rendered = strings.Repeat("x", 2<<10)
				}
				tenant.Add(b, store, rows...)
			}
			admin(b, store, "fsync") // otherwise a checkpoint of the new rows would count
			runtime.GC()
			b.ReportAllocs()
			own, database := cpuTimes(b, store)
			for b.Loop() {
				found := read(b, store, "")
				require.Equal(b, 100*tenants, found.Count)
				require.Len(b, found.Causes, 3)
			}
			ownAfter, databaseAfter := cpuTimes(b, store)
			b.ReportMetric((ownAfter-own).Seconds()*1000/float64(b.N), "cpu-ms/op")
			b.ReportMetric((databaseAfter-database).Seconds()*1000/float64(b.N), "mongod-cpu-ms/op")
			var memory runtime.MemStats
			runtime.ReadMemStats(&memory)
			b.ReportMetric(float64(memory.Sys)/(1<<20), "peak-MiB") // of the whole process, since its start
		})
	}
}

// ownServer returns a store on a new server, because MongoDB reports only its total CPU time.
func ownServer(b *testing.B) *boardmongo.Store {
	b.Helper()
	server, err := testdb.StartServer(b.Context(), "")
	require.NoError(b, err)
	b.Cleanup(func() { _ = server.Close() })
	store, err := boardmongo.Connect(b.Context(), boardmongo.Params{URI: server.URI, Database: "causes"})
	require.NoError(b, err)
	b.Cleanup(func() { require.NoError(b, store.Close(context.WithoutCancel(b.Context()))) })
	require.NoError(b, store.SchemaApply(b.Context()))
	return store
}

func admin(b *testing.B, store *boardmongo.Store, command string) bson.Raw {
	b.Helper()
	reply, err := store.Database().Client().Database("admin").RunCommand(b.Context(), bson.M{command: 1}).Raw()
	require.NoError(b, err)
	return reply
}

func cpuTimes(b *testing.B, store *boardmongo.Store) (own, database time.Duration) {
	b.Helper()
	var usage syscall.Rusage
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	status := admin(b, store, "serverStatus")
	for _, field := range []string{"user_time_us", "system_time_us"} {
		micros, ok := status.Lookup("extra_info", field).AsInt64OK()
		require.True(b, ok, "MongoDB reports its CPU time only on Linux")
		database += time.Duration(micros) * time.Microsecond
	}
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano()), database
}
