package engine

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"github.com/google/uuid"

	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/engine/admission"
	"github.com/triggerd/triggerd/internal/engine/gate"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// preclaim is a set of rows that a tail inserts as claimed by the worker of the same
// process. This saves the worker a claim. As with any claim, the rows are of lanes that are
// not paused, and no more than the worker has room for.
type preclaim struct {
	worker    *EffectWorker
	run       *workerRun
	claimedAt time.Time
	lanes     []*laneRows
	known     *known // or nil
	ended     bool
}

// laneRows is the claim of one lane's rows.
type laneRows struct {
	lane     rows.Lane
	claimID  string
	reserved admission.Reservation
	rows     []*trigger.Effect
	// slots has a slot of the bot for each row, and pending each row as it was before. Both are empty if the bot has no limit.
	slots   []string
	pending []trigger.Effect
}

// preclaim marks as many rows as claimed as it has room for; the result is nil if there is
// no room. It also returns how many of the rows, from the first one on, the caller has to
// insert now. After the insert, the caller calls begin with the store's result, or cancel.
func (w *EffectWorker) preclaim(ctx context.Context, rows []trigger.Effect, k *known) (claimed *preclaim, _ int) {
	run := w.running.Load()
	if run == nil || !run.enter() {
		return nil, len(rows)
	}
	var lanes []*laneRows
	defer func() { // also after a panic
		if claimed == nil {
			for _, l := range lanes {
				w.pool.Release(l.reserved)
			}
			run.leave()
		}
	}()
	p := &preclaim{worker: w, run: run, known: k}
	rows = rows[:w.pool.InsertSize(rows)]
	lanes = preclaimable(rows, w.Clock.Now())
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(run.loop, cancel)() // a stop waits for preclaims: don't wait for room then
	w.keepAdmitted(ctx, run, lanes, k)
	lanes = slices.DeleteFunc(lanes, func(l *laneRows) bool { return len(l.rows) == 0 })
	demands := make([]admission.Demand, len(lanes))
	for i, l := range lanes {
		demands[i] = admission.Demand{Lane: l.lane, Rows: len(l.rows)}
	}
	for i, reserved := range w.pool.ReserveNew(ctx, demands) {
		lanes[i].reserved = reserved
	}
	p.claimedAt = time.Now()
	now := w.Clock.Now()
	if w.Epochs.Epoch() != run.epoch.Load() {
		// The clock of the new primary is not measured yet, so no lease can be set (W11,
		// clocks).
		return nil, len(rows)
	}
	for _, l := range lanes {
		l.rows = l.rows[:l.reserved.Size()]
		for i, row := range l.rows {
			if len(l.slots) > 0 {
				l.pending = append(l.pending, *row)
				row.Slot = l.slots[i]
			}
			row.State, row.ClaimID, row.Worker, row.ClaimedAt, row.Attempts = trigger.StateClaimed, l.claimID, w.Name, now, 1
			row.NotBefore = now.Add(cmp.Or(w.Lease, LeaseDefault))
		}
		if len(l.rows) > 0 {
			p.lanes = append(p.lanes, l)
		}
	}
	if len(p.lanes) == 0 {
		return nil, len(rows)
	}
	return p, len(rows)
}

// keepAdmitted keeps those rows of each lane that the gate admits. k may be nil.
func (w *EffectWorker) keepAdmitted(ctx context.Context, run *workerRun, lanes []*laneRows, k *known) {
	// If its slot is taken, a row is inserted after its rivals, which could then consume its label (W7, one-shot labels).
	hasRival := func(row *trigger.Effect) bool {
		return len(row.Consume) > 0 && (k == nil || k.rivals[row.EventSeq] > 1)
	}
	var reads sync.WaitGroup
	defer reads.Wait()
	for _, l := range lanes {
		bot := k.botOf(l.lane)
		if bot == nil {
			bot = w.bots.of(ctx, w.Evaluator, l.lane)
		}
		admit := func() { l.keepAdmitted(ctx, run.gate, bot) }
		switch {
		case w.leavesToOthers(bot):
			l.rows = nil
		case bot == nil || bot.MaxRunning() == 0:
			admit()
		case slices.ContainsFunc(l.rows, hasRival):
			l.rows = nil
		default:
			reads.Go(task.Guard(&w.Logger, admit))
		}
	}
}

// keepAdmitted keeps no row after an error: a visit then claims the rows, and reports the error. bot may be nil.
func (l *laneRows) keepAdmitted(ctx context.Context, g *gate.Gate, bot *trigger.Bot) {
	wanted := l.rows
	l.rows = nil
	admitted, err := g.Admit(ctx, gate.Request{Path: gate.Direct, Lane: l.lane, Bot: bot, Rows: len(wanted)})
	if err != nil {
		return
	}
	if admitted.NoBulk {
		wanted = slices.DeleteFunc(wanted, func(row *trigger.Effect) bool { return row.Bulk })
	}
	if admitted.Slots != nil {
		l.slots = admitted.Slots.Free
		rows.SortForSlots(wanted)
	}
	l.rows = wanted[:min(len(wanted), admitted.Rows)]
}

// withdrawSlots makes the caller's rows that have a slot pending again, for the next insert after a failed one.
// Another claim may have taken their slots. begin still executes those that the first insert has stored.
func (p *preclaim) withdrawSlots() {
	for _, l := range p.lanes {
		for i := range l.pending {
			claimed := *l.rows[i]
			*l.rows[i] = l.pending[i]
			l.rows[i] = &claimed
		}
	}
}

// preclaimable returns the rows that may be inserted as claimed, by lane. Rows that write to a tracker are not among
// them: the insert waits for room in each lane, so a slow tracker would hold up launches.
func preclaimable(fresh []trigger.Effect, now time.Time) (lanes []*laneRows) {
	byLane := make(map[rows.Lane]*laneRows)
	for i := range fresh {
		row := &fresh[i]
		key := rows.LaneOf(row)
		if row.State != trigger.StatePending || row.Job() == trigger.JobUnknown || row.Job().ForHook() || row.NotBefore.After(now) {
			continue
		}
		l := byLane[key]
		if l == nil {
			l = &laneRows{lane: key, claimID: uuid.NewString()}
			byLane[key] = l
			lanes = append(lanes, l)
		}
		l.rows = append(l.rows, row)
	}
	return lanes
}

// begin executes the rows that the store holds under this claim. It leaves out rows that
// another replica inserted first.
func (p *preclaim) begin(refs []trigger.EffectRef) {
	p.ended = true
	defer p.run.leave()
	claims := make(map[string]string, len(refs))
	for _, ref := range refs {
		claims[ref.ID] = ref.ClaimID
	}
	for _, l := range p.lanes {
		var ours []trigger.Effect
		for _, row := range l.rows {
			if claims[row.ID] == l.claimID {
				ours = append(ours, *row)
			}
		}
		p.worker.stats.claimed.Add(int64(len(ours)))
		p.worker.stats.preclaimed.Add(int64(len(ours)))
		p.worker.executeClaim(p.run, l.reserved, ours, p.claimedAt, p.known)
	}
}

// holds reports whether the stored row has one of these claims.
func (p *preclaim) holds(ref trigger.EffectRef) bool {
	return slices.ContainsFunc(p.lanes, func(l *laneRows) bool { return l.claimID == ref.ClaimID })
}

// cancel ends a preclaim whose insert failed. It releases the slots, and hands the
// rows back without counting an attempt (W10, clean stop): the store may have inserted
// them although the response was lost, and they would wait for the end of their lease.
// After begin, cancel does nothing.
func (p *preclaim) cancel() {
	if p.ended {
		return
	}
	p.ended = true
	defer p.run.leave()
	w := p.worker
	for _, l := range p.lanes {
		w.release(l.reserved)
		w.releaseClaim(p.run, l.lane, l.claimID, nil)
	}
}
