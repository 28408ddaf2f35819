package cuts

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"
	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/provider/githubsync/webhook"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/testing/testdb"
	"github.com/triggerd/triggerd/pkg/boardmem"
	"github.com/triggerd/triggerd/pkg/boardmongo"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// place is a database on which stories run one after another.
type place struct {
	store *boardmongo.Store // without faults
	lines []*line
}

// line is a store whose commands go through a proxy.
type line struct {
	*boardmongo.Store
	proxy   *proxy
	retries bool // the driver repeats commands
	usedAt  time.Time
}

// lineRest is how long a line is not used again. After an error, the driver looks for its server
// immediately, but only twice a second.
const lineRest = 600 * time.Millisecond

func newPlace(t *testing.T) *place {
	t.Helper()
	p := &place{store: testdb.Store(t)}
	for i := range 4 {
		l := &line{retries: i == 0, usedAt: time.Now()}
		l.proxy = newProxy(t, p.store.Hosts())
		uri := "mongodb://" + l.proxy.listener.Addr().String() + "/?directConnection=true"
		if !l.retries {
			uri += "&retryWrites=false&retryReads=false"
		}
		var err error
		l.Store, err = boardmongo.Connect(t.Context(), boardmongo.Params{URI: uri, Database: p.store.Database().Name()})
		require.NoError(t, err)
		t.Cleanup(func() { _ = l.Close(context.Background()) })
		p.lines = append(p.lines, l)
	}
	return p
}

// line returns the line for a cut that has rested for the longest time.
func (p *place) line(c cut) *line {
	of := slices.DeleteFunc(slices.Clone(p.lines), func(l *line) bool { return l.retries != (c.kind == repeated) })
	l := slices.MinFunc(of, func(a, b *line) int { return a.usedAt.Compare(b.usedAt) })
	if c.kind == unsent || c.kind == unanswered || c.kind == repeated {
		time.Sleep(time.Until(l.usedAt.Add(lineRest)))
	}
	return l
}

// clear removes what a story has left.
func (p *place) clear(t *testing.T) {
	t.Helper()
	names, err := p.store.Database().ListCollectionNames(t.Context(), bson.D{})
	require.NoError(t, err)
	var clearing sync.WaitGroup
	for _, name := range names {
		clearing.Go(func() {
			_, err := p.store.Database().Collection(name).DeleteMany(t.Context(), bson.D{})
			if err != nil {
				t.Errorf("clear %s: %v", name, err)
			}
		})
	}
	clearing.Wait()
}

// laterBy is how much later the second replica begins: leases and waits are over.
const laterBy = 12 * time.Minute

// later is a store as it is later, if nothing happens until then.
type later struct {
	trigger.Store
	by time.Duration
}

func (s later) Now() time.Time { return s.Store.Now().Add(s.by) }

// replica is one process. It has the parts of a real one that turn changes into launches.
type replica struct {
	*engine.Engine
	dead  *ops.DeadLetters
	hooks *webhook.Handler
	store trigger.Store
	log   *bytes.Buffer
}

func newReplica(store trigger.Store, name string, bots trigger.Launcher, timing engine.Timing) *replica {
	r := &replica{store: store, log: new(bytes.Buffer)}
	log := zerolog.New(zerolog.SyncWriter(r.log))
	timing.Grace = time.Millisecond
	timing.HoleWait = time.Millisecond
	r.Engine = engine.New(engine.Params{Store: store, Launcher: bots, Sealer: plain{}, Logger: log, Name: name, Timing: timing})
	r.dead = ops.NewDeadLetters(store, r.Board, log)
	r.dead.Wake = r.Worker.Wake
	shared := inbound.New(inbound.Params{Cards: inbound.Cards{Store: store, Board: r.Board}, Sealer: plain{}, Logger: log})
	r.hooks = webhook.Attach(shared, webhook.Params{Cards: webhook.Cards{Store: store, Board: r.Board}, Runs: r.Runs})
	for _, loop := range []*loop.Loop{r.Announcer.Loop, r.Scheduler.Loop, r.Sweeper.Loop, r.Lanes.Loop} {
		loop.Interval = timing.Poll
	}
	return r
}

type part interface {
	Start(ctx context.Context) error
	Stop()
}

// start starts parts of the replica. They end with stop.
func (r *replica) start(t *testing.T, parts ...part) (stop func()) {
	t.Helper()
	for _, p := range parts {
		require.NoError(t, p.Start(context.WithoutCancel(t.Context())))
	}
	return func() {
		for _, p := range slices.Backward(parts) {
			p.Stop()
		}
	}
}

// plain does not seal secrets.
type plain struct{}

func (plain) Seal(_ string, secret []byte) (trigger.Sealed, error) {
	return trigger.Sealed(secret), nil
}
func (plain) Open(_ string, s trigger.Sealed) ([]byte, error) { return []byte(s), nil }

// bots are all bots of a story. They outlive the replicas.
type bots struct {
	mu       sync.Mutex
	requests map[string]int          // by idempotency key
	launched []trigger.LaunchRequest // the accepted ones, each key once
	answer   func(r trigger.LaunchRequest, nth int) error
}

// link is a replica's way to the bots. It ends with the replica.
type link struct {
	*bots
	dead func() bool
}

var errDead = errors.New("the replica has died")

func (l link) Launch(_ context.Context, r trigger.LaunchRequest) (trigger.Launched, error) {
	if l.dead() {
		return trigger.Launched{}, errDead
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.requests[r.Key]++
	if l.answer != nil {
		if err := l.answer(r, l.requests[r.Key]); err != nil {
			return trigger.Launched{}, err
		}
	}
	l.acceptLocked(r)
	return trigger.Launched{RunID: "run-" + r.Key}, nil
}

// accept notes that a bot works on a launch. A second one with the same key counts as the first.
func (b *bots) accept(r trigger.LaunchRequest) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.acceptLocked(r)
}

func (b *bots) acceptLocked(r trigger.LaunchRequest) {
	if !slices.ContainsFunc(b.launched, func(o trigger.LaunchRequest) bool { return o.Key == r.Key }) {
		b.launched = append(b.launched, r)
	}
}

func (b *bots) accepted() []trigger.LaunchRequest {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Clone(b.launched)
}

// count returns how many requests with the key the bots got.
func (b *bots) count(key string) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.requests[key]
}

func (b *bots) has(key string) bool {
	return slices.ContainsFunc(b.accepted(), func(r trigger.LaunchRequest) bool { return r.Key == key })
}

// inAnHour is a store as `triggerd fsck` would find it in an hour, if a replica ran meanwhile.
type inAnHour struct {
	later
	replicas trigger.Table[trigger.Replica]
}

func (s inAnHour) Replicas() trigger.Table[trigger.Replica] { return s.replicas }

func fsck(t *testing.T, store trigger.Store) []ops.Finding {
	t.Helper()
	s := inAnHour{later{store, time.Hour}, boardmem.New().Replicas()}
	for revision := range int64(5) {
		require.NoError(t, s.replicas.Save(t.Context(), &trigger.Replica{Name: "r", Revision: revision + 1, At: s.Now()}))
	}
	report, err := (&ops.Fsck{Store: s, StuckAfter: time.Second, LookAgain: time.Millisecond}).Check(t.Context())
	require.NoError(t, err)
	return report.Findings
}
