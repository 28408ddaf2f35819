package boardmongo

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/triggerd/triggerd/internal/store/majority"
)

// Diagnosis says whether a database is fit for triggerd.
type Diagnosis struct {
	// Server describes the server: "MongoDB 8.0.15, a replica set of 3 members".
	Server string `json:"server"`
	// WriteMillis is the median duration of a write that a majority has in its journal.
	WriteMillis int64     `json:"write_ms"`
	Problems    []Problem `json:"problems"`
	// Documents has the number of documents by collection and shard, for the collections that are sharded
	// by tenant. After a chunk migration, the old shard's number includes its copies until it deletes them.
	Documents map[string]map[string]int64 `json:"documents,omitempty"`
}

// Problem is something about a database that a person should change.
type Problem struct {
	// Severe is set if triggerd does not work with the database, or can lose data.
	Severe bool   `json:"severe"`
	What   string `json:"what"`
	Do     string `json:"do"`
}

// Diagnose checks the server and the schema. It writes to a collection of its own, and drops
// that at the end. It returns an error that says so if the database has no majority.
func (s *Store) Diagnose(ctx context.Context) (*Diagnosis, error) {
	if s.MajorityMissing(ctx) {
		return nil, majority.ErrMissing
	}
	f, err := s.findings(ctx)
	if err != nil && s.MajorityMissing(ctx) { // an idle database shows that only after a write
		return nil, majority.ErrMissing
	}
	if err != nil {
		return nil, fmt.Errorf("diagnose the database: %w", err)
	}
	return &Diagnosis{Server: f.String(), WriteMillis: f.write.Milliseconds(), Problems: append(f.problems(), s.warnings...), Documents: f.documents}, nil
}

// findings are what Diagnose has measured.
type findings struct {
	version []int
	set     replicaSet
	indexes []SchemaIndex
	foreign string        // a collection of another program
	rows    int64         // documents in the main collections
	sharded []string      // collections that are sharded in another way than by Shard
	expired bool          // there are documents that should have been deleted an hour ago
	ahead   time.Duration // how far the server's clock is ahead of this machine's
	write   time.Duration
	partial error // of a partial index like those of the schema

	documents map[string]map[string]int64 // Diagnosis.Documents
}

// replicaSet is what a server says about its replica set.
type replicaSet struct {
	Name      string    `bson:"setName"`
	Hosts     []string  `bson:"hosts"`
	Passives  []string  `bson:"passives"`
	Arbiters  []string  `bson:"arbiters"`
	Msg       string    `bson:"msg"` // "isdbgrid" of a mongos
	LocalTime time.Time `bson:"localTime"`
	LastWrite lastWrite `bson:"lastWrite"`
}

// doctorWrites is how many writes are measured.
const doctorWrites = 5

func (s *Store) findings(ctx context.Context) (*findings, error) {
	f := &findings{documents: make(map[string]map[string]int64)}
	var build struct {
		Version []int `bson:"versionArray"`
	}
	if err := s.command(ctx, &build, "buildInfo", 1); err != nil {
		return nil, err
	}
	f.version = build.Version
	asked := time.Now()
	if err := s.command(ctx, &f.set, "hello", 1); err != nil {
		return nil, err
	}
	f.ahead = f.set.LocalTime.Sub(asked.Add(time.Since(asked) / 2))
	var err error
	if f.indexes, err = s.SchemaCheck(ctx); err != nil {
		return nil, err
	}
	if f.foreign, err = s.foreignCollection(ctx); err != nil {
		return nil, err
	}
	for _, coll := range []string{collCards, collEvents, collHeads, collLanes, collEffects} {
		if err := s.countDocuments(ctx, f, coll); err != nil {
			return nil, err
		}
	}
	old, err := findAll[struct{}](ctx, s, collReplicas, bson.D{{Key: "expire_at", Value: bson.D{{Key: "$lt", Value: s.Now().Add(-time.Hour)}}}}, options.Find().SetLimit(1))
	if err != nil {
		return nil, err
	}
	f.expired = len(old) > 0
	return f, s.probe(ctx, f)
}

// countDocuments adds a collection's size and sharding to the findings.
func (s *Store) countDocuments(ctx context.Context, f *findings, coll string) error {
	type counted struct {
		Count int64 `bson:"count"`
	}
	var stats struct {
		Sharded    bool               `bson:"sharded"`
		Count      int64              `bson:"count"`
		IndexSizes bson.M             `bson:"indexSizes"`
		Shards     map[string]counted `bson:"shards"`
	}
	if err := s.command(ctx, &stats, "collStats", coll); err != nil {
		return err
	}
	f.rows += stats.Count
	if !stats.Sharded {
		return nil
	}
	if ok, err := s.hasShardKey(ctx, coll, stats.IndexSizes); !ok {
		f.sharded = append(f.sharded, coll)
		return err
	}
	f.documents[coll] = make(map[string]int64)
	for shard, of := range stats.Shards {
		f.documents[coll][shard] = of.Count
	}
	return nil
}

// unbalanced returns the sharded collections that have documents on exactly one shard.
func (f *findings) unbalanced() (colls []string) {
	for _, coll := range shardedColls {
		counts := slices.Collect(maps.Values(f.documents[coll]))
		if len(slices.DeleteFunc(counts, func(n int64) bool { return n == 0 })) == 1 {
			colls = append(colls, coll)
		}
	}
	return colls
}

// command runs a command with one argument.
func (s *Store) command(ctx context.Context, out any, name string, arg any) error {
	ctx, cancel := s.op(ctx)
	defer cancel()
	if err := s.db.RunCommand(ctx, bson.D{{Key: name, Value: arg}}).Decode(out); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

// probe writes to a collection of its own.
func (s *Store) probe(ctx context.Context, f *findings) (err error) {
	ctx, cancel := s.op(ctx)
	defer cancel()
	coll := s.db.Collection("doctor_" + uuid.NewString())
	defer func() {
		octx, cancel := s.op(context.WithoutCancel(ctx))
		defer cancel()
		if derr := coll.Drop(octx); err == nil && derr != nil {
			err = fmt.Errorf("drop %s: %w", coll.Name(), derr)
		}
	}()
	over := index{name: "over", keys: asc("state"), partial: bson.D{{Key: "state", Value: in(overStates)}}}
	_, f.partial = coll.Indexes().CreateOne(ctx, over.model())
	took := make([]time.Duration, doctorWrites)
	for i := range took {
		began := time.Now()
		if _, err := coll.InsertOne(ctx, bson.D{{Key: "_id", Value: i}}); err != nil {
			return fmt.Errorf("write: %w", err)
		}
		took[i] = time.Since(began)
	}
	slices.Sort(took)
	f.write = took[len(took)/2]
	return nil
}

// members is the number of members that hold data.
func (r *replicaSet) members() int { return len(r.Hosts) + len(r.Passives) }

// String describes the server.
func (f *findings) String() string {
	text := "MongoDB " + strings.Trim(strings.ReplaceAll(fmt.Sprint(f.version[:min(3, len(f.version))]), " ", "."), "[]")
	switch {
	case f.set.Msg == "isdbgrid":
		return text + ", a sharded cluster"
	case f.set.Name == "":
		return text + ", a single server"
	case f.set.members() == 1:
		return text + ", a replica set of 1 member"
	}
	return fmt.Sprintf("%s, a replica set of %d members", text, f.set.members())
}

// crashing has the first patch releases in which a server survives that indexes change beside
// queries (SERVER-105873).
var crashing = [][]int{{7, 0, 25}, {8, 0, 15}, {8, 2, 1}}

// slowWrite is how long a write may take before that is a problem.
const slowWrite = 100 * time.Millisecond

func (f *findings) problems() []Problem {
	out := []Problem{}
	add := func(severe, is bool, what, do string) {
		if is {
			out = append(out, Problem{severe, what, do})
		}
	}
	const severe, mild = true, false
	add(severe, slices.Compare(f.version, []int{6}) < 0, "This version of MongoDB is too old.", "Upgrade it to 6.0 or newer.")
	for _, mended := range crashing {
		add(mild, len(f.version) > 2 && slices.Equal(f.version[:2], mended[:2]) && f.version[2] < mended[2],
			"This version can crash when indexes are dropped, which an upgrade of triggerd may do.",
			fmt.Sprintf("Upgrade it to %d.%d.%d or newer.", mended[0], mended[1], mended[2]))
	}
	if f.partial != nil {
		add(severe, true, "The server rejects an index that triggerd needs: "+f.partial.Error(), indexAdvice(f.partial))
	}
	add(severe, f.foreign != "", "The collection "+f.foreign+" belongs to another program.", foreignAdvice)
	var missing []string
	for _, ix := range f.indexes {
		if ix.Status != SchemaReady && f.foreign == "" {
			missing = append(missing, ix.Collection+"."+ix.Index)
		}
	}
	if more := len(missing) - 3; more > 0 {
		missing = append(missing[:3], fmt.Sprintf("%d more", more))
	}
	add(mild, missing != nil && f.rows == 0, "The database is new.", "`triggerd serve` creates the indexes.")
	add(severe, missing != nil && f.rows > 0, "Indexes are missing or not ready: "+strings.Join(missing, ", ")+".", "Run `triggerd schema apply`, or start a server, which does the same.")
	add(severe, f.sharded != nil, "Collections are sharded: "+strings.Join(f.sharded, ", ")+", but not as triggerd needs it.",
		"Take a backup, and restore it into a new database. Shard that one only with `triggerd schema shard`.")
	begun := len(f.documents) > 0 || f.set.Msg == "isdbgrid" && slices.ContainsFunc(f.indexes, func(ix SchemaIndex) bool { return ix.Index == indexTenantSlot })
	add(mild, begun && f.sharded == nil && len(f.documents) < len(shardedColls), "Sharding is incomplete.", "Run `triggerd schema shard` again.")
	add(mild, f.unbalanced() != nil, "One shard has all documents of "+strings.Join(f.unbalanced(), ", ")+".",
		"That is normal with few tenants or less than 400 MB. Otherwise check that the cluster has several shards and that its balancer is on.")
	alone := f.set.Msg != "isdbgrid" && f.set.members() < 2
	add(mild, alone, "There is only one server. While it is down, nothing works, and its disk has the only copy.", "In production, run a replica set of three members.")
	add(mild, !alone && (len(f.set.Arbiters) > 0 || f.set.members() == 2), "If one member that holds data is down, nothing can be saved, because a majority has to confirm each write.",
		"Use three members that hold data, and no arbiter.")
	add(mild, f.ahead.Abs() > clockJump, fmt.Sprintf("The server's clock and this machine's differ by %s.", f.ahead.Abs().Round(time.Second)),
		"Synchronize both with NTP. triggerd uses the server's time, so launches are not affected, but log timestamps are.")
	add(mild, f.write > slowWrite, fmt.Sprintf("A write takes %s.", f.write.Round(time.Millisecond)), "Check the members' disks and the network between them: each launch needs several writes.")
	add(mild, f.expired, "The server does not delete expired documents, so the database grows.", "Set its parameter ttlMonitorEnabled to true.")
	return out
}
