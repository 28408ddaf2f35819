package engine

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/engine/admission"
	"github.com/triggerd/triggerd/internal/engine/gate"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// queueWait is how long the rows of one claim wait for slots. Then their attempts have become slow, and they
// are handed back.
var queueWait = batch.Limit{Commands: 40, Min: 2 * time.Second, Max: 20 * time.Second}

// viewMaxAge is how long the rows of one claim share the configuration and cards that were read for them (W6,
// conditions). Four writes and some reads lie between a card's write and its launch, and each may wait for another.
var viewMaxAge = batch.Limit{Commands: 12, Min: 200 * time.Millisecond, Max: 2 * time.Second}

// errNoSlot says that a lane has no room for a claim.
var errNoSlot = errors.New("no slot is free")

// claim claims the rows that the gate admits, as far as the worker has slots or may queue them, and executes them in
// the background. bot may be nil.
func (w *EffectWorker) claim(run *workerRun, v *visit, bot *trigger.Bot, path gate.Path) (claimed gate.Claimed, err error) {
	if bot != nil && bot.Kind == trigger.BotPull { // it fetches its launches
		w.pulls.Send(v.Key)
		return gate.Claimed{RetryAt: w.Clock.Now().Add(gate.FullWait)}, nil
	}
	admitted, err := run.gate.Admit(run.loop, gate.Request{Path: path, Lane: v.Key, Bot: bot, Rows: v.Share, Visit: v.Visit})
	switch {
	case err != nil:
		return claimed, err
	case admitted.Rows == 0 && admitted.Cause == "":
		return claimed, errNoSlot
	case admitted.Rows == 0:
		return gate.Claimed{RetryAt: admitted.RetryAt}, nil
	}
	claimedAt := time.Now()
	p, known := w.claimParams(v.Lane)
	if !known {
		return claimed, nil
	}
	reserved := run.visits.Reserve(v.Key, admitted.Rows, admitted.MayQueue)
	if reserved.Slots == 0 {
		return claimed, errNoSlot
	}
	p.Limit = reserved.Size()
	err = w.safely(func() (err error) {
		// Finish the claim even if the worker is stopped meanwhile: otherwise its rows
		// could not be handed back (W10, clean stop).
		claimed, err = run.gate.Claim(context.WithoutCancel(run.loop), admitted, p)
		return err
	})
	n := len(claimed.Rows) + len(claimed.Surplus)
	w.stats.claimed.Add(int64(n))
	w.measureClaim(n, claimedAt)
	for _, row := range claimed.Surplus {
		w.background(func() { w.execute(run, attempt{lane: v.Key, row: row, claimedAt: claimedAt, noSlot: true}) })
	}
	w.executeClaim(run, reserved, claimed.Rows, claimedAt, nil)
	if err != nil {
		w.releaseClaim(run, v.Key, p.ClaimID, claimed.Rows)
	}
	return claimed, err
}

// claimParams returns the parameters of a claim of one row that begins now. It returns
// false if the primary has changed and its clock is not measured yet: the lease could be
// expired from the start (W11, clocks).
func (w *EffectWorker) claimParams(lane trigger.Lane) (p trigger.ClaimParams, known bool) {
	measured := w.running.Load().epoch.Load()
	now := w.Clock.Now()
	return trigger.ClaimParams{
		TenantID: lane.TenantID, Lane: lane.Lane, Worker: w.Name, ClaimID: uuid.NewString(),
		Now: now, LeaseEnd: now.Add(cmp.Or(w.Lease, LeaseDefault)), Limit: 1,
	}, w.Epochs.Epoch() == measured
}

// reclaim takes over one row of the lane whose lease has expired, unless enough such rows
// are in flight (W4, lost leases). It reports whether there was one.
func (w *EffectWorker) reclaim(run *workerRun, v *visit) (bool, error) {
	began := time.Now()
	key := v.Key
	if began.Before(v.reclaimFrom) || !w.takeover.Searches(key) {
		return false, nil
	}
	// Read first, so that a lane without such a row waits for no other lane.
	switch found, err := rows.MayHaveExpired(run.loop, w.Outbox, key, w.Clock.Now()); {
	case err != nil:
		return false, err
	case !found:
		w.takeover.FoundNone(key, began)
		return false, nil
	case !w.takeover.Acquire(run.loop):
		return false, nil
	}
	defer w.takeover.Release()
	claimedAt := time.Now()
	p, known := w.claimParams(v.Lane)
	if !known || w.Epochs.Epoch() != v.epoch { // after a failover, v.reclaimFrom is out of date
		return false, nil
	}
	var row *trigger.Effect
	err := w.safely(func() (err error) {
		row, err = w.Outbox.EffectReclaim(context.WithoutCancel(run.loop), p)
		return err
	})
	if err == nil && row == nil {
		w.takeover.FoundNone(key, claimedAt)
	}
	if err != nil {
		w.releaseClaim(run, key, p.ClaimID, nil)
	}
	if err != nil || row == nil {
		return false, err
	}
	w.stats.reclaimed.Add(1)
	if row.State.Parked() {
		w.stats.endings.AddRow(row)
		w.waker().Outranked(run.loop, row)
		w.waker().Next(run.loop, *row)
		w.waker().Progress(run.loop, row)
		w.notifyParked()
	}
	switch row.State {
	case trigger.StateFailed:
		w.Logger.Error().Str("tenant", row.TenantID).Str("effect", row.ID).Str("reason", string(row.Reason)).Msg("effect failed")
		return true, nil
	case trigger.StateReconcile:
		w.Logger.Error().Str("tenant", row.TenantID).Str("effect", row.ID).Str("claimed_by", row.Worker).Time("delivery_started_at", row.DeliveryStartedAt).
			Msg("effect unconfirmed: it is unknown whether its bot was launched")
		return true, nil
	}
	waits, ends := w.takeover.Begin(row)
	v.TakeSlot()
	w.background(func() {
		defer w.Wake()
		defer ends()
		shared := w.prepare([]trigger.Effect{*row}, nil, false, func() {
			waits()
			w.Wake()
		})
		w.execute(run, attempt{lane: key, row: *row, evaluator: shared.evaluator, unprepared: shared.err, claimedAt: claimedAt})
	})
	return true, nil
}

// evaluator returns the evaluator for rows of one claim. It calls onWait when a launch has
// waited for its bot for a second.
func (w *EffectWorker) evaluator(claimed []trigger.Effect, onWait func()) *Evaluator {
	v := w.Evaluator.forClaim(claimed)
	l := &lender{worker: w, pool: w.pool, lane: rows.LaneOf(&claimed[0]), onWait: onWait}
	v.lender = l
	v.Launcher = l
	if v.Outward != nil {
		v.Outward = l
	}
	return v
}

// prepared is what the attempts of one claim share.
type prepared struct {
	evaluator *Evaluator
	staleAt   time.Time // from then on, the evaluator's view is too old
	queueWait time.Duration
	// err is set after a panic. It fails the attempts, so that they release their slots and leases, and count.
	err error
}

// prepare is evaluator with what the tail knows. k may be nil.
func (w *EffectWorker) prepare(claimed []trigger.Effect, k *known, probe bool, onWait func()) (p prepared) {
	p.err = w.safely(func() error {
		p.queueWait = queueWait.On(storeports.Timed(w.Outbox))
		v := w.evaluator(claimed, onWait)
		v.lender.probe = probe
		readAt := time.Now()
		maxAge := viewMaxAge.On(storeports.Timed(w.Outbox))
		if k != nil && time.Since(k.at) <= maxAge {
			readAt = v.adopt(k, claimed, maxAge)
		}
		p.evaluator = v
		p.staleAt = readAt.Add(maxAge)
		return nil
	})
	return p
}

// executeClaim executes the rows of one claim. The first rows use the slots that were taken
// for the claim. The others wait in the queue until slots become free, or are handed back.
// Slots and room in the queue that the rows don't need are released. k may be nil.
func (w *EffectWorker) executeClaim(run *workerRun, reserved admission.Reservation, rows []trigger.Effect, claimedAt time.Time, k *known) {
	lane := reserved.Lane
	first := min(reserved.Slots, len(rows))
	waiting := rows[first:]
	w.pool.Release(admission.Reservation{Lane: lane, Slots: reserved.Slots - first, Queued: reserved.Queued - len(waiting)})
	if len(rows) == 0 {
		return
	}
	var cohort *batch.Cohort
	gathered := k != nil && k.cohort != nil
	if gathered && mayJoinCohort(rows) {
		cohort = k.cohort
	}
	dispatch, dispatched := cohort.Join(run.loop) // the cohort waits until the rows have joined
	w.background(func() {
		defer dispatched()
		shared := w.prepare(rows, k, reserved.Probe, w.Wake)
		// The leases of waiting rows run already. Leave each attempt at least half of its time
		// (W3, deadline before lease).
		half := cmp.Or(w.AttemptDeadline, AttemptDeadlineDefault) / 2
		until := time.Now().Add(min(shared.queueWait, half-time.Since(claimedAt)))
		execute := func(row trigger.Effect, noSlot bool) {
			a := attempt{lane: lane, row: row, evaluator: shared.evaluator, unprepared: shared.err, claimedAt: claimedAt, noSlot: noSlot}
			ctx, leave := cohort.Join(run.attempts)
			a.ctx = ctx
			a.gathered = gathered
			w.background(func() {
				defer leave()
				w.execute(run, a)
			})
		}
		for _, row := range rows[:first] {
			execute(row, false)
		}
		for i, row := range waiting {
			noSlot := !w.pool.Await(dispatch, lane, claimedAt, until)
			if time.Now().After(shared.staleAt) {
				// The configuration may have changed since it was read (W6, conditions).
				shared = w.prepare(waiting[i:], nil, false, w.Wake)
			}
			execute(row, noSlot)
		}
	})
}

// cohortRowsMax is the most rows of a claim that join a cohort. More rows fill their own commands.
const cohortRowsMax = 8

// mayJoinCohort reports whether the rows of a claim take the same steps, and wait for nobody. A launch waits for its bot.
// The actions of one card or one line wait for each other.
func mayJoinCohort(claimed []trigger.Effect) bool {
	if len(claimed) > cohortRowsMax {
		return false
	}
	for i := range claimed {
		row := &claimed[i]
		hasSameCard := func(other trigger.Effect) bool { return other.CardID == row.CardID }
		isInLine := len(claimed) > 1 && row.OrderKey != ""
		if !row.Job().IsAction() || isInLine || slices.ContainsFunc(claimed[:i], hasSameCard) {
			return false
		}
	}
	return true
}
