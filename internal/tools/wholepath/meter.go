package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
)

// usage has counters by name. other_cpu_ms is the rest of the machine: if it is large, the trial
// was disturbed.
type usage map[string]float64

func (s *system) usage(ctx context.Context) (usage, error) {
	u := usage{"tool_cpu_ms": cpu(os.Getpid())}
	for _, c := range s.servers {
		u["server_cpu_ms"] += cpu(c.Process.Pid)
	}
	if s.wire != nil {
		s.wire.addTo(u)
	}
	for _, server := range s.mongoServers() {
		own, err := server.usage(ctx)
		if err != nil {
			return nil, err
		}
		for name, n := range own {
			u[server.name+" "+name] = n
			if server.client == s.mongo || name == "documents" { // a router counts each of triggerd's commands, and no documents
				u[name] += n
			}
		}
		u["database_cpu_ms"] += own["cpu_ms"]
	}
	delete(u, "cpu_ms")
	if s.pg != nil {
		u["database_cpu_ms"] = postgresCPU(s.pg)
	}
	machine, err := os.ReadFile("/proc/stat")
	u["other_cpu_ms"] = 10*sum(string(machine), 1, 2, 3, 6, 7, 8) - u["tool_cpu_ms"] - u["server_cpu_ms"] - u["database_cpu_ms"]
	return u, cmp.Or(err, ctx.Err())
}

func (server mongoServer) usage(ctx context.Context) (usage, error) {
	status, err := server.client.Database("admin").RunCommand(ctx, bson.M{"serverStatus": 1}).Raw()
	if err != nil {
		return nil, err
	}
	u := usage{
		"syncs":           number(status, "wiredTiger", "log", "log sync operations"),
		"write_conflicts": number(status, "metrics", "operation", "writeConflicts"),
		"cpu_ms":          cpu(int(number(status, "pid"))),
	}
	for i, name := range []string{"insert", "update", "findAndModify", "delete", "bulkWrite", "find", "aggregate", "getMore", "count", "distinct"} {
		n := number(status, "metrics", "commands", name, "total")
		if u["commands"] += n; i < 5 {
			u["writes"] += n
		}
	}
	for _, kind := range []string{"inserted", "updated", "deleted"} {
		u["documents"] += number(status, "metrics", "document", kind)
	}
	return u, nil
}

// postgresCPU returns the CPU time of all processes of a connection's server, in milliseconds.
func postgresCPU(conn *pgx.Conn) float64 {
	master := stat(int(conn.PgConn().PID()), 4)
	total := 10 * stat(int(master), 14, 15, 16, 17) // with children that have ended
	all, _ := os.ReadDir("/proc")
	for _, p := range all {
		if pid, err := strconv.Atoi(p.Name()); err == nil && stat(pid, 4) == master {
			total += cpu(pid)
		}
	}
	return total
}

// peakMemory returns a process's peak resident memory, in MiB.
func peakMemory(pid int) (float64, error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	_, rest, found := strings.Cut(string(status), "VmHWM:")
	if !found {
		return 0, fmt.Errorf("the process %d has ended", pid)
	}
	return sum(rest, 0) / 1024, nil
}

// cpu returns a process's user and system time, in milliseconds.
func cpu(pid int) float64 { return 10 * stat(pid, 14, 15) }

// stat adds up fields of /proc/PID/stat, numbered as in proc(5).
func stat(pid int, fields ...int) float64 {
	raw, _ := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	return sum("0 1 2 "+string(raw[strings.LastIndex(string(raw), ")")+1:]), fields...)
}

func sum(text string, fields ...int) (total float64) {
	all := strings.Fields(text)
	for _, i := range fields {
		if i < len(all) {
			n, _ := strconv.ParseFloat(all[i], 64)
			total += n
		}
	}
	return total
}

func number(doc bson.Raw, path ...string) float64 {
	n, _ := doc.Lookup(path...).AsInt64OK()
	return float64(n)
}

// statement is what the profiler says about the statements of one shape. Times are medians, in microseconds.
type statement struct {
	Shape     string  `json:"shape"`
	PerChange float64 `json:"per_change"`
	CPU       float64 `json:"cpu_us"`
	Planning  float64 `json:"planning_us"`
}

func (s *system) beginProfile(ctx context.Context) error {
	if !*profile {
		return nil
	}
	for _, server := range s.dataServers() {
		db := server.client.Database(s.database)
		_ = db.Collection("system.profile").Drop(ctx)
		if err := db.CreateCollection(ctx, "system.profile", options.CreateCollection().SetCapped(true).SetSizeInBytes(512<<20)); err != nil {
			return err
		}
		if err := db.RunCommand(ctx, bson.M{"profile": 2}).Err(); err != nil {
			return err
		}
	}
	return nil
}

func (s *system) endProfile(ctx context.Context, changes int) (all []statement, err error) {
	if !*profile {
		return nil, nil
	}
	for _, server := range s.dataServers() {
		own, err := readProfile(ctx, server.client.Database(s.database), changes)
		if err != nil {
			return nil, err
		}
		for _, st := range own {
			if s.cluster != nil {
				st.Shape = server.name + " " + st.Shape
			}
			all = append(all, st)
		}
	}
	return all, nil
}

// readProfile ends the profiling of a database, and returns its statements, the most expensive first.
func readProfile(ctx context.Context, db *mongo.Database, changes int) (out []statement, err error) {
	if err := db.RunCommand(ctx, bson.M{"profile": 0}).Err(); err != nil {
		return nil, err
	}
	cur, err := db.RunCommandCursor(ctx, bson.M{"find": "system.profile"})
	if err != nil {
		return nil, err
	}
	cpus, plans := map[string][]float64{}, map[string][]float64{}
	for cur.Next(ctx) {
		k := shape(cur.Current)
		cpus[k], plans[k] = append(cpus[k], number(cur.Current, "cpuNanos")/1000), append(plans[k], number(cur.Current, "planningTimeMicros"))
	}
	for k := range cpus {
		if each := float64(len(cpus[k])) / float64(max(1, changes)); each >= 0.03 {
			out = append(out, statement{k, round(each), median(cpus[k]), median(plans[k])})
		}
	}
	slices.SortFunc(out, func(a, b statement) int { return cmp.Compare(b.PerChange*b.CPU, a.PerChange*a.CPU) })
	return out, cur.Err()
}

// shape names a statement by its kind, collection, the fields of its filter, and its plan.
func shape(entry bson.Raw) string {
	text := func(key string) string { s, _ := entry.Lookup(key).StringValueOK(); return s }
	var fields []string
	for _, key := range []string{"filter", "q", "query"} {
		filter, _ := entry.Lookup("command", key).DocumentOK()
		elements, _ := filter.Elements()
		for _, e := range elements {
			fields = append(fields, e.Key())
		}
	}
	stage, _, _ := strings.Cut(text("planSummary"), " ")
	plan := []string{stage}
	if entry.Lookup("command", "u").Type == bson.TypeArray || entry.Lookup("command", "update").Type == bson.TypeArray {
		plan = append(plan, "pipeline")
	}
	for _, mark := range []string{"fromMultiPlanner", "fromPlanCache", "replanned", "hasSortStage"} {
		if set, _ := entry.Lookup(mark).BooleanOK(); set {
			plan = append(plan, mark)
		}
	}
	return fmt.Sprintf("%s %s %v %s", text("op"), collectionOf(entry), fields, strings.Join(plan, " "))
}

// collectionOf returns the collection in a document's field ns.
func collectionOf(doc bson.Raw) string {
	namespace, _ := doc.Lookup("ns").StringValueOK()
	_, collection, _ := strings.Cut(namespace, ".")
	return collection
}

func median(all []float64) float64 {
	slices.Sort(all)
	return round(all[len(all)/2])
}
