package enginetest

import (
	"bytes"
	"context"
	"sync"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/internal/testing/wait"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// TakenOver is how far a process that takes over is behind the one it takes
// over from: its leases have run out.
const TakenOver = 3 * time.Minute

// process is one replica's worker over a store that several share. What it
// sees can end at any of its writes; the store's state stays.
type process struct {
	*Bundle
	worker *engine.EffectWorker
	log    *bytes.Buffer
	// died is closed when the process's view ends.
	died chan struct{}
	// ended gets each row that rests: settled to another state than pending,
	// or parked by the reclaim.
	ended chan trigger.State
}

// spawn makes a process over the bundle's store that launches into its
// launches, and whose clock is later by so much.
func (b *Bundle) spawn(t *testing.T, later time.Duration) *process {
	t.Helper()
	p := &process{Bundle: newBundle(t, b.Real), log: new(bytes.Buffer), died: make(chan struct{}), ended: make(chan trigger.State, 10_000)}
	p.Launches = b.Launches
	p.Pass(later)
	p.worker = p.Worker(func(_ *Bundle, w *engine.EffectWorker) {
		w.Outbox = parked{p.Faults, p.ended}
		w.Logger = zerolog.New(zerolog.SyncWriter(p.log))
		w.Grace = time.Millisecond
		w.Settled = func(_ trigger.Effect, s trigger.Settle) {
			if s.To != trigger.StatePending {
				p.ended <- s.To
			}
		}
		w.Evaluator = p.evaluator()
		w.Evaluator.Launcher = cutLauncher{p}
	})
	return p
}

// parked tells of rows that a reclaim parks.
type parked struct {
	*Faults
	ended chan<- trigger.State
}

func (f parked) EffectReclaim(ctx context.Context, p trigger.ClaimParams) (*trigger.Effect, error) {
	row, err := f.Faults.EffectReclaim(ctx, p)
	if row != nil && row.State != trigger.StateClaimed {
		f.ended <- row.State
	}
	return row, err
}

// cutLauncher is a way to the bots that ends with its process.
type cutLauncher struct{ p *process }

func (l cutLauncher) Launch(ctx context.Context, r trigger.LaunchRequest) (got trigger.Launched, err error) {
	err = l.p.write("Launch", func() error {
		got, err = l.p.Launches.Launch(ctx, r)
		return err
	})
	return got, err
}

// DieAt ends the process's view at its nth write, counted in halves: before it
// and after it. It returns how many there were.
func (p *process) dieAt(t *testing.T, n int) (seen func() int) {
	t.Helper()
	count := 0
	var once sync.Once
	cut := DieAt(t, n, &count)
	p.SetCut(func(point string) error {
		err := cut(point)
		if err != nil {
			once.Do(func() { close(p.died) })
		}
		return err
	})
	return func() int {
		p.mu.Lock()
		defer p.mu.Unlock()
		return count
	}
}

// run runs the process until n rows rest, or it dies.
func (p *process) run(t *testing.T, n int) {
	t.Helper()
	require.NoError(t, p.worker.Start(t.Context()))
	defer func() {
		p.worker.Stop()
	}()
	for i := range n {
		select {
		case <-p.ended:
		case <-p.died:
			p.kill()
			return
		case <-time.After(wait.Deadline):
			t.Fatalf("%d of %d rows came to rest\n%s", i, n, p.log)
		}
	}
}

// preclaim runs the process's tail and worker, which preclaims the rows, until the row has
// come to rest or the process dies. It calls before as soon as the worker can preclaim.
func (p *process) preclaim(t *testing.T, id string, before func()) {
	t.Helper()
	looks := &looks{Lanes: p.worker.Lanes, twice: make(chan struct{})}
	p.worker.Lanes, p.Tail.Worker = looks, p.worker
	require.NoError(t, p.worker.Start(t.Context()))
	defer p.worker.Stop()
	recv(t, looks.twice)
	before()
	for {
		d, err := p.Tail.Drain(t.Context(), Tenant)
		if err != nil || (!d.More && !d.Moved) {
			break
		}
	}
	for {
		select {
		case <-p.ended:
			if row, err := p.Real.EffectGet(t.Context(), Tenant, id); err != nil || row.State.Live() {
				continue // another one
			}
		case <-p.died:
			p.kill()
		case <-time.After(wait.Deadline):
			t.Fatalf("%s did not come to rest\n%s", id, p.log)
		}
		return
	}
}

// looks tells when a worker looks for due lanes for the second time: it has
// read by then what is paused.
type looks struct {
	trigger.Lanes
	n     int
	twice chan struct{}
}

func (l *looks) LanesDue(ctx context.Context, now time.Time, limit int) ([]trigger.Lane, error) {
	if l.n++; l.n == 2 {
		close(l.twice)
	}
	return l.Lanes.LanesDue(ctx, now, limit)
}

// sweep finds the lanes from the rows, as each replica does every 5 s.
func (p *process) sweep(t *testing.T) {
	t.Helper()
	s := &engine.LaneSweeper{Lanes: p.Faults, Pauses: p.Pauses(), Clock: p.Faults, Release: engine.NewReleaser(p.Faults, zerolog.Nop()).ReleaseAll}
	require.NoError(t, s.Sweep(t.Context()))
}

// isDatabase reports whether the store is one whose commands take their time.
func (b *Bundle) isDatabase() bool {
	_, ok := b.Real.(interface{ Hosts() string })
	return ok
}

// stride is the distance between the points at which a crash test cuts: every
// point on the embedded store, and a sample on a database, whose commands take
// their time.
func (b *Bundle) stride() int {
	if b.isDatabase() {
		return 7
	}
	return 1
}
