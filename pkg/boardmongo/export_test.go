package boardmongo

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/event"
)

// TestSchema is a schema for a test.
type TestSchema struct {
	Indexes, Retired []TestIndex
	Patience         time.Duration
}

// TestIndex is an index for a test.
type TestIndex struct {
	Coll, Name string
	Keys       bson.D
	Unique     bool
}

func (sc TestSchema) schema() schema {
	list := func(from []TestIndex) (out []index) {
		for _, ix := range from {
			out = append(out, index{coll: ix.Coll, name: ix.Name, keys: ix.Keys, unique: ix.Unique})
		}
		return out
	}
	return schema{list(sc.Indexes), list(sc.Retired), cmp.Or(sc.Patience, time.Minute)}
}

// SchemaApplyTest applies a test's schema.
func (s *Store) SchemaApplyTest(ctx context.Context, sc TestSchema, tell func(string)) error {
	return s.schemaApply(ctx, sc.schema(), tell)
}

// SchemaCheckTest checks a test's schema.
func (s *Store) SchemaCheckTest(ctx context.Context, sc TestSchema) ([]SchemaIndex, error) {
	return s.schemaCheck(ctx, sc.schema())
}

// Indexes describes each index of the schema, by collection.name, and names the
// retired ones.
func Indexes() (used map[string]string, old []string) {
	used = make(map[string]string)
	for _, ix := range indexes() {
		text := fmt.Sprint(ix.keys)
		if ix.unique {
			text += " unique"
		}
		if ix.partial != nil {
			text += " where " + fmt.Sprint(ix.partial)
		}
		if ix.expires {
			text += " expires after 0s"
		}
		used[ix.id()] = strings.ReplaceAll(text, `{"$numberInt":"1"}`, "1")
	}
	for _, ix := range retired {
		old = append(old, ix.id())
	}
	return used, old
}

// OfReplicaSet makes the store behave as if the server belonged to a replica set.
func (s *Store) OfReplicaSet() { s.replicaSet.Store(true) }

// SetMachineClock replaces the clock of this machine.
func (s *Store) SetMachineClock(now func() time.Time) { s.clock.machine = now }

// PrimaryWatch exports primaryWatch.
type PrimaryWatch struct{ w primaryWatch }

// Epoch implements trigger.Epochs.
func (p *PrimaryWatch) Epoch() int64 { return p.w.count() }

// ClockSync implements trigger.Epochs.
func (p *PrimaryWatch) ClockSync(context.Context) error { return nil }

// Changed handles a change of the topology.
func (p *PrimaryWatch) Changed(e *event.TopologyDescriptionChangedEvent) { p.w.changed(e) }

// Clock exports the store's clock, which needs no server here.
type Clock struct{ c clock }

// NewClock returns a clock that uses the given machine clock.
func NewClock(machine func() time.Time) *Clock { return &Clock{clock{machine: machine}} }

// Correct adjusts the clock to a measurement.
func (c *Clock) Correct(t, before time.Time) (jumped bool) { return c.c.correct(t, before) }

// Now returns the database's time.
func (c *Clock) Now() time.Time { return c.c.now() }

// ChooseDatabase exports chooseDatabase.
func (s *Store) ChooseDatabase(ctx context.Context, uri, fallback string) (string, error) {
	return s.chooseDatabase(ctx, uri, fallback)
}

// HasBulkWrite reports whether writes can share commands.
func (s *Store) HasBulkWrite() bool { return s.hasBulkWrite.Load() }

// BehindRouter makes the store behave as if the server were a mongos.
func (s *Store) BehindRouter() { s.router.Store(true) }

// StoppedAt exports stoppedAt.
func StoppedAt(err error, router bool) (int, error) {
	var s Store
	s.router.Store(router)
	return s.stoppedAt(err)
}

// ResendCardWrite sends an update of a card's revision as if its shared command had failed.
func (s *Store) ResendCardWrite(ctx context.Context, tenantID, cardID string, rev int64) (bool, error) {
	mark := bson.D{{Key: "last_write", Value: "resent"}}
	return s.writeAgain(ctx, write{
		tenantID: tenantID, coll: collCards, keys: []string{docKey(tenantID, cardID)},
		conditions: bson.D{{Key: "rev", Value: rev}}, update: setUnset(mark, nil), proof: mark,
	})
}

// Busy makes the store delay its writes, as it does under load.
func (s *Store) Busy() { s.writes.Delay = func() time.Duration { return time.Millisecond } }

// Starve makes the store behave for a while as if its writes were slow, but not shared.
func (s *Store) Starve() {
	for range 100 {
		s.writes.Load.Record(1, time.Minute)
	}
}

// Overload makes the store behave for a while as if its writes were slow and full.
func (s *Store) Overload() {
	s.writes.Load.Record(1, time.Millisecond)
	for range 100 {
		s.writes.Load.Record(100, time.Second)
	}
}

// Contend makes the store behave for a while as if another replica wrote to its tenants.
func (s *Store) Contend() {
	s.seqs.mu.Lock()
	defer s.seqs.mu.Unlock()
	s.seqs.overtakenShare = 1
}
