package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/engine/admission"
	"github.com/triggerd/triggerd/internal/engine/gate"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// watchEpoch measures the database's clock after each change of the primary, before
// anything is claimed. The leases were set by the clock of the old primary, so nothing is
// reclaimed for the duration of one lease (W11, clocks).
func (w *EffectWorker) watchEpoch(run *workerRun) error {
	for now := w.Epochs.Epoch(); now != w.epoch; now = w.Epochs.Epoch() {
		if err := w.Epochs.ClockSync(run.loop); err != nil {
			return fmt.Errorf("measure the database's clock: %w", err)
		}
		if w.epoch >= 0 {
			w.reclaimFrom = time.Now().Add(cmp.Or(w.Lease, LeaseDefault))
		}
		w.epoch = now
	}
	run.epoch.Store(w.epoch)
	return nil
}

// round begins a visit of each due lane that has room (W9, fair shares), and reports whether any lane may be due.
func (w *EffectWorker) round(run *workerRun) (anyDue bool, err error) {
	ctx := run.loop
	round := run.visits.BeginRound()
	if round == nil {
		return true, nil
	}
	if err := w.watchEpoch(run); err != nil {
		return false, err
	}
	lanes, err := w.Lanes.LanesDue(ctx, w.Clock.Now(), round.Limit)
	if err != nil {
		return false, err
	}
	w.stats.rounds.Add(1)
	visits, err := run.gate.BeginVisits(ctx, round, lanes)
	for _, begun := range visits {
		v := &visit{Visit: begun, epoch: w.epoch, reclaimFrom: w.reclaimFrom}
		w.background(func() { w.makeVisit(run, v) })
	}
	return len(lanes) > 0, err
}

// visit is the visit of a lane, with what its round knew. Later rounds run meanwhile.
type visit struct {
	gate.Visit
	epoch       int64 // of the primary from which the lane was read
	reclaimFrom time.Time
}

// makeVisit serves a lane, and ends its visit. After a panic it postpones the lane, which each round would
// otherwise visit again (T6, fair between tenants).
func (w *EffectWorker) makeVisit(run *workerRun, v *visit) {
	outcome := admission.Blocked
	defer func() { v.End(outcome) }()
	err := w.safely(func() error {
		result, err := w.serveLane(run, v)
		if err == nil {
			outcome = result
		}
		return err
	})
	if err != nil && !errors.Is(err, errNoSlot) { // the next free slot wakes the loop
		w.warnOfRound(run, fmt.Errorf("lane %s/%s: %w", v.Key.TenantID, v.Key.Name, err))
	}
	if errors.Is(err, task.ErrPanic) {
		outcome, _ = w.reschedule(run.loop, v, w.Clock.Now().Add(task.Pause)) // after an error, the lane stays due
	}
}

// serveLane claims and executes the lane's share of rows, and perhaps a row whose lease has expired. Then it
// reschedules the lane, also a stopped one, so that the next round finds other lanes instead.
func (w *EffectWorker) serveLane(run *workerRun, v *visit) (admission.Outcome, error) {
	ctx := run.loop
	if ctx.Err() != nil {
		return admission.Blocked, ctx.Err()
	}
	if until, stopped := run.gate.Stopped(v.Visit); stopped {
		return w.reschedule(ctx, v, until)
	}
	bot := w.bots.of(ctx, w.Evaluator, v.Key)
	if w.leavesToOthers(bot) {
		return w.leaveLane(ctx, v)
	}
	if v.Probe { // (W35, good launches keep flowing)
		probe, err := w.claim(run, v, bot, gate.ByVisit)
		if err != nil {
			return admission.Blocked, err
		}
		return w.reschedule(ctx, v, run.gate.AfterProbe(v.Visit, probe.RetryAt))
	}
	if bot != nil && bot.Kind != trigger.BotPull && bot.MaxRunning() > 0 {
		if !w.prefers(v.Key) && v.Leave() { // replicas would compete for the same rows and slots
			return admission.Left, nil
		}
		// The end of each run marks this lane, usually while no row is due.
		switch due, err := w.nextDue(ctx, v); {
		case err != nil:
			return admission.Blocked, err
		case due.IsZero() || due.After(w.Clock.Now()):
			w.pool.RecordBacklog(v.Key, false)
			return w.reschedule(ctx, v, due)
		}
	}
	reclaimed, err := w.reclaim(run, v)
	if err != nil {
		return admission.Blocked, err
	}
	claimed, err := w.claim(run, v, bot, gate.ByVisit)
	if err != nil {
		return admission.Blocked, err
	}
	if claimed.More || reclaimed {
		// Put the lane behind the lanes that are due already, so that single free slots are
		// shared too (W9, fair shares).
		_, err := w.reschedule(ctx, v, w.Clock.Now())
		return admission.More, err
	}
	due, err := w.nextDue(ctx, v)
	if err != nil {
		return admission.Blocked, err
	}
	now := w.Clock.Now()
	if onlyBulkLeft := !due.IsZero() && !due.After(now) && claimed.RetryAt.IsZero(); onlyBulkLeft && gate.PacesMessages(bot) {
		if claimed, err = w.claim(run, v, bot, gate.ByBulkMessage); err != nil {
			return admission.Blocked, err
		}
	}
	return w.reschedule(ctx, v, v.next(due, claimed.RetryAt, now))
}

// leavesToOthers reports whether only another replica can launch a bot (R2, unknown kinds). bot may be nil.
func (w *EffectWorker) leavesToOthers(bot *trigger.Bot) bool {
	return w.cannotLaunch != nil && bot != nil && w.cannotLaunch(&bot.BotSpec)
}

// leftLaneFor is how long another replica gets to visit a lane that is left to it.
const leftLaneFor = 5 * time.Second

// leaveLane claims nothing. If no replica serves the lane, it is postponed, so that rounds find the lanes behind it.
func (w *EffectWorker) leaveLane(ctx context.Context, v *visit) (admission.Outcome, error) {
	now := w.Clock.Now()
	if now.Sub(v.Lane.DueAt) < leftLaneFor {
		return admission.Left, nil
	}
	return w.reschedule(ctx, v, now.Add(time.Second))
}

// next returns when to visit the lane again. due is the time of its next row, and retryAt that of the gate.
func (v *visit) next(due, retryAt, now time.Time) time.Time {
	switch untilReclaim := time.Until(v.reclaimFrom); {
	case due.IsZero():
	case due.Before(retryAt):
		return retryAt
	case due.Before(now) && untilReclaim > 0:
		// The next row has an expired lease and can't be reclaimed yet (W11, clocks). Look
		// again soon, because new rows may come first.
		return now.Add(min(untilReclaim, admission.SearchEvery))
	case due.Before(now):
		// Rows with expired leases wait for a takeover in flight, whose end wakes the loop.
		// Meanwhile other lanes go first (W9, fair shares).
		return now
	}
	return due
}

// prefers reports whether this replica serves a lane first. If polls are rare, every replica does.
func (w *EffectWorker) prefers(lane rows.Lane) bool {
	prefers := w.Evaluator.borrowed().prefers
	if prefers == nil || w.Poll > PollDefault {
		return true
	}
	return prefers(lane.TenantID + "/" + lane.Name)
}

// nextDue returns when the next row of the lane is due, or zero if it has none.
func (w *EffectWorker) nextDue(ctx context.Context, v *visit) (time.Time, error) {
	due, ok, err := w.Outbox.EffectNextDue(ctx, v.Key.TenantID, v.Key.Name)
	if !ok {
		return time.Time{}, err
	}
	return due, err
}

// reschedule sets when a lane is due, or removes it if due is zero. The lane was read before its rows and slots.
// If it was marked since, rescheduling has no effect.
func (w *EffectWorker) reschedule(ctx context.Context, v *visit, due time.Time) (admission.Outcome, error) {
	if w.Epochs.Epoch() != v.epoch { // the lane and its rows may have been read from two different primaries
		return admission.Blocked, nil
	}
	notDue := due.IsZero() || due.Truncate(time.Millisecond).After(w.Clock.Now()) // the stores round down
	applied, err := w.Lanes.LaneReschedule(ctx, v.Lane, due)
	if applied && notDue {
		return admission.Served, err
	}
	return admission.Blocked, err
}
