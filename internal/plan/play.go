package plan

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/engine/closing"
	"github.com/triggerd/triggerd/internal/model/waitcause"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// attemptTime is how far an attempt advances the clock. A real change is later than its due time too, so a sweep
// with `idle: 1d` doesn't select a card that yesterday's sweep has closed.
const attemptTime = time.Millisecond

// play is the simulation of one card.
type play struct {
	*tenant
	*seed
	until  time.Time
	sweeps []sweep
	// hook is the card's connection, once a step has needed it.
	hook *trigger.Hook
	// changes is how many changes of the card wakeAfterChange has seen.
	changes     int
	evaluations int
	// deadline is the real time at which the card is cut.
	deadline time.Time

	steps []CardStep
	load  []Load
	// held has the rows whose hold is among the steps.
	held []*trigger.Effect
	// cut says why steps are missing, and loopEnd is the first trigger at which the engine has ended a loop.
	cut, loopEnd string
}

// playCard plays a card until a time.
func (t *tenant) playCard(ctx context.Context, s *seed, until time.Time) (*play, error) {
	p := t.newPlay(s, until)
	err := task.Run(nil, func() error { return p.run(ctx) })
	if p.cut == "" && p.loopEnd != "" {
		p.cut = "the loop guard stops " + p.loopEnd
	}
	return p, cmp.Or(err, ctx.Err())
}

// newPlay puts a card into the sandbox, and starts the timers that the scheduler has yet to start.
func (t *tenant) newPlay(s *seed, until time.Time) *play {
	s = t.ownCopy(s)
	s.card.Pending = nil
	if move := s.unwritten; move != nil {
		t.planner.MirrorMove(s.card, move.Pull != nil && move.Pull.Meant)
	}
	t.box.cardState = cardState{now: t.now, card: s.card, seq: s.logEnd + seqMargin, unmatched: s.unmatched}
	for i := range s.rows {
		row := &s.rows[i]
		t.resume(row)
		row.AnnounceAt = t.now // the file may have changed a waiting row's trigger
		t.box.insert(row)
	}
	for _, r := range t.rules {
		if r.hadTimer != nil && r.m.MayHold(s.card) && !r.hadTimer(s.card) {
			t.box.emit(r.m.TimerEvent(s.card))
		}
	}
	return &play{tenant: t, seed: s, until: until}
}

// resume makes a row pending if a pause holds it, or a worker has claimed it.
func (t *tenant) resume(row *trigger.Effect) {
	heldByPause := row.State == trigger.StateHeld && slices.Contains(trigger.PauseReasons(), row.Reason)
	if heldByPause || row.State == trigger.StateClaimed {
		row.State = trigger.StatePending
		row.Reason = ""
		row.NotBefore = t.now
	}
}

// run plays the card until the end of the plan, or until it reaches a limit.
func (p *play) run(ctx context.Context) error {
	p.deadline = time.Now().Add(cardTimeMax)
	if err := p.handOver(ctx); err != nil {
		return err
	}
	p.startSweeps(ctx)
	for {
		if err := cmp.Or(p.match(ctx), p.box.sourceErr); err != nil {
			return err
		}
		if len(p.steps) > stepsMax {
			p.steps = p.steps[:stepsMax]
			p.cut = fmt.Sprintf("more than %d steps", stepsMax)
			return nil
		}
		p.wakeAfterChange(ctx)
		next := p.nextTime()
		if next.After(p.until) || p.exhausted(ctx) {
			return nil
		}
		p.box.now = duration.Later(p.box.now, next)
		if err := p.work(ctx); err != nil {
			return err
		}
	}
}

// exhausted cuts the card if it has used its evaluations or its time, or if the caller has left.
func (p *play) exhausted(ctx context.Context) bool {
	if p.evaluations > evaluationsMax || time.Now().After(p.deadline) || ctx.Err() != nil {
		p.cut = "too many evaluations by " + p.box.now.UTC().Format(time.DateOnly)
	}
	return p.cut != ""
}

// wakeAfterChange lets the sweeps and rows that wait for a change of the card look at it again, once
// all reactions are done.
func (p *play) wakeAfterChange(ctx context.Context) {
	if p.changes == len(p.box.log) || p.nextPending() != nil {
		return
	}
	p.changes = len(p.box.log)
	p.scheduleSweeps(ctx, p.box.now)
	for _, row := range p.box.rows {
		if row.State == trigger.StateWaiting && row.AnnounceAt.IsZero() {
			row.AnnounceAt = p.box.now
		}
	}
}

// work does the next thing that is due. Timers and sweeps of the same moment all see the card before any of them acts.
func (p *play) work(ctx context.Context) error {
	if row := p.nextPending(); row != nil {
		return p.attempt(ctx, row)
	}
	p.fireSweeps(ctx)
	return p.decide(ctx)
}

// nextTime returns when something is next due. That is after the plan's end if nothing is.
func (p *play) nextTime() time.Time {
	next := p.until.Add(time.Second)
	consider := func(at time.Time) {
		if !at.IsZero() && at.Before(next) {
			next = at
		}
	}
	for _, row := range p.box.rows {
		switch row.State {
		case trigger.StatePending:
			consider(row.NotBefore)
		case trigger.StateWaiting:
			consider(row.AnnounceAt)
		}
	}
	for i := range p.sweeps {
		consider(p.sweeps[i].next)
	}
	return next
}

// nextPending returns the due row of the earliest event, and among those the one with the best rank; nil if none is due.
func (p *play) nextPending() (first *trigger.Effect) {
	for _, row := range p.box.rows {
		if row.State != trigger.StatePending || row.NotBefore.After(p.box.now) {
			continue
		}
		if first == nil || (row.EventSeq == first.EventSeq && ranksBefore(row, first)) {
			first = row
		}
	}
	return first
}

// ranksBefore orders the rows of one event as the engine does, which spares the plan their waits for each other.
func ranksBefore(a, b *trigger.Effect) bool {
	byName := cmp.Compare(tracker.NameOf(a.SubscriptionID), tracker.NameOf(b.SubscriptionID))
	return cmp.Or(cmp.Compare(a.Rank, b.Rank), byName) < 0
}

// match gives the new events to the tail.
func (p *play) match(ctx context.Context) error {
	if len(p.box.unmatched) == 0 {
		return nil
	}
	err := p.engine.Match(ctx, p.TenantID, p.box.unmatched, p.box.hasUnfinished)
	for _, row := range p.box.created {
		p.recordCreated(row)
	}
	p.box.unmatched = p.box.unmatched[:0]
	p.box.created = nil
	return err
}

// decide gives the due waiting rows to the announcer. A row that then waits for anything but time is checked again
// only after a change of the card.
func (p *play) decide(ctx context.Context) error {
	var due []trigger.Effect
	for _, row := range p.box.rows {
		if row.State == trigger.StateWaiting && !row.AnnounceAt.IsZero() && !row.AnnounceAt.After(p.box.now) {
			due = append(due, *row)
			p.box.readsPast = p.box.readsPast || (p.isStored(row) && !row.Reason.AwaitsTime())
		}
	}
	if len(due) == 0 {
		return nil
	}
	p.evaluations += len(due)
	err := p.engine.Decide(ctx, due)
	p.box.readsPast = false
	for i := range due {
		at, _ := p.box.find(due[i].ID)
		row := p.box.rows[at]
		awaitsTime := row.DueAt.After(p.box.now) || row.Timer != due[i].Timer
		if row.State != trigger.StateWaiting || !awaitsTime {
			row.AnnounceAt = time.Time{}
			p.recordHold(row)
		}
	}
	return err
}

// attempt executes a row, and settles it as a worker would. It makes no retry.
func (p *play) attempt(ctx context.Context, row *trigger.Effect) error {
	r := p.byID[row.SubscriptionID]
	before := p.box.card
	changes := len(p.box.log)
	p.evaluations += attemptCost
	p.box.now = p.box.now.Add(attemptTime)
	p.box.readsPast = p.dependsOnPast(ctx, r, row)
	row.State = trigger.StateClaimed
	row.ClaimedAt = p.box.now
	result := p.engine.Attempt(ctx, new(*row), r.m)
	p.box.readsPast = false
	steps := len(p.steps)
	switch {
	case result.Err != nil:
		row.State = trigger.StateFailed
		p.record(CardStep{Trigger: r.saved.Name(), Error: result.Err.Error()})
	case result.Wait > 0 && p.box.isStuck() && (row.Timer != "" || row.Event.Swept()):
		row.State = trigger.StateWaiting
		row.Reason = trigger.Reason(waitcause.CardChanges)
		row.AnnounceAt = time.Time{}
		p.recordHold(row)
	case result.Wait > 0:
		row.State = trigger.StatePending
		row.NotBefore = p.box.now.Add(result.Wait)
		return p.recordCleared(ctx, r, before, p.box.log[changes:])
	case result.To != "":
		row.State = result.To
		row.Reason = result.Reason
		row.AnnounceAt = p.box.now
		if row.State == trigger.StateHeld {
			p.recordHold(row)
		}
	default:
		row.State = trigger.StateDone
		row.Outcome = result.Outcome
		if err := p.recordDone(ctx, r, row, before, p.box.log[changes:]); err != nil {
			return err
		}
	}
	if row.Event.Swept() && (result.Err != nil || len(p.steps) == steps) {
		p.sweptInVain(r, row)
	}
	return nil
}

func (p *play) isStored(row *trigger.Effect) bool { return row.EventSeq <= p.logEnd+seqMargin }

// dependsOnPast reports whether an attempt can depend on the card's stored events or finished rows. Reading those for
// each attempt would cost several commands for each card.
func (p *play) dependsOnPast(ctx context.Context, r *rule, row *trigger.Effect) bool {
	queued := p.isStored(row) && !row.DueAt.After(p.now)
	needsApproval := row.Job().ForBot() && !p.card.TextAuthor().IsZero()
	countsEarlier := r.saved.PerCard(nil) > 0 && row.CreatedAt.Sub(p.now) < duration.Day
	return queued || needsApproval || p.mayBeAnswered(r) || (countsEarlier && p.mayReachCardLimit(ctx, r))
}

// mayBeAnswered reports whether a trigger may close the card's issue on a warning that a stored event answers.
func (p *play) mayBeAnswered(r *rule) bool {
	mayClose := r.startsByItself() && r.saved.Do != nil && closing.IsOpen(p.box.card)
	hasLoggedActivity := !p.card.LastActive().Before(p.card.CreatedAt)
	return mayClose && hasLoggedActivity && len(p.box.card.Labels) > 0
}
