package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"
)

// busiestMeasure is the CPU time of the busiest shard, or of the only server. Nothing is subtracted from it.
const busiestMeasure = "CPU ms of the busiest data server"

// shardsOf has the number of shards of the sharded systems.
var shardsOf = map[string]int{twoShards: 2, fourShards: 4}

// shardRatios compares the sharded systems with the unsharded one.
var shardRatios = []ratio{{busiestMeasure, twoShards, newOutbox}, {busiestMeasure, fourShards, newOutbox}, {busiestMeasure, newOutbox, oldOutbox}}

// shardTargets are the highest acceptable ratios of busiestMeasure, and the goals.
var shardTargets = []struct {
	scene, system  string
	required, goal float64
}{
	{"backlog", twoShards, 0.9, 0.6},
	{"backlog", fourShards, 0.8, 0.35},
	{"trickle", twoShards, 1.2, 0.8},
}

// dataServers returns the shards, or the only server.
func (s *system) dataServers() []mongoServer {
	switch {
	case s.cluster != nil:
		return s.cluster.shards
	case s.mongo != nil:
		return []mongoServer{{shardName(0), s.mongo}}
	}
	return nil
}

// mongoServers returns all processes of MongoDB.
func (s *system) mongoServers() []mongoServer {
	if s.cluster == nil {
		return s.dataServers()
	}
	return append(slices.Clone(s.cluster.shards), s.cluster.router, s.cluster.config)
}

// shardSchema shards the empty database, so that its tenants are spread from the start.
func (s *system) shardSchema(ctx context.Context) error {
	if out, err := s.command(ctx, "schema", "shard").CombinedOutput(); err != nil {
		return fmt.Errorf("schema shard: %w: %s", err, out)
	}
	return nil
}

// serverReadings returns each server's share of n changes. The counts include the application's inserts and the
// tool's own reads.
func (s *site) serverReadings(u usage, n float64) (readings []reading) {
	busiest := 0.0
	for _, server := range s.dataServers() {
		busiest = max(busiest, u[server.name+" cpu_ms"])
	}
	readings = append(readings, reading{busiestMeasure, exactly(busiest / n)})
	for _, server := range s.mongoServers() {
		readings = append(readings,
			reading{server.name + ": CPU ms", exactly(u[server.name+" cpu_ms"] / n)},
			reading{server.name + ": commands", exactly(u[server.name+" commands"] / n)},
			reading{server.name + ": documents written", exactly(u[server.name+" documents"] / n)},
		)
	}
	return readings
}

// printShardTargets prints the measured ratios beside their targets.
func (t *table) printShardTargets(out io.Writer) error {
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	header := "\nthe busiest shard's CPU time, against one unsharded server\tmeasured\trequired\tgoal\n"
	for _, target := range shardTargets {
		if measured, ok := t.ratioOf(target.scene, ratio{busiestMeasure, target.system, newOutbox}); ok {
			fmt.Fprintf(w, "%s%s, %s\t%s\t%g\t%g\n", header, target.system, target.scene, measured, target.required, target.goal)
			header = ""
		}
	}
	return w.Flush()
}
