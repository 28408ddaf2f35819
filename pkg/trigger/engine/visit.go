package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/botpace"
	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/admission"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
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
	// A lane that seems paused may have been resumed: read the pauses again. If it is
	// resumed after that, the resume marks it anew, and rescheduling it has no effect.
	pauses, now := run.pauses.Load(), w.Clock.Now()
	isPaused := func(l trigger.Lane) bool { return pauses.Covers(rows.Lane{TenantID: l.TenantID, Name: l.Lane}, now) }
	if pauses == nil || pauses.Due(now) || slices.ContainsFunc(lanes, isPaused) {
		if pauses, err = rows.ReadPauses(ctx, w.Pauses, w.Clock, pauses); err != nil {
			return len(lanes) > 0, err
		}
		run.pauses.Store(pauses)
	}
	access := func(lane rows.Lane) rows.Access { return pauses.Access(lane, now) }
	for _, admitted := range round.Admit(lanes, access) {
		v := &visit{Visit: admitted, epoch: w.epoch, reclaimFrom: w.reclaimFrom}
		v.pauseEnd, v.paused = pauses.Until(v.Key, now)
		w.background(func() { w.makeVisit(run, v) })
	}
	return len(lanes) > 0, nil
}

// visit is the visit of a lane, with what its round knew. Later rounds run meanwhile.
type visit struct {
	*admission.Visit
	epoch       int64 // of the primary from which the lane was read
	reclaimFrom time.Time
	paused      bool
	pauseEnd    time.Time // zero if the pause does not end by itself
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
	if err != nil {
		w.warnOfRound(run, fmt.Errorf("lane %s/%s: %w", v.Key.TenantID, v.Key.Name, err))
	}
	if errors.Is(err, task.ErrPanic) {
		outcome, _ = w.reschedule(run.loop, v, w.Clock.Now().Add(task.Pause)) // after an error, the lane stays due
	}
}

// serveLane does the work of a visit. It reschedules a lane that is paused or stopped, so that the next round finds
// other lanes instead.
func (w *EffectWorker) serveLane(run *workerRun, v *visit) (admission.Outcome, error) {
	ctx := run.loop
	switch {
	case ctx.Err() != nil:
		return admission.Blocked, ctx.Err()
	case v.Probe:
		return w.probeLane(run, v)
	case v.paused: // without an end, take it off the list: the resume marks it again
		run.alarms.set(v.Key, v.pauseEnd.Sub(w.Clock.Now()), w.Wake)
		return w.reschedule(ctx, v, v.pauseEnd)
	case !v.StoppedUntil.IsZero():
		return w.reschedule(ctx, v, w.Clock.Now().Add(time.Until(v.StoppedUntil)))
	}
	bot := w.bots.of(ctx, w.Evaluator, v.Key)
	w.withdrawSoon(run, v.Key, bot)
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
	outcome, err := w.claimLane(run, v, bot)
	if errors.Is(err, errNoSlot) {
		return admission.Blocked, nil // the next free slot wakes the loop
	}
	return outcome, err
}

// probeLane claims the newest untried launch of a lane whose breaker is open, if a probe is due (W35, good launches
// keep flowing).
func (w *EffectWorker) probeLane(run *workerRun, v *visit) (admission.Outcome, error) {
	_, nextProbe, err := w.claimShare(run, v, w.bots.of(run.loop, w.Evaluator, v.Key))
	if err != nil {
		return admission.Blocked, err
	}
	due := v.pauseEnd
	if !v.paused {
		due = w.Clock.Now().Add(max(0, time.Until(v.StoppedUntil)))
	}
	if nextProbe.IsZero() { // an untried row may become due without a new mark
		nextProbe = w.Clock.Now().Add(botpace.ProbeEvery)
	}
	if nextProbe.Before(due) {
		due = nextProbe
	}
	return w.reschedule(run.loop, v, due)
}

// prefers reports whether this replica serves a lane first. If polls are rare, every replica does.
func (w *EffectWorker) prefers(lane rows.Lane) bool {
	tail := w.Evaluator.Tail
	if tail == nil || tail.Prefers == nil || w.Poll > PollDefault {
		return true
	}
	return tail.Prefers(lane.TenantID + "/" + lane.Name)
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

// claimLane claims and executes the lane's share of rows, and perhaps a row whose lease has expired.
// Then it reschedules the lane to the time of its next row. bot may be nil.
func (w *EffectWorker) claimLane(run *workerRun, v *visit, bot *trigger.Bot) (admission.Outcome, error) {
	ctx := run.loop
	reclaimed, err := w.reclaim(run, v)
	if err != nil {
		return admission.Blocked, err
	}
	more, full, err := w.claimShare(run, v, bot)
	if err != nil {
		return admission.Blocked, err
	}
	if more || reclaimed {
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
	if onlyBulkLeft := !due.IsZero() && !due.After(now) && full.IsZero(); onlyBulkLeft && pacesMessages(bot) {
		if full, err = w.claimMessage(run, v.Lane, bot); err != nil {
			return admission.Blocked, err
		}
	}
	switch untilReclaim := time.Until(v.reclaimFrom); {
	case due.IsZero():
	case due.Before(full):
		due = full
	case due.Before(now) && untilReclaim > 0:
		// The next row has an expired lease and can't be reclaimed yet (W11, clocks). Look
		// again soon, because new rows may come first.
		due = now.Add(min(untilReclaim, admission.SearchEvery))
	case due.Before(now):
		// Rows with expired leases wait for a takeover in flight, whose end wakes the loop.
		// Meanwhile other lanes go first (W9, fair shares).
		due = now
	}
	return w.reschedule(ctx, v, due)
}

// claimShare is claimAndExecute for as many rows as the lane's share, its pace and its bot allow.
func (w *EffectWorker) claimShare(run *workerRun, v *visit, bot *trigger.Bot) (more bool, full time.Time, err error) {
	share := v.Share
	switch {
	case isPaced(v.Key.Name):
		// An admission uses up the connection's allowance, so ask only for rows that have room.
		if share = v.Room(); share == 0 {
			return false, full, errNoSlot
		}
		if share, full, err = w.admitBulk(run.loop, v.Key, share); err != nil || share == 0 {
			return false, full, err
		}
	case bot == nil:
	case bot.Kind == trigger.BotPull: // it fetches its launches
		w.pulls.Send(v.Key)
		return false, w.Clock.Now().Add(fullWait), nil
	case bot.MaxRunning() > 0:
		share = min(share, slotsPerClaim, bot.MaxRunning()+1) // one more shows that the bot is full
	}
	p, known := w.claimParams(v.Lane)
	if !known {
		return false, time.Time{}, nil
	}
	p.Limit = share
	p.NoBulk = pacesMessages(bot)
	p.Untried = v.Probe
	return w.claimPaced(run, v, p, bot, !isPaced(v.Key.Name))
}
