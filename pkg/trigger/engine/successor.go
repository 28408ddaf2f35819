package engine

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/engine/admission"
	"github.com/triggerd/triggerd/internal/engine/gate"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// continueLine claims and executes the next launch in the line that a row has left, on the terms of a preclaim.
// That saves the launch's release, a mark and a visit. It returns false if the line still has to be advanced.
func (w *EffectWorker) continueLine(ctx context.Context, left *trigger.Effect) bool {
	run := w.running.Load()
	if run == nil || run.loop.Err() != nil || !run.enter() {
		return false
	}
	defer run.leave()
	lane := rows.LaneOf(left)
	if cmp.Or(w.Lease, LeaseDefault) < unmarkedLease {
		return false
	}
	bot := w.bots.of(ctx, w.Evaluator, lane)
	if bot == nil || run.gate.NeedsVisit(lane, bot) {
		return false
	}
	next, err := rows.Successor(ctx, w.Outbox, left, w.Clock.Now())
	if next == nil {
		return err == nil
	}
	// A store that omits the optional fields of a line's rows returns no bot.
	launchesBot := next.Lane == lane.Name && next.BotID == bot.ID && next.Job() == trigger.JobLaunch
	if !launchesBot || next.Slot != "" {
		return false
	}
	return w.claimSuccessor(ctx, run, next, bot)
}

// claimSuccessor reports whether it has claimed the row, which must be as it was read (W1, one worker at a time).
func (w *EffectWorker) claimSuccessor(ctx context.Context, run *workerRun, next *trigger.Effect, bot *trigger.Bot) bool {
	lane := rows.LaneOf(next)
	admitted, err := run.gate.Admit(ctx, gate.Request{Path: gate.Direct, Lane: lane, Bot: bot, Rows: 1})
	if err != nil || admitted.Rows == 0 || (admitted.NoBulk && next.Bulk) {
		return false
	}
	claimedAt := time.Now()
	p, known := w.claimParams(trigger.Lane{TenantID: lane.TenantID, Lane: lane.Name})
	if admitted.Slots != nil {
		p.Slot = admitted.Slots.Free[0]
	}
	if !known || !w.pool.TakeSpare(lane) {
		return false
	}
	abandon := func(err error) {
		w.release(admission.Reservation{Lane: lane, Slots: 1})
		if err != nil && !errors.Is(err, trigger.ErrSlotTaken) {
			w.releaseClaim(run, lane, p.ClaimID, nil)
		}
	}
	n := 0
	err = w.safely(func() (err error) {
		n, err = w.Outbox.EffectUpdateMany(context.WithoutCancel(ctx), []trigger.Effect{*next}, p.ClaimWaiting())
		return err
	})
	if err != nil || n == 0 {
		abandon(err)
		return false
	}
	w.background(func() {
		var v *Evaluator
		var row *trigger.Effect
		err := w.safely(func() (err error) {
			v = w.evaluator([]trigger.Effect{*next}, w.Wake)
			row, err = v.readSuccessor(run.attempts, next)
			return err
		})
		if err != nil || row.ClaimID != p.ClaimID || row.State != trigger.StateClaimed {
			abandon(err)
			return
		}
		w.stats.claimed.Add(1)
		w.measureClaim(1, claimedAt)
		w.execute(run, attempt{lane: lane, row: *row, evaluator: v, claimedAt: claimedAt})
	})
	return true
}

// readSuccessor reads the whole row. Concurrently, it caches what the checks would read one after the other. They
// repeat a read that has failed.
func (v *Evaluator) readSuccessor(ctx context.Context, next *trigger.Effect) (*trigger.Effect, error) {
	var reads sync.WaitGroup
	defer reads.Wait()
	prefetch := func(read func()) { reads.Go(task.Guard(&v.Logger, read)) }
	prefetch(func() { _, _ = v.view.subs.Get(ctx, next.TenantID, next.SubscriptionID) })
	prefetch(func() { _, _ = v.view.bots.Get(ctx, next.TenantID, next.BotID) })
	prefetch(func() { _, _ = v.card(ctx, next) })
	prefetch(func() { _, _ = v.tenant(ctx, next.TenantID) })
	if heads := v.borrowed().heads; heads != nil {
		prefetch(func() { v.view.head, _ = heads.HeadGet(ctx, next.TenantID) })
	}
	return v.Store.EffectGet(context.WithoutCancel(ctx), next.TenantID, next.ID) // a stop has to hand it back
}

// head returns the tenant's head, as it was at some time after the claim.
func (v *Evaluator) head(ctx context.Context, tenantID string) (*trigger.Head, error) {
	if v.view != nil && v.view.head != nil {
		return v.view.head, nil
	}
	return v.borrowed().heads.HeadGet(ctx, tenantID)
}
