package engine

import (
	"cmp"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/base/startstop"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/admission"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
)

// retryAfterMax bounds the wait that a bot may ask for.
const retryAfterMax = 24 * time.Hour

// EffectWorker executes rows. Each round it reads the due lanes, and for each one:
//
//  1. claims some of its rows, with a lease and a new claim id;
//  2. evaluates each row: is the card still as the subscription asks, and what is
//     to be launched, promoted or projected;
//  3. settles the row: done, failed, to be reconciled, or pending for another try.
//
// Every write after the claim carries the claim id, and the store refuses it once
// another worker has taken the row over (W2, fencing). A row whose lease ran out is
// reclaimed. If its bot may have been launched and can't be called twice, it goes to
// reconcile instead (W8, unsafe bots). Any number of workers may run.
type EffectWorker struct {
	Outbox    trigger.EffectOutbox
	Lanes     trigger.Lanes
	Pauses    trigger.Table[trigger.Pause]
	Evaluator *Evaluator
	Clock     trigger.Clock
	Epochs    trigger.Epochs
	Logger    zerolog.Logger

	// Name is written on the rows that this worker claims.
	Name            string
	Slots           int           // rows executing concurrently; SlotsDefault if 0
	Lease           time.Duration // LeaseDefault if 0
	AttemptDeadline time.Duration // of one attempt, shorter than Lease
	RetryBase       time.Duration
	RetryCap        time.Duration
	Poll            time.Duration
	Grace           time.Duration // how long Stop waits for what is in flight
	StoreTimeout    time.Duration // of one settle
	Meters          WorkerMeters
	// Settled, if set, is called with each applied settle.
	Settled func(row trigger.Effect, s trigger.Settle)
	// Runs, if set, gets the ends of runs that bots tell in their answers.
	Runs *Runs
	// Parked, if set, is called after a row was parked: failed, or to be reconciled.
	Parked func()

	service  startstop.Service
	wake     loop.Nudge
	noneDue  atomic.Bool // the latest round found no due lane, so a free slot needs no round
	inflight sync.WaitGroup
	cleanups atomic.Int64              // in flight
	running  atomic.Pointer[workerRun] // nil before the first start
	pool     *admission.Pool
	settler  *rows.Settler
	settles  chan struct{} // holds one element for each settle in flight
	bots     botWatch
	pulls    rows.Signals // sent when there may be launches to fetch
	stats    workerStats
	meter    workerMeter

	rounds   int               // rounds so far
	servedIn map[rows.Lane]int // the latest round that served a lane, of busy lanes

	epoch       int64                   // the primary's epoch whose clock was measured
	reclaimFrom time.Time               // nothing is reclaimed before (W11, clocks)
	searchAfter map[rows.Lane]time.Time // when to look for expired leases in a lane again
	takeover    *takeover
}

// workerRun is one run of a worker, from Start to Stop. The tail of the same process uses
// it to preclaim rows.
type workerRun struct {
	loop     context.Context // ends when Stop is called
	attempts context.Context // ends after the grace period
	epoch    atomic.Int64
	pauses   atomic.Pointer[rows.Pauses]

	mu        sync.Mutex
	closed    bool
	preclaims sync.WaitGroup
}

// enter begins a preclaim, which ends with leave. It returns false if the worker is
// stopping.
func (r *workerRun) enter() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return false
	}
	r.preclaims.Add(1)
	return true
}

func (r *workerRun) leave() { r.preclaims.Done() }

// close refuses new preclaims and waits for those in flight.
func (r *workerRun) close() {
	r.mu.Lock()
	r.closed = true
	r.mu.Unlock()
	r.preclaims.Wait()
}

// WorkerStats counts what a worker did since it was made.
type WorkerStats struct {
	// Claimed rows, and Reclaimed ones, whose lease had run out.
	Claimed, Reclaimed int64
	// Settled counts applied settles, and Late the ones among them whose lease had
	// run out. Refused counts settles whose claim was no longer held (W2, fencing).
	Settled, Late, Refused int64
}

type workerStats struct{ claimed, reclaimed, settled, late, refused atomic.Int64 }

// Stats returns the counts. It may be called at any time.
func (w *EffectWorker) Stats() WorkerStats {
	s := &w.stats
	return WorkerStats{s.claimed.Load(), s.reclaimed.Load(), s.settled.Load(), s.late.Load(), s.refused.Load()}
}

// Wake makes the worker look for due lanes immediately.
func (w *EffectWorker) Wake() { w.wake.Nudge() }

// Start starts the loop; it returns once it runs.
func (w *EffectWorker) Start(ctx context.Context) error { return w.service.Start(ctx, w.run) }

// Stop claims nothing more and waits for the attempts in flight. After the grace period it
// cancels them. Rows that were claimed but not begun are handed back. Stop returns when all
// rows are settled (W10, clean stop).
func (w *EffectWorker) Stop() { w.service.Stop() }

func (w *EffectWorker) run(ctx context.Context) {
	size := cmp.Or(w.Slots, SlotsDefault)
	base, limit := w.retries()
	w.pool = admission.NewPool(size, base/3, limit/10)
	w.settler = rows.NewSettler(w.Outbox, w.Lanes, cmp.Or(w.StoreTimeout, trigger.StoreTimeoutDefault), w.Logger)
	w.settles = make(chan struct{}, max(2*batch.MaxCalls, size))
	w.servedIn, w.searchAfter = make(map[rows.Lane]int), make(map[rows.Lane]time.Time)
	w.epoch = -1
	w.reclaimFrom = time.Time{}
	w.takeover = &takeover{}
	attempts, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	run := &workerRun{loop: ctx, attempts: attempts}
	w.running.Store(run)
	for ctx.Err() == nil {
		more, err := w.round(run)
		if err != nil && ctx.Err() == nil {
			w.Logger.Warn().Err(err).Msg("worker: a round failed; will retry")
		}
		if !more {
			w.wake.Wait(ctx, loop.Jitter(cmp.Or(w.Poll, PollDefault)))
		}
	}
	timer := time.AfterFunc(cmp.Or(w.Grace, GraceDefault), cancel)
	defer timer.Stop()
	run.close()
	w.inflight.Wait()
}

func (w *EffectWorker) retries() (base, limit time.Duration) {
	return cmp.Or(w.RetryBase, RetryBaseDefault), cmp.Or(w.RetryCap, RetryCapDefault)
}

// release releases slots and room in the queue, and makes the loop look for rows that can use the slots.
func (w *EffectWorker) release(r admission.Reservation) {
	w.pool.Release(r)
	if r.Slots > 0 && !w.noneDue.Load() {
		w.wake.Nudge()
	}
}

func (w *EffectWorker) notifyParked() {
	if w.Parked != nil {
		w.Parked()
	}
}
