package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"
)

// The measures that ratios refer to.
const (
	cpuMeasure        = "CPU ms"
	cpuInsertsMeasure = "CPU ms with the application's insert"
	commandsMeasure   = "commands"
	requestsMeasure   = "requests to the application"
)

// siteUsage is usage without the tool's own commands and documents.
func (s *site) siteUsage(ctx context.Context) (usage, error) {
	u, err := s.usage(ctx)
	if err != nil {
		return nil, err
	}
	u["commands"] -= float64(s.inserts.Load() + s.reads.Load())
	u["documents"] -= float64(s.inserted.Load())
	u["own_inserts"] = float64(s.inserts.Load())
	u["offered"] = float64(s.offered.Load())
	u["requests"] = float64(s.app.requestCount())
	if s.appDB != nil {
		u["application_cpu_ms"] = postgresCPU(s.appDB.admin)
		u["other_cpu_ms"] -= u["application_cpu_ms"]
	}
	if !s.viaOutbox {
		s.plainBot.mu.Lock()
		defer s.plainBot.mu.Unlock()
		u["requests"] = float64(len(s.plainBot.keys))
	}
	return u, nil
}

// storedBytes returns the size of all documents, or of River's jobs, without indexes and compression.
func (s *site) storedBytes(ctx context.Context) (size float64, err error) {
	if s.mongo != nil {
		var stats struct {
			DataSize float64 `bson:"dataSize"`
		}
		err := s.db().RunCommand(ctx, m{"dbStats": 1}).Decode(&stats)
		return stats.DataSize, err
	}
	config := s.pg.Config()
	config.Database = s.database
	conn, err := pgx.ConnectConfig(ctx, config)
	if err != nil {
		return 0, err
	}
	defer func() { _ = conn.Close(ctx) }()
	err = conn.QueryRow(ctx, "select coalesce(sum(pg_column_size(j.*)), 0)::float8 from river_job j").Scan(&size)
	return size, err
}

// bill is what a site has used during some work.
type bill struct {
	usage
	statements []statement // for all the work, with -profile
}

// costOf calls prepare, and measures the work that prepare returns.
func (s *site) costOf(ctx context.Context, sceneName string, prepare func() (work func() error, err error)) (bill, error) {
	if err := s.beginProfile(ctx); err != nil {
		return bill{}, err
	}
	storedBefore, err := s.storedBytes(ctx)
	if err != nil {
		return bill{}, err
	}
	work, err := prepare()
	if err != nil {
		return bill{}, err
	}
	awaitProfiles := s.takeCPUProfiles(ctx, sceneName)
	before, err := s.siteUsage(ctx)
	if err != nil {
		return bill{}, err
	}
	if err := work(); err != nil {
		return bill{}, err
	}
	used, err := s.siteUsage(ctx)
	if err != nil {
		return bill{}, err
	}
	for name := range used {
		used[name] -= before[name]
	}
	stored, storedErr := s.storedBytes(ctx)
	used["stored_bytes"] = stored - storedBefore
	statements, err := s.endProfile(ctx, 1)
	return bill{used, statements}, errors.Join(err, storedErr, awaitProfiles())
}

// takeCPUProfiles writes a profile of each replica into -cpu-profiles. Each covers the time in -for.
func (s *site) takeCPUProfiles(ctx context.Context, sceneName string) (await func() error) {
	var profiles errgroup.Group
	if *pprofDir == "" || s.binary == "" {
		return profiles.Wait
	}
	for i := range s.servers {
		profiles.Go(func() error {
			out, err := call(ctx, "GET", 11+i, fmt.Sprintf("/debug/pprof/profile?seconds=%.0f", length.Seconds()), nil)
			if err != nil {
				return err
			}
			if err := os.MkdirAll(*pprofDir, 0o750); err != nil {
				return err
			}
			return os.WriteFile(filepath.Join(*pprofDir, fmt.Sprintf("%s-%s-%d.pprof", sceneName, s.label, i+1)), out, 0o600)
		})
	}
	return profiles.Wait
}

// readingsOf divides a bill by a number of changes or seconds. With -wire or -profile, it also logs the commands.
func (s *site) readingsOf(b bill, n float64) []reading {
	each := func(total float64) amount { return exactly(total / n) }
	u := b.usage
	readings := []reading{
		{cpuMeasure, each(u["database_cpu_ms"] + u["server_cpu_ms"])},
		{"  of the database", each(u["database_cpu_ms"])},
		{"  of the replicas", each(u["server_cpu_ms"])},
	}
	if s.appDB != nil {
		readings = append(readings, reading{"CPU ms of the application's PostgreSQL", each(u["application_cpu_ms"])})
	}
	if s.mongo != nil {
		readings = append(readings, reading{commandsMeasure, each(u["commands"])}, reading{"documents written", each(u["documents"])})
	}
	if s.mongo != nil && strings.Contains(*names, "-shards") {
		readings = append(readings, s.serverReadings(u, n)...)
	}
	for _, name := range slices.Sorted(maps.Keys(u)) {
		if command, ok := strings.CutPrefix(name, sentPrefix); ok && u[name]/n >= 0.005 {
			log.Printf("  %6.3f x %s", u[name]/n, command)
		}
	}
	for _, st := range b.statements {
		if st.PerChange/n >= 0.005 {
			log.Printf("  %6.3f x %5.0f µs (planning %4.0f)  %s", st.PerChange/n, st.CPU, st.Planning, st.Shape)
		}
	}
	return append(readings,
		reading{requestsMeasure, each(u["requests"])},
		reading{"stored bytes", each(u["stored_bytes"])},
		reading{"CPU ms of other processes", each(max(0, u["other_cpu_ms"]))},
	)
}

// insertCost returns the milliseconds of CPU time that MongoDB needs for one of the application's inserts, beyond
// what it needs at rest. The servers must be stopped.
func (s *site) insertCost(ctx context.Context) (float64, error) {
	const inserts = 3 * trickleRate
	const interval = time.Second / trickleRate
	measure := func(do func(int) error) (float64, error) {
		before, err := s.usage(ctx)
		if err != nil {
			return 0, err
		}
		if err := atIntervals(ctx, inserts, interval, do); err != nil {
			return 0, err
		}
		after, err := s.usage(ctx)
		return after["database_cpu_ms"] - before["database_cpu_ms"], err
	}
	unused := newKeyedCard(s.size, "unused")
	change := []cardChange{s.moveOf(unused)}
	busy, err := measure(func(int) error { return s.insert(ctx, change) })
	if err != nil {
		return 0, err
	}
	atRest, err := measure(func(int) error { return nil })
	if err != nil {
		return 0, err
	}
	_, err = s.outbox().DeleteMany(ctx, m{"tenant_id": unused.tenant})
	return max(0, busy-atRest) / inserts, err
}
