package boardmongo

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
)

// clockJump is the largest correction of a clock that does not begin a new epoch. It is
// far shorter than the time between an attempt's deadline and the end of its lease.
const clockJump = time.Second

// clock estimates the database's time. It adds the time since the last measurement, by this
// machine's monotonic clock. So it stays right if the machine's wall clock is changed
// (W11, clocks).
type clock struct {
	last    atomic.Pointer[measured]
	machine func() time.Time // time.Now, except in tests
}

// measured has the time of both clocks at one moment.
type measured struct{ database, machine time.Time }

// at returns the database's time at another time of the machine.
func (m *measured) at(machine time.Time) time.Time { return m.database.Add(machine.Sub(m.machine)) }

func (c *clock) now() time.Time { return c.last.Load().at(c.machine()) }

// Now implements trigger.Clock: the database's time.
func (s *Store) Now() time.Time { return s.clock.now().UTC().Truncate(time.Millisecond) }

// ClockSync measures the database's time again.
func (s *Store) ClockSync(ctx context.Context) error {
	ctx, cancel := s.op(ctx)
	defer cancel()
	var hello struct {
		LocalTime time.Time `bson:"localTime"`
		SetName   string    `bson:"setName"`
		Msg       string    `bson:"msg"`
		Wire      int       `bson:"maxWireVersion"`
		// These identify the primary.
		ElectionID bson.ObjectID `bson:"electionId"`
		Topology   struct {
			ProcessID bson.ObjectID `bson:"processId"`
		} `bson:"topologyVersion"`
	}
	before := s.clock.machine()
	if err := s.db.RunCommand(ctx, bson.D{{Key: "hello", Value: 1}}).Decode(&hello); err != nil {
		return s.tls.explain(fmt.Errorf("hello: %w", err))
	}
	if hello.LocalTime.IsZero() {
		return errors.New("hello: the server's response has no localTime")
	}
	const bulkWriteWire = 25
	s.replicaSet.Store(hello.SetName != "")
	s.router.Store(hello.Msg == "isdbgrid")
	// The driver encodes a bulkWrite with the client's settings, not the database's.
	s.hasBulkWrite.Store(hello.Wire >= bulkWriteWire && !s.borrowed)
	if s.borrowed && !s.router.Load() {
		s.epoch.saw(hello.ElectionID.Hex() + "/" + hello.Topology.ProcessID.Hex())
	}
	if s.clock.correct(hello.LocalTime, before) {
		s.epoch.next()
	}
	return nil
}

// correct adjusts the clock to a measurement and reports whether it jumped. The database's
// time was t at some moment between before and now. The clock is moved only as far as that
// proves it wrong, so a slow answer has little effect.
//
// The first measurement takes the earliest possible time, because its request includes connecting. So the clock is
// not ahead, and steps back only if the database's clock does, or is slower than this machine's.
func (c *clock) correct(t, before time.Time) (jumped bool) {
	for {
		last := c.last.Load()
		now := c.machine()
		least := t
		most := t.Add(now.Sub(before) + time.Millisecond) // the server rounds down
		was := least
		if last != nil {
			was = last.at(now)
		}
		is := was
		if is.Before(least) {
			is = least
		} else if is.After(most) {
			is = most
		}
		if c.last.CompareAndSwap(last, &measured{is, now}) {
			return is.Sub(was).Abs() > clockJump
		}
	}
}

// watchMachine begins a new epoch if the machine's wall clock and its monotonic clock
// differ. The machine may have been suspended, which the monotonic clock does not count.
// In a new epoch the engine measures the database's time again within a second.
func (c *clock) watchMachine(epoch *primaryWatch) {
	m, now := c.last.Load(), c.machine()
	if m == nil {
		return
	}
	passed := now.Sub(m.machine)
	if wall := now.Round(0).Sub(m.machine.Round(0)); (wall-passed).Abs() > clockJump && c.last.CompareAndSwap(m, &measured{m.database.Add(passed), now}) {
		epoch.next()
	}
}
