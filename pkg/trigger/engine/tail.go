package engine

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/triggerd/triggerd/internal/app/outboxwait"
	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/base/cache"
	"github.com/triggerd/triggerd/internal/base/loop"
	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/base/startstop"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/engine/actions"
	"github.com/triggerd/triggerd/internal/engine/batchsize"
	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/engine/pollpace"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/turnwait"
	"github.com/triggerd/triggerd/internal/engine/waiting"
	"github.com/triggerd/triggerd/internal/engine/wakeups"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Limits of the tail.
const (
	tailParallelDefault = 64
	// cohortTenantsMax is the most tenants that are drained as one cohort. Their batches begin tiny, so they have slots of
	// their own, of which they leave some to slow tenants (T6).
	cohortTenantsMax = 192
	cohortSlotsMax   = 256
	// stepInMax is how many tenants of other replicas are drained concurrently. Their own replica may be
	// only slow, and drain most of them meanwhile.
	stepInMax       = 8
	tenantsPerRound = 100
	deferTenant     = 2 * time.Second
	// tenantsMax bounds the tenants in each of the tail's caches.
	tenantsMax = 10_000
	// skipUnknownFor is how long a replica skips a tenant that needs a feature of a
	// newer version.
	skipUnknownFor = time.Minute
	// stepInAfter is how long a tenant waits for its preferred replica before others
	// drain it.
	stepInAfter = 2 * time.Second
	// After a replica has found events that their writer left, it looks for more every
	// pollBusy, until it finds none for busyFor. It waits at least pollRest times as long as a poll
	// takes, up to the usual interval, so that a slow database gets no extra polls.
	pollRest = 10
	pollBusy = 25 * time.Millisecond
	busyFor  = time.Second
	// leaveToWriter is how long polls leave a new event to a writer that has reserved no turn.
	leaveToWriter = 25 * time.Millisecond
)

// Tail turns each tenant's log into rows. It repeats five steps:
//
//  1. read the events after the tenant's cursor, up to the first missing seq;
//  2. match them against the tenant's subscriptions and projections;
//  3. write the rows that are absent, and mark their lanes;
//  4. review the existing rows that the events concern;
//  5. advance the cursor.
//
// The cursor moves last, so a crash anywhere only repeats work: a row's id is derived
// from its event and subscription, and inserting it again changes nothing (T1, no lost
// matches). For the same reason any number of tails may drain one tenant concurrently. A
// seq that stays missing is closed by a void after a while (T3, holes). An event that
// can't be matched becomes a failed row, and the log continues (T5, poison events).
type Tail struct {
	Cards  tracker.CardStore
	Log    trigger.EventLog
	Heads  trigger.Heads
	Config tailConfig
	Outbox trigger.EffectOutbox
	Lanes  trigger.Lanes
	Clock  trigger.Clock
	Epochs trigger.Epochs
	Logger zerolog.Logger

	Batch    int           // events per batch; TailBatchDefault if 0
	Parallel int           // tenants drained concurrently; 64 if 0
	Poll     time.Duration // PollDefault if 0
	HoleWait time.Duration // HoleWaitDefault if 0 (T3, holes)
	// Prefers, if set, reports whether this replica is the tenant's preferred one.
	// The other replicas step in after stepInAfter. It only saves double work.
	Prefers func(tenantID string) bool
	// WakeWorker, if set, is called after lanes were marked.
	WakeWorker func()
	// Worker, if set, preclaims rows: they are inserted as claimed by it, as far as it
	// has room.
	Worker *EffectWorker
	// Runs, if set, gets the comments on the cards of runs.
	Runs *Runs

	shared
	finder  links.Finder
	alone   func() bool // no other replica runs; set if the relay reserves seqs
	waits   *waiting.Waits
	waited  outboxwait.Reader
	service startstop.Service
	wakeups wakeups.Set
	mu      sync.Mutex
	single  cache.Map[string, bool]            // tenants to drain one event at a time (writeFailed)
	skipped map[string]time.Time               // tenants left to other replicas, and until when
	warned  cache.Seen                         // warnings that are logged once
	closed  cache.Map[string, int64]           // the highest hole that was closed, by tenant
	boards  recent[trigger.Key, tracker.Board] // see mayFinish
	meter   tailMeter
	batches batchsize.Limits
	// handover has the events of this replica's relay. busyUntil is the end of frequent polls.
	handover  handover
	busyUntil time.Time
	turnWaits turnwait.Waits
	pace      actions.Pace
	// evals counts the evaluations of subscriptions, and evalErrs those that failed.
	evals, evalErrs atomic.Int64
	storm           storms
	paused          atomic.Int64 // subscriptions that the storm guard paused
}

// Wake makes the tail drain a tenant immediately. Call it when the tenant's log has
// grown.
func (t *Tail) Wake(tenantID string) { t.wakeups.Wake(tenantID) }

// Evaluated counts the evaluations of a subscription against an event.
func (t *Tail) Evaluated() int64 { return t.evals.Load() }

// EvaluationsFailed counts the evaluations that failed. The event of each gets a poison
// row, unless the subscription's rows are held or discarded (T5, poison events).
func (t *Tail) EvaluationsFailed() int64 { return t.evalErrs.Load() }

// Start starts the loop; it returns once it runs.
func (t *Tail) Start(ctx context.Context) error { return t.service.Start(ctx, t.run) }

// Stop ends the loop and waits for the batches under way.
func (t *Tail) Stop() { t.service.Stop() }

func (t *Tail) run(ctx context.Context) {
	t.handover.reset(true)
	defer t.handover.reset(false)
	var drains sync.WaitGroup
	defer drains.Wait()
	slots := make(chan struct{}, cmp.Or(t.Parallel, tailParallelDefault))
	cohortSlots := make(chan struct{}, cohortSlotsMax)
	// drain begins to drain a tenant, unless it is being drained already. It calls done afterwards. cohort may be nil.
	drain := func(tenant string, why drainCause, cohort *batch.Cohort, done func()) {
		if !t.wakeups.Begin(tenant) {
			done()
			return
		}
		slots := slots
		if cohort != nil {
			slots = cohortSlots
		}
		select {
		case slots <- struct{}{}:
		case <-ctx.Done():
			t.wakeups.End(tenant)
			done()
			return
		}
		ctx, leave := cohort.Join(ctx)
		drains.Go(task.Guard(&t.Logger, func() {
			defer func() {
				leave()
				t.wakeups.End(tenant)
				<-slots
				done()
			}()
			loop.Lag(ctx)
			t.serve(ctx, tenant, why)
		}))
	}
	// stepIn drains tenants of other replicas, unless an earlier list is still being worked through. It
	// waits for its few slots in the background, so that they delay no tenant of this replica (T6).
	var steppingIn atomic.Bool
	stepInSlots := make(chan struct{}, min(cap(slots), stepInMax))
	stepIn := func(tenants []string) {
		if len(tenants) == 0 || steppingIn.Swap(true) {
			return
		}
		drains.Go(task.Guard(&t.Logger, func() {
			defer steppingIn.Store(false)
			for _, tenant := range tenants {
				select {
				case stepInSlots <- struct{}{}:
					drain(tenant, causeOverdue, nil, func() { <-stepInSlots })
				case <-ctx.Done():
					return
				}
			}
		}))
	}
	pace := pollpace.New(t.Poll)
	var idle, busy time.Time // when to poll next, without and with events of other replicas
	next := func() time.Time {
		t.mu.Lock()
		defer t.mu.Unlock()
		if busy.Before(t.busyUntil) && busy.Before(idle) {
			return busy
		}
		return idle
	}
	for ctx.Err() == nil {
		urgent, together := t.wakeups.Take(cohortTenantsMax)
		for _, tenant := range urgent {
			pace.Worked()
			drain(tenant, causeWoken, nil, func() {})
		}
		// These changes have waited for the outbox's poll, so they don't make this loop poll more often.
		cohort := new(batch.Cohort)
		_, begun := cohort.Join(ctx) // the first drain waits for the last
		for _, tenant := range together {
			drain(tenant, causeWoken, cohort, func() {})
		}
		begun()
		if began := time.Now(); !began.Before(next()) {
			var due []string
			var preferred int
			err := task.Run(&t.Logger, func() (err error) {
				due, preferred, err = t.due(ctx)
				return err
			})
			if err != nil && ctx.Err() == nil {
				t.Logger.Warn().Err(err).Msg("tail: could not list tenants with work")
			}
			if len(due) > 0 {
				pace.Worked()
			}
			idle = time.Now().Add(pace.Next())
			busy = began.Add(max(pollBusy, pollRest*time.Since(began)))
			for _, tenant := range due[:preferred] {
				drain(tenant, causePolled, nil, func() {})
			}
			stepIn(due[preferred:])
		}
		t.wakeups.Loop.Wait(ctx, time.Until(next()))
		t.gather(ctx)
	}
}

// gather waits while the database is overloaded. The tenants that are woken meanwhile are then drained
// together: they share their commands, and each batch has more events.
func (t *Tail) gather(ctx context.Context) {
	if timed := storeports.Timed(t.Log); timed != nil {
		if delay := timed.SharingDelay(); delay > 0 {
			_ = retry.Sleep(ctx, delay)
		}
	}
}

// drainCause is why a tenant is drained.
type drainCause int

const (
	causeWoken   drainCause = iota
	causePolled             // it prefers this replica
	causeOverdue            // it has waited too long for another replica
)

// pollOften starts or extends a period of frequent polls.
func (t *Tail) pollOften() {
	t.mu.Lock()
	t.busyUntil = time.Now().Add(busyFor)
	t.mu.Unlock()
	t.wakeups.Loop.Nudge()
}

// due returns the tenants with new events that this replica should drain now (T6, fair
// between tenants). The first n prefer this replica. The others have waited too long for
// their preferred one; they come in random order, so that replicas that step in
// concurrently begin with different ones.
func (t *Tail) due(ctx context.Context) (tenants []string, n int, err error) {
	now := t.Clock.Now()
	skipped := t.skippedTenants()
	// The list still has the skipped tenants: ask for that many more.
	dirty, err := t.Heads.HeadsDirty(ctx, now.Add(-leaveToWriter), tenantsPerRound+len(skipped))
	if err != nil {
		return nil, 0, err
	}
	var others []string
	for _, d := range dirty {
		switch {
		case !skipped[d.TenantID].IsZero():
		case t.Prefers == nil || t.Prefers(d.TenantID):
			tenants = append(tenants, d.TenantID)
		case overdue(now, d.DrainAfter):
			others = append(others, d.TenantID)
		}
	}
	rand.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] }) //nolint:gosec // it only spreads work
	return append(tenants, others...), len(tenants), nil
}

// overdue reports whether a tenant has waited too long for its preferred replica.
func overdue(now, dirtySince time.Time) bool { return now.Sub(dirtySince) >= stepInAfter }

// Serve drains one batch of a tenant and logs errors. After an error or a panic it defers
// the tenant for a while, so that other tenants are not delayed (T6, fair between
// tenants).
func (t *Tail) Serve(ctx context.Context, tenant string) { t.serve(ctx, tenant, causeWoken) }

// serve implements Serve. It drains a tenant that prefers another replica only if it is still overdue.
func (t *Tail) serve(ctx context.Context, tenant string, why drainCause) {
	var head *trigger.Head
	var d Drained
	err := task.Run(&t.Logger, func() (err error) {
		if head, err = t.headToDrain(ctx, tenant, why); head != nil {
			d, err = t.drain(ctx, head)
		}
		return err
	})
	var retry time.Duration
	foundByPoll := why != causeWoken && (d.Moved || d.Retry > 0)
	if foundByPoll || (d.Retry > 0 && batch.InCohort(ctx)) {
		t.pollOften()
	}
	switch {
	case err != nil && ctx.Err() != nil:
	case err != nil && t.skipUnknownFeature(tenant, err):
	case err != nil:
		t.warnAborted(tenant, err)
		retry = deferTenant
	case d.More:
		t.Wake(tenant)
	default:
		retry = d.Retry
	}
	if retry > 0 && ctx.Err() == nil {
		t.backOff(ctx, tenant, head, retry)
	}
}

// headToDrain returns the tenant's head, or nil if this replica has nothing to drain now.
func (t *Tail) headToDrain(ctx context.Context, tenant string, why drainCause) (head *trigger.Head, err error) {
	began := time.Now()
	if why == causeWoken {
		head = t.handover.head(tenant, t.Epochs.Epoch())
		if head == nil && t.turnWaits.Has(tenant) {
			return nil, nil // it is woken again when its turn may have begun
		}
	}
	if head == nil {
		head, err = t.Heads.HeadGet(ctx, tenant)
	}
	switch {
	case errors.Is(err, tracker.ErrNotFound): // the tenant has no log
		return nil, nil
	case err != nil:
		return nil, err
	case why == causeOverdue && !overdue(t.Clock.Now(), head.DrainAfter): // its preferred replica has drained it meanwhile
		return nil, nil
	case t.awaitsTurn(head, time.Since(began)):
		return nil, nil
	}
	return head, nil
}

// backOff defers the tenant for all replicas. If its head could not be read, it defers
// the tenant for this replica only.
func (t *Tail) backOff(ctx context.Context, tenant string, head *trigger.Head, d time.Duration) {
	if head == nil {
		t.skip(tenant, d)
		return
	}
	if _, err := t.Heads.HeadUpdate(ctx, head, head, d); err != nil && ctx.Err() == nil {
		t.Logger.Warn().Err(err).Str("tenant", tenant).Msg("tail: a failing tenant could not be deferred")
	}
}

// skipUnknownFeature skips a tenant that needs a feature of a newer version: replicas of
// that version drain it. It returns false for any other error. Each feature is logged
// once.
func (t *Tail) skipUnknownFeature(tenant string, err error) bool {
	unknown := (*trigger.UnknownFeatureError)(nil)
	if !errors.As(err, &unknown) {
		return false
	}
	t.skip(tenant, skipUnknownFor)
	if t.warned.First(tenant + " " + unknown.Error()) {
		t.warnAborted(tenant, err)
	}
	return true
}

// skip leaves a tenant to other replicas for a while.
func (t *Tail) skip(tenant string, d time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.skipped == nil {
		t.skipped = make(map[string]time.Time)
	}
	t.skipped[tenant] = time.Now().Add(d)
}

func (t *Tail) skippedTenants() map[string]time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	maps.DeleteFunc(t.skipped, func(_ string, until time.Time) bool { return time.Now().After(until) })
	return maps.Clone(t.skipped)
}

func (t *Tail) warnAborted(tenant string, err error) {
	t.Logger.Warn().Err(err).Str("tenant", tenant).Msg("tail: batch aborted, cursor untouched")
}

// tailMeter counts what a tail has done.
type tailMeter struct {
	drained, rows, poison, holes atomic.Int64
	endings                      rows.Counter
}

// Drained counts the events that this tail has moved cursors past.
func (t *Tail) Drained() int64 { return t.meter.drained.Load() }

// Rows counts the rows of the drained events.
func (t *Tail) Rows() int64 { return t.meter.rows.Load() }

// Poisoned counts the drained events that were poison (T5, poison events).
func (t *Tail) Poisoned() int64 { return t.meter.poison.Load() }

// HolesClosed counts the holes that this tail has closed (T3, holes).
func (t *Tail) HolesClosed() int64 { return t.meter.holes.Load() }

// Ended counts the rows of the drained events that were done, held or failed from the
// start.
func (t *Tail) Ended() map[Ending]int64 { return t.meter.endings.Counts() }

// countBatch counts a batch and logs its poison events. Call it after this tail has moved
// the cursor past the batch, so that each batch counts once.
func (t *Tail) countBatch(b *matchedBatch) {
	for i := range b.poison {
		row := &b.poison[i]
		t.Logger.Error().Str("tenant", row.TenantID).Int64("seq", row.EventSeq).Str("effect", row.ID).
			Str("error", row.Errors[0].Message).Msg("tail: poison event, stored as a failed effect")
	}
	t.meter.drained.Add(int64(b.n))
	t.meter.rows.Add(int64(len(b.rows)))
	t.meter.poison.Add(int64(len(b.poison)))
	for i := range b.rows {
		switch row := &b.rows[i]; row.State {
		case trigger.StateDone, trigger.StateFailed, trigger.StateHeld:
			t.meter.endings.AddRow(row)
		}
	}
}
