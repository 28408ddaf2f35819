package plan

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/cron"
	"github.com/triggerd/triggerd/internal/engine/writestate"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/internal/text/exprtext"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// schedule has the times of a sweep, which all cards share.
type schedule struct {
	cron *cron.Schedule
	// missed is the past time for which the scheduler would start a sweep now, if any. first is the time after that.
	missed, first time.Time
	// timedConditions is set if `when` reads the sweep's event, and timedAction if the action depends on its time.
	timedConditions, timedAction bool
	// after caches next.
	after map[time.Time]time.Time
}

func newSchedule(s *trigger.Subscription, now time.Time) (*schedule, error) {
	parsed, err := s.On.Cron()
	if err != nil {
		return nil, err
	}
	step, err := s.ScheduleStep(now)
	sc := &schedule{
		cron: parsed, missed: step.At, first: step.To.NextAt, after: make(map[time.Time]time.Time),
		timedConditions: exprtext.ReadsAny(s.When, "event", "actor"), timedAction: s.SetsDue(),
	}
	for field, source := range s.Expressions() {
		sc.timedAction = sc.timedAction || (field != "when" && exprtext.ReadsAny(source, "event"))
	}
	return sc, err
}

// next returns the first time after another; zero if there is none.
func (s *schedule) next(after time.Time) time.Time {
	if after.Before(s.first) {
		return s.first
	}
	after = after.UTC().Truncate(time.Minute)
	next, cached := s.after[after]
	if !cached {
		next = s.cron.Next(after).UTC()
	}
	if !cached && len(s.after) <= evaluationsMax {
		s.after[after] = next
	}
	return next
}

// sweep is a schedule's state for one card. It skips the times at which the result can't differ from the last one, so
// a sweep every minute costs as much as a daily one.
type sweep struct {
	*rule
	// next is zero while only a change of the card can make the sweep act.
	next time.Time
	// probe is the event with which timed conditions are tested, until the card changes.
	probe *trigger.Event
}

// startSweeps fires the sweeps that are under way or overdue, and schedules all.
func (p *play) startSweeps(ctx context.Context) {
	for _, r := range p.rules {
		if p.exhausted(ctx) {
			return
		}
		if active := &r.saved.Schedule.Sweep; active.Active() && p.awaits(r, active) {
			p.fire(ctx, r, active)
		} else if r.schedule != nil && !r.schedule.missed.IsZero() {
			p.fire(ctx, r, new(r.played.ScheduledSweep(r.schedule.missed)))
		}
		if r.schedule != nil {
			p.sweeps = append(p.sweeps, sweep{rule: r})
		}
	}
	p.scheduleSweeps(ctx, time.Time{})
}

// awaits reports whether a sweep that is under way has yet to reach the card.
func (p *play) awaits(r *rule, active *trigger.Sweep) bool {
	if slices.ContainsFunc(p.unmatched, func(e trigger.Event) bool { return e.Fires == r.saved.ID && e.Bulk == active.ID }) {
		return false
	}
	isCard := func(d trigger.DeferredCard) bool { return d.Key == p.card.AppKey }
	if active.Deferred != nil && slices.ContainsFunc(active.Deferred.Cards, isCard) {
		return true
	}
	reached := active.Reached()
	order := func(k *tracker.CardKey) []string { return []string{k.BoardID, k.ColumnID, k.Position, k.ID} }
	return !reached.Done && slices.Compare(order(p.card.Key()), order(&reached.After)) > 0
}

// scheduleSweeps sets each sweep's first time after another at which it may select the card as it is now.
func (p *play) scheduleSweeps(ctx context.Context, after time.Time) {
	card := p.box.card
	timeless := &trigger.Event{BoardEvent: tracker.BoardEvent{After: card.Snapshot(), Body: card.BodyForEvent()}}
	for i := range p.sweeps {
		s := &p.sweeps[i]
		s.probe = nil
		if isDue := !s.next.IsZero() && !s.next.After(after); isDue {
			continue
		}
		s.next = time.Time{}
		if s.m.Finished(timeless.After) {
			continue
		}
		if p.exhausted(ctx) {
			return
		}
		mayMatch := s.schedule.timedConditions || p.mayMatch(s.rule, timeless)
		if mayMatch && s.m.MayHold(card) {
			s.next = s.schedule.next(duration.Later(after, s.m.QuietAt(card).Add(-time.Nanosecond)))
		}
	}
}

// mayMatch is the part of Matcher.Selects that rules most cards out, at a fraction of the cost.
func (p *play) mayMatch(r *rule, e *trigger.Event) bool {
	holds, err := r.m.WithFiles(p.box.card).HoldsFor(e, e.After)
	return holds || err != nil
}

// mayMatchAt is mayMatch for timed conditions.
func (p *play) mayMatchAt(s *sweep, at time.Time) bool {
	if s.probe == nil {
		s.probe = new(s.m.SweepEvent(new(s.played.ScheduledSweep(at)), p.box.card))
	}
	s.probe.At = at
	return p.mayMatch(s.rule, s.probe)
}

func (p *play) fireSweeps(ctx context.Context) {
	for i := range p.sweeps {
		s := &p.sweeps[i]
		at := s.next
		if at.IsZero() || at.After(p.box.now) {
			continue
		}
		if p.exhausted(ctx) {
			return
		}
		if s.schedule.timedConditions && !p.mayMatchAt(s, at) {
			p.evaluations++
			s.next = s.schedule.next(at)
			continue
		}
		mayActLater := s.schedule.timedConditions
		switch p.fire(ctx, s.rule, new(s.played.ScheduledSweep(at))) {
		case cardFired:
			mayActLater = true
		case cardBusy:
			mayActLater = p.awaitsTime(s.rule)
		case cardUnchanged:
			mayActLater = s.schedule.timedAction
		case cardUnmatched:
		}
		s.next = time.Time{}
		if mayActLater {
			s.next = s.schedule.next(at)
		}
	}
}

// awaitsTime reports whether a row of the trigger will continue by itself.
func (p *play) awaitsTime(r *rule) bool {
	return slices.ContainsFunc(p.box.rows, func(row *trigger.Effect) bool {
		continues := row.State == trigger.StatePending || (row.State == trigger.StateWaiting && !row.AnnounceAt.IsZero())
		return row.SubscriptionID == r.saved.ID && continues
	})
}

// sweptCard is what a sweep does with a card.
type sweptCard int

const (
	cardUnmatched sweptCard = iota
	cardUnchanged
	// cardBusy means that an earlier row prevents the firing.
	cardBusy
	cardFired
)

// fire emits a sweep's event if the scheduler would.
func (p *play) fire(ctx context.Context, r *rule, pass *trigger.Sweep) sweptCard {
	p.evaluations++
	event := r.m.SweepEvent(pass, p.box.card)
	selects, err := r.m.Selects(&event, p.box.card)
	if !selects && err == nil { // the attempt reports an error
		return cardUnmatched
	}
	if err == nil && p.leavesUnchanged(ctx, r, &event) {
		return cardUnchanged
	}
	var selected engine.Selected
	for _, row := range p.box.rows {
		if row.SubscriptionID == r.saved.ID && !row.State.Over() {
			selected.Rows = append(selected.Rows, *row)
		}
	}
	if selected.Busy(r.played) {
		return cardBusy
	}
	p.box.emit(event)
	return cardFired
}

// leavesUnchanged reports whether the scheduler would skip the card, because the action would not change it.
func (p *play) leavesUnchanged(ctx context.Context, r *rule, e *trigger.Event) bool {
	if !writestate.SkipsUnchanged(r.saved) { // the played trigger creates no card
		return false
	}
	unchanged, err := writestate.LeavesUnchanged(ctx, p.box, p.planner, r.m, e, p.box.card)
	return p.box.failed(err) == nil && unchanged
}

// sweptInVain skips the further times of a sweep whose row has failed or done nothing, until the card changes.
func (p *play) sweptInVain(r *rule, row *trigger.Effect) {
	changedSince := slices.ContainsFunc(p.box.log, func(e *trigger.Event) bool { return e.Seq > row.EventSeq })
	if r.schedule == nil || changedSince || p.isStored(row) {
		return
	}
	if r.schedule.timedAction && row.State != trigger.StateFailed {
		return
	}
	p.sweeps[slices.IndexFunc(p.sweeps, func(s sweep) bool { return s.rule == r })].next = time.Time{}
}
