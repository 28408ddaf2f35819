package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/admission"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
)

const (
	lanesPerRound = 64
	// claimMin is how many rows a claim asks for at least, if there is room. Smaller claims
	// would cost too many commands.
	claimMin = 8
	// reclaimEvery is how often a lane is searched for expired leases.
	reclaimEvery = time.Second
	// fullWait is how long a lane whose bot has no free slot is skipped at most. Usually the end of a run
	// wakes it earlier.
	fullWait = time.Minute
	// slotsPerRound is how many rows of a bot with slots are claimed in a round. Each takes a claim of its
	// own, and the other lanes wait meanwhile.
	slotsPerRound = 4
)

// queueWait is how long the rows of one claim wait for slots. Then their attempts have become slow, and they
// are handed back.
var queueWait = batch.Limit{Commands: 40, Min: 2 * time.Second, Max: 20 * time.Second}

// viewMaxAge is how long the rows of one claim share the configuration and cards that were read for them (W6,
// conditions). Four writes and some reads lie between a card's write and its launch, and each may wait for another.
var viewMaxAge = batch.Limit{Commands: 12, Min: 200 * time.Millisecond, Max: 2 * time.Second}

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

// round serves each due lane once, and reports whether the next round should follow
// immediately. The free slots are shared among the lanes (W9, fair shares).
func (w *EffectWorker) round(run *workerRun) (more bool, err error) {
	ctx := run.loop
	free, busyLanes := w.pool.Free()
	if free <= 0 {
		w.noneDue.Store(false)
		free, busyLanes = w.pool.Free() // a slot that became free before that has not woken the loop
	}
	if free <= 0 {
		return false, nil // the next free slot wakes the loop
	}
	if err := w.watchEpoch(run); err != nil {
		return false, err
	}
	// The list still has the busy lanes, which may take no more rows: ask for that many
	// more.
	lanes, err := w.Lanes.LanesDue(ctx, w.Clock.Now(), lanesPerRound+busyLanes)
	if err != nil {
		return false, err
	}
	w.noneDue.Store(len(lanes) == 0)
	w.stats.rounds.Add(1)
	// A lane that seems paused may have been resumed: read the pauses again. If it is
	// resumed after that, the resume marks it anew, and rescheduling it has no effect.
	pauses, now := run.pauses.Load(), w.Clock.Now()
	seemsPaused := func(l trigger.Lane) bool { return pauses.Covers(rows.Lane{TenantID: l.TenantID, Name: l.Lane}, now) }
	if pauses == nil || pauses.Due(now) || slices.ContainsFunc(lanes, seemsPaused) {
		if pauses, err = rows.ReadPauses(ctx, w.Pauses, w.Clock, pauses); err != nil {
			return false, err
		}
		run.pauses.Store(pauses)
	}
	w.takeTurns(lanes)
	var errs []error
	for i, lane := range lanes {
		free, _ := w.pool.Free()
		if free <= 0 || ctx.Err() != nil {
			more = false
			break
		}
		// The first lanes may take more than their share. The others come first in the next
		// round.
		share := min(free, max(claimMin, free/(len(lanes)-i)))
		full, err := w.serveLane(run, lane, share, pauses)
		if err != nil {
			errs = append(errs, fmt.Errorf("lane %s/%s: %w", lane.TenantID, lane.Lane, err))
			continue
		}
		more = more || full
	}
	return more, errors.Join(errs...)
}

// takeTurns sorts the lanes (W9, fair shares). Lanes of tenants with nothing in flight
// come first, so that they need not wait behind tenants whose bots hang. Then come the
// lanes that were served the longest time ago. By due time alone, a lane that is marked
// all the time would always be the first.
func (w *EffectWorker) takeTurns(lanes []trigger.Lane) {
	w.rounds++
	for key, n := range w.servedIn {
		if n < w.rounds-2*lanesPerRound {
			delete(w.servedIn, key)
			delete(w.searchAfter, key)
		}
	}
	idle := w.pool.IdleTenants(lanes)
	slices.SortStableFunc(lanes, func(a, b trigger.Lane) int {
		ka, kb := rows.Lane{TenantID: a.TenantID, Name: a.Lane}, rows.Lane{TenantID: b.TenantID, Name: b.Lane}
		return cmp.Or(cmp.Compare(idle[b.TenantID], idle[a.TenantID]), cmp.Compare(w.servedIn[ka], w.servedIn[kb]), a.DueAt.Compare(b.DueAt))
	})
}

// serveLane claims up to share rows of a lane, if the lane has room. It reschedules a lane
// that is paused or stopped, so that the next round finds other lanes instead. It reports
// whether the lane may have more due rows.
func (w *EffectWorker) serveLane(run *workerRun, lane trigger.Lane, share int, pauses *rows.Pauses) (more bool, err error) {
	key := rows.Lane{TenantID: lane.TenantID, Name: lane.Lane}
	if end, paused := pauses.Until(key, w.Clock.Now()); paused {
		// Without an end, take it off the list. The resume marks it again.
		_, err := w.Lanes.LaneReschedule(run.loop, lane, end)
		return false, err
	}
	room, stoppedUntil := w.pool.Room(key)
	switch {
	case !stoppedUntil.IsZero():
		_, err := w.Lanes.LaneReschedule(run.loop, lane, w.Clock.Now().Add(time.Until(stoppedUntil)))
		return false, err
	case room == 0:
		return false, nil // the next free slot wakes the loop
	}
	w.servedIn[key] = w.rounds
	if more, err = w.claimLane(run, lane, min(share, room)); errors.Is(err, errNoSlot) {
		return false, nil // the next free slot wakes the loop
	}
	return more, err
}

// claimLane claims and executes up to share rows of a lane. One of them may be a row whose
// lease has expired. It reports whether the lane may have more due rows. Otherwise it
// reschedules the lane to the time of its next row.
func (w *EffectWorker) claimLane(run *workerRun, lane trigger.Lane, share int) (more bool, err error) {
	ctx := run.loop
	reclaimed, err := w.reclaim(run, lane)
	if err != nil {
		return false, err
	}
	if reclaimed {
		share--
	}
	var full time.Time // when to look again, if the bot can take no more for now
	key := rows.Lane{TenantID: lane.TenantID, Name: lane.Lane}
	bot := w.bots.of(ctx, w.Evaluator, key)
	switch {
	case isPaced(lane.Lane) && share > 0:
		if share, full, err = w.admitBulk(ctx, key, share); err != nil {
			return false, err
		}
	case bot == nil:
	case bot.Kind == trigger.BotPull: // it fetches its launches
		w.pulls.Send(key)
		share, full = 0, w.Clock.Now().Add(fullWait)
	case bot.MaxRunning() > 0:
		share = min(share, slotsPerRound)
	}
	if share > 0 {
		p, known := w.claimParams(lane)
		if !known {
			return false, nil
		}
		p.Limit = share
		p.NoBulk = pacesMessages(bot)
		more, full, err = w.claimAndExecute(run, p, bot, !isPaced(lane.Lane))
		if err != nil {
			return false, err
		}
	}
	if w.Epochs.Epoch() != w.epoch {
		// The lane and its rows may have been read from two different primaries: don't
		// reschedule.
		return false, nil
	}
	if more || reclaimed {
		// Put the lane behind the lanes that are due already, so that single free slots are
		// shared too (W9, fair shares).
		_, err := w.Lanes.LaneReschedule(ctx, lane, w.Clock.Now())
		return true, err
	}
	// The lane was read before its rows and slots. If it was marked since, rescheduling has no
	// effect.
	due, ok, err := w.Outbox.EffectNextDue(ctx, lane.TenantID, lane.Lane)
	if err != nil || w.Epochs.Epoch() != w.epoch {
		return false, err
	}
	now := w.Clock.Now()
	if onlyBulkLeft := ok && !due.After(now) && full.IsZero(); onlyBulkLeft && pacesMessages(bot) {
		if full, err = w.claimMessage(run, lane, bot); err != nil {
			return false, err
		}
	}
	switch {
	case !ok:
		due = time.Time{}
	case due.Before(full):
		due = full
	case due.Before(now) && w.untilReclaim() > 0:
		// The next row has an expired lease and can't be reclaimed yet (W11, clocks). Look
		// again soon, because new rows may come first.
		due = now.Add(min(w.untilReclaim(), reclaimEvery))
	case due.Before(now):
		// Rows with expired leases wait for a takeover in flight, whose end wakes the loop.
		// Meanwhile other lanes go first (W9, fair shares).
		due = now
	}
	_, err = w.Lanes.LaneReschedule(ctx, lane, due)
	return false, err
}

// errNoSlot says that preclaimed rows have taken the slots that a lane was to get.
var errNoSlot = errors.New("no slot is free")

// claimAndExecute claims and executes up to p.Limit rows, and with queue also those that fit into the queue. It reports
// whether the lane may have more due rows. If the bot, which may be nil, can take no more, it returns when to look again.
func (w *EffectWorker) claimAndExecute(run *workerRun, p trigger.ClaimParams, bot *trigger.Bot, queue bool) (more bool, full time.Time, err error) {
	key := rows.Lane{TenantID: p.TenantID, Name: p.Lane}
	limited := bot != nil && bot.MaxRunning() > 0
	reserved := w.pool.Reserve(key, p.Limit, queue && !limited)
	if reserved.Slots == 0 {
		return false, full, errNoSlot
	}
	p.Limit = reserved.Size()
	claimedAt := time.Now()
	// Finish the claim even if the worker is stopped meanwhile: otherwise its rows
	// could not be handed back (W10, clean stop).
	ctx := context.WithoutCancel(run.loop)
	var claimed []trigger.Effect
	if limited {
		claimed, full, err = w.claimSlots(ctx, p, bot)
	} else {
		claimed, err = w.claimRows(ctx, p)
	}
	w.stats.claimed.Add(int64(len(claimed)))
	w.measureClaim(len(claimed), claimedAt)
	if isPaced(p.Lane) {
		claimed = w.keepAdmitted(run, key, claimed, claimedAt)
	}
	more = len(claimed) == p.Limit
	w.pool.RecordBacklog(key, more)
	w.executeClaim(run, reserved, claimed, claimedAt, nil)
	if err != nil {
		w.releaseClaim(run, key, p.ClaimID, claimed)
	}
	return more, full, err
}

// claimParams returns the parameters of a claim of one row that begins now. It returns
// false if the primary has changed and its clock is not measured yet: the lease could be
// expired from the start (W11, clocks).
func (w *EffectWorker) claimParams(lane trigger.Lane) (p trigger.ClaimParams, known bool) {
	now := w.Clock.Now()
	return trigger.ClaimParams{
		TenantID: lane.TenantID, Lane: lane.Lane, Worker: w.Name, ClaimID: uuid.NewString(),
		Now: now, LeaseEnd: now.Add(cmp.Or(w.Lease, LeaseDefault)), Limit: 1,
	}, w.Epochs.Epoch() == w.epoch
}

// untilReclaim returns how long nothing may be reclaimed yet (W11, clocks).
func (w *EffectWorker) untilReclaim() time.Duration { return time.Until(w.reclaimFrom) }

// reclaim takes over one row of the lane whose lease has expired, unless enough such rows
// are in flight (W4, lost leases). It reports whether there was one.
func (w *EffectWorker) reclaim(run *workerRun, lane trigger.Lane) (bool, error) {
	claimedAt := time.Now()
	key := rows.Lane{TenantID: lane.TenantID, Name: lane.Lane}
	if !w.takeover.mayBegin() || w.untilReclaim() > 0 || claimedAt.Before(w.searchAfter[key]) {
		return false, nil
	}
	p, known := w.claimParams(lane)
	if !known {
		return false, nil
	}
	row, err := w.Outbox.EffectReclaim(context.WithoutCancel(run.loop), p)
	if err == nil && row == nil {
		w.searchAfter[key] = claimedAt.Add(reclaimEvery)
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
	waits, ends := w.takeover.begin(row)
	w.pool.Take(key)
	w.inflight.Go(func() {
		defer w.wake.Nudge()
		defer ends()
		v := w.evaluator([]trigger.Effect{*row}, func() {
			waits()
			w.wake.Nudge()
		})
		w.execute(run, attempt{lane: key, row: *row, evaluator: v, claimedAt: claimedAt})
	})
	return true, nil
}

// evaluator returns the evaluator for rows of one claim. It calls onWait when a launch has
// waited for its bot for a second.
func (w *EffectWorker) evaluator(claimed []trigger.Effect, onWait func()) *Evaluator {
	v := w.Evaluator.forClaim(claimed)
	l := &lender{base: w.Evaluator, pool: w.pool, lane: rows.LaneOf(&claimed[0]), onWait: onWait}
	v.Launcher = l
	if v.Outward != nil {
		v.Outward = l
	}
	return v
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
	// The leases of waiting rows run already. Leave each attempt at least half of its time
	// (W3, deadline before lease).
	half := cmp.Or(w.AttemptDeadline, AttemptDeadlineDefault) / 2
	until := time.Now().Add(min(queueWait.On(w.Outbox), half-time.Since(claimedAt)))
	w.inflight.Go(func() {
		v, readAt := w.evaluator(rows, w.wake.Nudge), time.Now()
		maxAge := viewMaxAge.On(w.Outbox)
		if k != nil && time.Since(k.at) <= maxAge {
			readAt = v.adopt(k, rows, maxAge)
		}
		execute := func(row trigger.Effect, noSlot bool) {
			a := attempt{lane: lane, row: row, evaluator: v, claimedAt: claimedAt, noSlot: noSlot}
			w.inflight.Go(func() { w.execute(run, a) })
		}
		for _, row := range rows[:first] {
			execute(row, false)
		}
		for i, row := range waiting {
			noSlot := !w.pool.Await(run.loop, lane, claimedAt, until)
			if time.Since(readAt) > maxAge {
				// The configuration may have changed since it was read (W6, conditions).
				v, readAt = w.evaluator(waiting[i:], w.wake.Nudge), time.Now()
			}
			execute(row, noSlot)
		}
	})
}

// claimSlots claims rows of a bot that runs a limited number of launches. Each row gets a slot
// (W13, limits). If none is free, or the bot has reached its budget, it also returns when to look again.
func (w *EffectWorker) claimSlots(ctx context.Context, p trigger.ClaimParams, bot *trigger.Bot) (claimed []trigger.Effect, again time.Time, err error) {
	slots, err := rows.BotSlots(ctx, w.Outbox, &w.Logger, bot, p.Now)
	if err != nil {
		return nil, time.Time{}, err
	}
	if len(slots.Free) > 0 {
		if p.Tried, err = overBudget(ctx, w.Outbox, bot, p.Now); err != nil {
			return nil, time.Time{}, err
		}
	}
	limit := p.Limit
	if slots.Waiting { // their bot may have started already
		p.Slotted = true
		if claimed, err = w.Outbox.EffectClaim(ctx, p); err != nil {
			return claimed, time.Time{}, err
		}
		p.Slotted = false
	}
	for _, p.Slot = range slots.Free {
		if len(claimed) == limit {
			return claimed, time.Time{}, nil
		}
		got, err := w.claimRows(ctx, p)
		if errors.Is(err, trigger.ErrSlotTaken) {
			continue
		}
		claimed = append(claimed, got...)
		if p.Tried && len(got) == 0 {
			return claimed, p.Now.Add(budgetWait), err
		}
		if err != nil || len(got) == 0 {
			return claimed, time.Time{}, err
		}
	}
	// If a slot should be free already, its row waits for a takeover.
	return claimed, p.Now.Add(min(fullWait, max(reclaimEvery, slots.Next.Sub(p.Now)))), nil
}
