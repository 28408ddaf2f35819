package boardmongo_test

import (
	"context"
	"net"
	"net/url"
	"sync"
	"testing"
	"testing/synctest"
	"time"
	"unsafe"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/event"

	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// stepped returns the clock of a machine whose wall clock was set forward: its
// monotonic clock goes on as before.
func stepped(t *testing.T, by time.Duration) func() time.Time {
	t.Helper()
	step := func() time.Time {
		now := time.Now()
		// The first word of a time has the wall clock's seconds above its 30 bits
		// of nanoseconds.
		*(*uint64)(unsafe.Pointer(&now)) += uint64(by/time.Second) << 30
		return now
	}
	was, is := time.Now(), step()
	require.Less(t, is.Sub(was), time.Minute, "the monotonic clock")
	require.GreaterOrEqual(t, is.Round(0).Sub(was.Round(0)), by, "the wall clock")
	return step
}

// second opens another replica's store on the same database.
func second(t *testing.T, store *boardmongo.Store) *boardmongo.Store {
	t.Helper()
	return bare(t, store.Database().Name(), nil)
}

// If one replica's wall clock jumps, the replica does not take over rows that others have just
// claimed. It measures the database's time first.
func TestW11_AStepOfOneReplicasClockTakesNothingOver(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	a := testdb.Store(t)
	b := second(t, a)
	row := trigger.Effect{ID: "acme/000000000001|s1", TenantID: "acme", Kind: trigger.KindLaunch, Lane: "bot:b", State: trigger.StatePending, EventSeq: 1, NotBefore: a.Now()}
	_, err := a.EffectMaterialize(ctx, "acme", []trigger.Effect{row})
	require.NoError(t, err)
	claim := func(s *boardmongo.Store, id string) trigger.ClaimParams {
		now := s.Now()
		return trigger.ClaimParams{TenantID: "acme", Lane: "bot:b", ClaimID: id, Worker: id, Now: now, LeaseEnd: now.Add(engine.LeaseDefault), Limit: 1}
	}
	rows, err := a.EffectClaim(ctx, claim(a, "a"))
	require.NoError(t, err)
	require.Len(t, rows, 1)

	epoch := b.Epoch()
	b.SetMachineClock(stepped(t, engine.LeaseDefault+time.Minute))
	taken, err := b.EffectReclaim(ctx, claim(b, "b"))
	require.NoError(t, err)
	require.Nil(t, taken, "the lease has just begun")
	require.Equal(t, epoch+1, b.Epoch(), "the machine may have slept instead")
	require.Equal(t, epoch+1, b.Epoch(), "that is one new epoch")
}

// If a replica with a wrong wall clock drains a batch and dies, the others continue with the
// tenant.
func TestT6_AStepOfOneReplicasClockHidesNoTenant(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	a := testdb.Store(t)
	b := second(t, a)
	_, err := a.HeadLift(ctx, "acme")
	require.NoError(t, err)
	_, err = a.SeqAllocate(ctx, "acme", 20, false)
	require.NoError(t, err)
	b.SetMachineClock(stepped(t, time.Hour))
	moved, err := b.HeadUpdate(ctx, &trigger.Head{TenantID: "acme"}, &trigger.Head{TenantID: "acme", Cursor: 10}, 0)
	require.NoError(t, err)
	require.True(t, moved)
	dirty, err := a.HeadsDirty(ctx, a.Now().Add(time.Second), 10)
	require.NoError(t, err)
	require.Len(t, dirty, 1)
}

// A measurement moves the clock only as far as it proves it wrong.
func TestW11_SlowAnswersDoNotMoveTheClock(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := boardmongo.NewClock(time.Now)
		ahead := time.Hour // the database's clock
		measure := func(to, back time.Duration) (jumped bool) {
			before := time.Now()
			time.Sleep(to)
			database := time.Now().Add(ahead)
			time.Sleep(back)
			return c.Correct(database, before)
		}
		off := func() time.Duration { return c.Now().Sub(time.Now().Add(ahead)) }
		require.False(t, measure(time.Millisecond, 0))
		require.Zero(t, off())
		require.False(t, measure(9*time.Second, 0))
		require.False(t, measure(0, 9*time.Second))
		require.Zero(t, off())
		ahead += 10 * time.Millisecond
		require.False(t, measure(time.Millisecond, time.Millisecond), "clocks drift")
		require.LessOrEqual(t, off().Abs(), 2*time.Millisecond)
		ahead -= time.Minute
		require.True(t, measure(time.Millisecond, time.Millisecond), "another primary's clock, or the server's was set")
		require.LessOrEqual(t, off().Abs(), 2*time.Millisecond)
	})
}

// A clock that is ahead has to step back later, and rows then seem older than their causes.
func TestW11_DelaysNeverSetTheClockAheadOrBack(t *testing.T) {
	t.Parallel()
	type delays struct{ request, response, afterReading time.Duration }
	for name, measurements := range map[string][]delays{
		"connecting is slow":     {{request: time.Second}, {}},
		"a response is slow":     {{response: time.Second}, {}},
		"the process is starved": {{}, {request: time.Second, afterReading: time.Second}, {}},
		"the server rounds down": {{}, {request: 400 * time.Microsecond}, {}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			now := time.Unix(1e9, 0) // on both machines
			var stall time.Duration
			c := boardmongo.NewClock(func() time.Time {
				read := now
				now = now.Add(stall)
				return read
			})
			var previous time.Time
			for _, delay := range measurements {
				before := now
				reported := now.Add(delay.request).Truncate(time.Millisecond)
				now = now.Add(delay.request + delay.response)
				stall = delay.afterReading
				c.Correct(reported, before)
				stall = 0
				require.WithinRange(t, c.Now(), previous, now)
				previous = c.Now()
			}
			require.Equal(t, now, c.Now())
		})
	}
}

// topology returns the driver's event about one server. Without a connection the kind is
// Unknown.
func topology(kind string, election bson.ObjectID) *event.TopologyDescriptionChangedEvent {
	return &event.TopologyDescriptionChangedEvent{NewDescription: event.TopologyDescription{
		Servers: []event.ServerDescription{{Addr: "db:27017", Kind: kind, ElectionID: election}},
	}}
}

// The rows of a dead worker are taken over even if the other replicas' connections break more
// often than a lease lasts.
func TestW4_BrokenConnectionsDoNotStopTakeovers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, store, election := t.Context(), boardmem.New(), bson.NewObjectID()
		var watch boardmongo.PrimaryWatch
		watch.Changed(topology("RSPrimary", election))
		now := store.Now()
		_, err := store.EffectMaterialize(ctx, "acme", []trigger.Effect{{
			ID: "acme/000000000001|s1", TenantID: "acme", Kind: trigger.KindLaunch, Lane: "bot:b", EventSeq: 1,
			State: trigger.StateClaimed, ClaimID: "dead", Worker: "dead", Attempts: 1, NotBefore: now.Add(engine.LeaseDefault),
		}})
		require.NoError(t, err)
		require.NoError(t, store.LaneMarkMany(ctx, []trigger.LaneMark{{TenantID: "acme", Lane: "bot:b", Due: now}}))
		taken := make(chan struct{}, 10)
		worker := &engine.EffectWorker{
			Outbox: store, Lanes: store, Pauses: store.Pauses(), Epochs: &watch, Clock: store, Name: "w", Logger: zerolog.Nop(),
			Evaluator: &engine.Evaluator{Board: &engine.Board{Cards: store, Log: store, Clock: store}, Store: store, Config: store},
			Settled:   func(trigger.Effect, trigger.Settle) { taken <- struct{}{} },
		}
		require.NoError(t, worker.Start(ctx))
		defer worker.Stop()
		for range 4 {
			time.Sleep(engine.LeaseDefault * 3 / 4)
			watch.Changed(topology("Unknown", bson.NilObjectID))
			watch.Changed(topology("RSPrimary", election))
		}
		synctest.Wait()
		require.Len(t, taken, 1)
		epoch := watch.Epoch()
		watch.Changed(topology("Unknown", bson.NilObjectID))
		watch.Changed(topology("RSPrimary", bson.NewObjectID()))
		require.Equal(t, epoch+1, watch.Epoch(), "an election is a new epoch")
	})
}

// If the URI has two routers and the connection to one breaks, the epoch stays.
func TestT7_ABrokenConnectionToARouterIsNoNewPrimary(t *testing.T) {
	t.Parallel()
	var watch boardmongo.PrimaryWatch
	both := topology("Mongos", bson.NilObjectID)
	both.NewDescription.Servers = append(both.NewDescription.Servers, event.ServerDescription{Addr: "db2:27017", Kind: "Mongos"})
	watch.Changed(both)
	epoch := watch.Epoch()
	watch.Changed(topology("Mongos", bson.NilObjectID))
	watch.Changed(both)
	require.Equal(t, epoch, watch.Epoch())
}

// cutter is a proxy that can reset the connection that was used last.
type cutter struct {
	mu   sync.Mutex
	last *net.TCPConn
}

func (c *cutter) listen(t *testing.T, target string) string {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	var wg sync.WaitGroup
	t.Cleanup(func() {
		_ = ln.Close()
		wg.Wait()
	})
	wg.Go(func() {
		for {
			from, err := ln.Accept()
			if err != nil {
				return
			}
			to, err := net.Dial("tcp", target)
			if err != nil {
				_ = from.Close()
				continue
			}
			pipe := func(from, to net.Conn, seen func()) {
				defer func() { _, _ = from.Close(), to.Close() }()
				buf := make([]byte, 64<<10)
				for {
					n, err := from.Read(buf)
					if err != nil {
						return
					}
					seen()
					if _, err := to.Write(buf[:n]); err != nil {
						return
					}
				}
			}
			wg.Go(func() { pipe(to, from, func() {}) })
			wg.Go(func() {
				pipe(from, to, func() {
					c.mu.Lock()
					defer c.mu.Unlock()
					c.last = from.(*net.TCPConn)
				})
			})
		}
	})
	return ln.Addr().String()
}

func (c *cutter) cut() {
	c.mu.Lock()
	defer c.mu.Unlock()
	_ = c.last.SetLinger(0)
	_ = c.last.Close()
}

// If a connection breaks but the server stays the same, the epoch stays.
func TestT7_OneBrokenConnectionIsNoNewPrimary(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	u, err := url.Parse(testdb.URI(t))
	require.NoError(t, err)
	var c cutter
	var failed bool
	store, err := boardmongo.Connect(ctx, boardmongo.Params{
		URI: "mongodb://" + c.listen(t, u.Host) + "/?directConnection=true", Database: testdb.Name(t),
		Monitor: &event.CommandMonitor{Failed: func(context.Context, *event.CommandFailedEvent) { failed = true }},
	})
	require.NoError(t, err)
	defer func() { require.NoError(t, store.Close(context.WithoutCancel(ctx))) }()
	require.NoError(t, store.ClockSync(ctx))
	epoch := store.Epoch()
	for range 10 {
		require.NoError(t, store.ClockSync(ctx)) // so that the connection is an operation's
		c.cut()
		_ = store.ClockSync(ctx)
	}
	require.NoError(t, store.ClockSync(ctx))
	require.True(t, failed, "connections broke")
	require.Equal(t, epoch, store.Epoch())
}
