package engine

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/base/startstop"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/engine/actions"
	"github.com/triggerd/triggerd/internal/engine/admission"
	"github.com/triggerd/triggerd/internal/engine/gate"
	"github.com/triggerd/triggerd/internal/engine/pollpace"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// EffectWorker executes rows. Each round it reads the due lanes, and visits them concurrently. A visit:
//
//  1. claims the rows that the gate admits, with a lease and a new claim id;
//  2. has the Evaluator check and execute each row;
//  3. settles the row: stores the result, or schedules a retry.
//
// Every write after the claim carries the claim id, and the store rejects it once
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
	storeTimeout    time.Duration // of one settle
	Meters          WorkerMeters
	// Settled, if set, is called with each applied settle.
	Settled func(row trigger.Effect, s trigger.Settle)
	// Runs, if set, gets the ends of runs that bots report in their responses.
	Runs *Runs
	// Parked, if set, is called after a row was parked: failed, or to be reconciled.
	Parked func()

	service  startstop.Service
	wake     loop.Nudge
	inflight sync.WaitGroup
	cleanups atomic.Int64              // in flight
	running  atomic.Pointer[workerRun] // nil before the first start
	pool     *admission.Pool
	settler  *rows.Settler
	settles  chan struct{} // holds one element for each settle in flight
	bots     botWatch
	pulls    rows.Signals // sent when there may be launches to fetch
	stats    workerStats

	restPoller storeports.RestPoller // nil unless the store is one
	// cannotLaunch is Params.CannotLaunch.
	cannotLaunch func(*trigger.BotSpec) bool

	rerouteAt cache.Map[rows.Lane, time.Time] // when a lane's rows are next checked for their repositories

	epoch       int64     // the primary's epoch whose clock was measured
	reclaimFrom time.Time // nothing is reclaimed before (W11, clocks)
	takeover    *admission.Takeover
}

// workerRun is one run of a worker, from Start to Stop. The tail of the same process uses
// it to preclaim rows.
type workerRun struct {
	loop     context.Context // ends when Stop is called
	attempts context.Context // ends after the grace period
	pool     *admission.Pool // for callers that don't enter the run: a restart replaces the worker's pool
	visits   *admission.Visits
	gate     *gate.Gate
	epoch    atomic.Int64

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

// WorkerStats counts what a worker did since it was created.
type WorkerStats struct {
	// Claimed rows, and Reclaimed ones, whose lease had run out.
	Claimed, Reclaimed int64
	// Settled counts applied settles, and Late the ones among them whose lease had
	// run out. Refused counts settles whose claim was no longer held (W2, fencing).
	Settled, Late, Refused int64
}

type workerStats struct {
	claimed, reclaimed, settled, late, refused atomic.Int64
	rounds, preclaimed                         atomic.Int64
	endings                                    rows.Counter
	// stirring counts the settles that end the back-off of the polls.
	stirring atomic.Int64
}

// Stats returns the counts. It may be called at any time.
func (w *EffectWorker) Stats() WorkerStats {
	s := &w.stats
	return WorkerStats{s.claimed.Load(), s.reclaimed.Load(), s.settled.Load(), s.late.Load(), s.refused.Load()}
}

// Wake makes the worker look for due lanes immediately.
func (w *EffectWorker) Wake() {
	if run := w.running.Load(); run != nil {
		run.visits.Marked()
	}
	w.wake.Nudge()
}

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
	w.pool.Store = storeports.Timed(w.Outbox)
	w.settler = rows.NewSettler(w.Outbox, w.Lanes, cmp.Or(w.storeTimeout, trigger.StoreTimeoutDefault), w.Logger)
	w.settles = make(chan struct{}, max(2*batch.MaxCalls, size))
	w.epoch = -1
	w.reclaimFrom = time.Time{}
	w.takeover = admission.NewTakeover()
	attempts, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	run := &workerRun{loop: ctx, attempts: attempts, pool: w.pool, visits: admission.NewVisits(w.pool, w.wake.Nudge), gate: w.newGate(attempts)}
	w.running.Store(run)
	pace := pollpace.New(w.Poll)
	var settled int64
	for ctx.Err() == nil {
		if n := w.stats.stirring.Load(); n != settled {
			settled = n
			pace.Worked()
		}
		err := w.safely(func() error { return w.poll(run, pace) })
		w.warnOfRound(run, err)
		if errors.Is(err, task.ErrPanic) {
			_ = retry.Sleep(ctx, task.Pause) // otherwise each wake-up would repeat the panic
		}
		w.wake.Wait(ctx, pace.Next())
	}
	timer := time.AfterFunc(cmp.Or(w.Grace, GraceDefault), cancel)
	defer timer.Stop()
	run.close()
	w.inflight.Wait()
}

// poll makes a round, unless the worker stays at rest.
func (w *EffectWorker) poll(run *workerRun, pace *pollpace.Pace) error {
	if pace.Resting() && w.staysAtRest(run) {
		return nil
	}
	anyDue, err := w.round(run)
	if anyDue {
		pace.Worked()
	}
	return err
}

// staysAtRest is the round of a worker at rest. It returns false if a whole round is needed, which also reports errors.
func (w *EffectWorker) staysAtRest(run *workerRun) bool {
	if w.restPoller == nil || w.Epochs.Epoch() != w.epoch {
		return false
	}
	began := time.Now()
	pauses, due, err := w.restPoller.PausesAndAnyLaneDue(run.loop, w.Clock.Now())
	if err != nil || due {
		return false
	}
	run.gate.SetPauses(pauses, began)
	w.stats.rounds.Add(1)
	return true
}

// background calls f in a goroutine that Stop waits for. A panic ends only f.
func (w *EffectWorker) background(f func()) { w.inflight.Go(task.Guard(&w.Logger, f)) }

// safely turns a panic of f into an error, for a caller that has something to release or to retry.
func (w *EffectWorker) safely(f func() error) error { return task.Run(&w.Logger, f) }

func (w *EffectWorker) warnOfRound(run *workerRun, err error) {
	if err != nil && run.loop.Err() == nil {
		w.Logger.Warn().Err(err).Msg("worker: a round failed; will retry")
	}
}

func (w *EffectWorker) retries() (base, limit time.Duration) {
	return cmp.Or(w.RetryBase, RetryBaseDefault), cmp.Or(w.RetryCap, RetryCapDefault)
}

// release releases slots and room in the queue, and makes the loop look for rows that can use the slots.
func (w *EffectWorker) release(r admission.Reservation) {
	w.pool.Release(r)
	if r.Slots > 0 {
		w.running.Load().visits.SlotFreed()
	}
}

func (w *EffectWorker) notifyParked() {
	if w.Parked != nil {
		w.Parked()
	}
}

// Observer records the distribution of a measurement, like a Prometheus histogram. It is
// safe for concurrent use.
type Observer interface{ Observe(value float64) }

// WorkerMeters record a worker's measurements. A nil Observer records nothing.
type WorkerMeters struct {
	// ScheduleToStart records the seconds from the creation of a row to its first
	// attempt. A row that is handed back before an attempt is recorded again. Rows that an
	// operator acted on are left out.
	ScheduleToStart Observer
	// EmitToDone records the seconds from the change of the card until the bot accepted the
	// launch, or the row promoted or projected. Rows that an operator acted on are left out.
	EmitToDone Observer
	// ClaimRows records how many rows a claim got, and ClaimSeconds how long it took.
	ClaimRows    Observer
	ClaimSeconds Observer
}

// observe records a value. An observer's panic must not end the claim or the attempt that it measures.
func (w *EffectWorker) observe(o Observer, v float64) {
	if o != nil {
		task.Guard(&w.Logger, func() { o.Observe(v) })()
	}
}

// WorkerGauges is a worker's current load.
type WorkerGauges struct {
	Busy, Free int // slots
	Queued     int // claimed rows that wait for a slot
	Waiting    int // places of launches that wait for their bot without a slot
	// Open circuit breakers stop their lanes; HalfOpen ones allow one row.
	Open, HalfOpen int
}

// Gauges returns the worker's current load. It may be called at any time.
func (w *EffectWorker) Gauges() WorkerGauges {
	run := w.running.Load()
	if run == nil {
		return WorkerGauges{}
	}
	return WorkerGauges(run.pool.Gauges())
}

// Rounds counts how often the worker has read the due lanes.
func (w *EffectWorker) Rounds() int64 { return w.stats.rounds.Load() }

// Preclaimed counts the rows that were inserted as claimed by this worker. WorkerStats
// counts them as claimed, too.
func (w *EffectWorker) Preclaimed() int64 { return w.stats.preclaimed.Load() }

// Ended counts how this worker's attempts ended. It includes rows that the worker parked
// without an attempt.
func (w *EffectWorker) Ended() map[Ending]int64 { return w.stats.endings.Counts() }

// measureClaim records the size and the duration of a claim.
func (w *EffectWorker) measureClaim(rows int, began time.Time) {
	w.observe(w.Meters.ClaimRows, float64(rows))
	w.observe(w.Meters.ClaimSeconds, time.Since(began).Seconds())
}

// measureStart records the start of an attempt.
func (w *EffectWorker) measureStart(row *trigger.Effect) {
	followsLaunch := row.Job() == trigger.JobThen || row.Job() == trigger.JobProgress
	if row.Attempts == 1 && untouched(row) && !followsLaunch && w.Meters.ScheduleToStart != nil {
		w.observe(w.Meters.ScheduleToStart, max(0, w.Clock.Now().Sub(row.CreatedAt).Seconds()))
	}
}

// measureEnd counts an applied settle and records how long its row took. heard is set if Runs has
// counted the end of the row's run.
func (w *EffectWorker) measureEnd(row *trigger.Effect, s *trigger.Settle, heard bool) {
	if !heard {
		w.stats.endings.AddSettle(row.Kind, s)
	}
	acted := s.Heard != nil || s.Outcome.Launched() || s.Outcome == trigger.OutcomeProjected
	if acted && untouched(row) && !row.Event.At.IsZero() {
		w.observe(w.Meters.EmitToDone, max(0, s.At.Sub(row.Event.At).Seconds()))
	}
}

// untouched reports whether no operator has acted on the row, and it was never waiting or paced. Otherwise
// its age includes the time that it waited, and says nothing about performance.
func untouched(e *trigger.Effect) bool {
	return e.Generation == 0 && len(e.History) == 0 && e.DueAt.IsZero() && !e.Bulk && !actions.IsOfLimitedMembers(e)
}

// waker wakes the rows that wait for one that the worker has changed.
func (w *EffectWorker) waker() rows.Waker {
	return rows.Waker{
		Outbox: w.Outbox, Lanes: w.Lanes, Config: w.Evaluator.Config, Clock: w.Clock, Logger: &w.Logger,
		WakeWorker: w.Wake, Retry: workerPort{w}.Retry, Continue: w.continueLine,
	}
}

// workerPort implements runs.Worker without adding methods to the worker's public API.
type workerPort struct{ w *EffectWorker }

func (p workerPort) Running() context.Context {
	if run := p.w.running.Load(); run != nil {
		return run.loop
	}
	return nil
}

func (p workerPort) RecordRun(lane rows.Lane, report trigger.Report) bool {
	run := p.w.running.Load()
	if run == nil || !run.enter() {
		return false
	}
	defer run.leave()
	return run.gate.RecordRun(lane, report)
}

func (p workerPort) ContinueLine(ctx context.Context, left *trigger.Effect) bool {
	return p.w.continueLine(ctx, left)
}

func (p workerPort) Retry(try func(context.Context) error) {
	if run := p.w.running.Load(); run != nil && run.enter() {
		defer run.leave()
		p.w.cleanUp(run, func(ctx context.Context) bool { return try(ctx) == nil })
	}
}
