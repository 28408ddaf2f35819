package plan

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/internal/base/task"
	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/retired"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// firingRoundsMax bounds the attempts and checks that one firing gets.
const firingRoundsMax = 20

// Firing is a card's timer that has yet to act, or the card's part of a sweep. It is valid only during its visit.
type Firing struct {
	engine.Selected
	DueAt time.Time
	// Overdue is set if the timer's duration had passed when its trigger was saved, and it waits for trigger.SaveGrace.
	Overdue bool
	// Skipped is set if a members' sweep leaves out the card, because the action would not change it.
	Skipped bool

	play *play
	row  *trigger.Effect
}

// FirstStep is what a firing does.
type FirstStep struct {
	// CardStep has no Text if the firing does nothing.
	CardStep
	Outcome trigger.Outcome
	// Answered is set if an answer to the warning prevents a closing.
	Answered bool
	After    *tracker.Card
}

// readAlone returns a tenant in which only one trigger fires, as if it were saved, enabled and approved now. The
// other triggers still decide what answers a warning.
func readAlone(ctx context.Context, store trigger.Store, s *trigger.Subscription, cardID string) (*tenant, error) {
	saved := *s
	saved.Disabled = false
	saved.Approve = false
	saved.Edited(store.Now())
	p := Params{Store: store, TenantID: s.TenantID, BoardID: s.On.BoardID, CardID: cardID}
	t, err := readTenant(ctx, p, []trigger.Subscription{saved}, store.Now())
	if err != nil {
		return nil, err
	}
	others, err := store.Subscriptions().List(ctx, s.TenantID)
	for i := range others {
		if others[i].Name() != s.Name() {
			t.box.subs.add(*playable(&others[i]))
		}
	}
	return t, err
}

// Swept visits the cards that a sweep selects. The firings of a digest or a feed can't be played.
func Swept(ctx context.Context, store trigger.Store, m *match.Matcher, sweep *trigger.Sweep, visit func(*Firing)) error {
	t, err := readAlone(ctx, store, m.Subscription(), "")
	if err != nil {
		return err
	}
	var logEnd int64
	if head, err := store.HeadGet(ctx, t.TenantID); err == nil {
		logEnd = head.Seq
	} else if !errors.Is(err, tracker.ErrNotFound) {
		return err
	}
	for _, r := range t.rules { // the trigger fires only for this sweep
		r.schedule = nil
		r.hadTimer = nil
	}
	return engine.SelectCards(ctx, store, m, sweep, func(s *engine.Selected) {
		f := &Firing{Selected: *s, DueAt: sweep.At, play: t.newPlay(&seed{card: s.Card, logEnd: logEnd}, sweep.At)}
		isDecided := len(t.rules) > 0 && s.Err == nil && !s.Undecided
		f.Skipped = isDecided && f.play.leavesUnchanged(ctx, t.rules[0], &s.Event)
		visit(f)
	})
}

// Play executes the firing at its due time, and nothing that follows from it.
func (f *Firing) Play(ctx context.Context) (*FirstStep, error) {
	p := f.play
	if f.Skipped {
		return &FirstStep{Outcome: trigger.OutcomeUnchanged, After: p.box.card}, nil
	}
	sub := p.rules[0].played
	p.box.now = duration.Later(p.box.now, f.DueAt)
	p.steps = nil // other rows of the card may have added holds
	p.held = nil
	if f.row == nil {
		f.row = new(rows.New(sub, p.box.emit(f.Event), p.box))
		p.box.insert(f.row)
	}
	if err := task.Run(nil, func() error { return p.advance(ctx, f.row) }); err != nil {
		return nil, err
	}
	p.recordHold(f.row)
	first := &FirstStep{Outcome: f.row.Outcome, After: p.box.card}
	if len(p.steps) > 0 {
		first.CardStep = p.steps[len(p.steps)-1]
		first.Answered = first.Trigger != sub.Name()
	}
	return first, p.box.sourceErr
}

// FiresAgain reports whether a scheduled sweep at a later time would fire for the card, as Play has left it.
func (f *Firing) FiresAgain(ctx context.Context, at time.Time) bool {
	p := f.play
	r := p.rules[0]
	event := r.m.SweepEvent(new(r.played.ScheduledSweep(at)), p.box.card)
	selects, err := r.m.Selects(&event, p.box.card)
	return selects && err == nil && !p.leavesUnchanged(ctx, r, &event)
}

// advance works on one row until it has ended, or waits for anything but time.
func (p *play) advance(ctx context.Context, row *trigger.Effect) (err error) {
	row.AnnounceAt = p.box.now
	for round := 0; round < firingRoundsMax && err == nil; round++ {
		switch {
		case row.State == trigger.StatePending:
			p.box.now = duration.Later(p.box.now, row.NotBefore)
			err = p.attempt(ctx, row)
		case row.State == trigger.StateWaiting && !row.AnnounceAt.IsZero():
			p.box.now = duration.Later(p.box.now, row.AnnounceAt)
			err = p.decide(ctx)
		default:
			return nil
		}
	}
	return err
}

// Timers visits the timers that a trigger has once it is saved and enabled now. cardID, if set, selects one card.
func Timers(ctx context.Context, store trigger.Store, s *trigger.Subscription, cardID string, visit func(*Firing)) error {
	if s.Timer.ID == "" { // the events that await the tail precede the save, so they start no timer (T7, new triggers)
		head, err := store.HeadGet(ctx, s.TenantID)
		if err == nil {
			s = new(*s)
			s.ActiveFromSeq = head.Seq
		} else if !errors.Is(err, tracker.ErrNotFound) {
			return err
		}
	}
	t, err := readAlone(ctx, store, s, cardID)
	if err != nil {
		return err
	}
	if s.On.BoardID != "" {
		t.columnID = s.On.To // a card that has left the column has no timer
	}
	t.onlyMatching = true
	_, err = t.eachCard(ctx, func(s *seed) (bool, error) {
		if s.card == nil {
			return true, nil
		}
		p := t.newPlay(s, t.now)
		if err := cmp.Or(p.handOver(ctx), p.match(ctx), p.decide(ctx)); err != nil {
			return false, err
		}
		if timer := p.timer(t.rules[0]); timer != nil {
			visit(timer)
		}
		return true, nil
	})
	return err
}

// timer returns the card's timer of a trigger, or nil.
func (p *play) timer(r *rule) *Firing {
	if retired.Is(p.card) {
		return nil
	}
	for _, row := range p.box.rows {
		_, why, failed := engine.FailedEvaluation(row)
		runs := r.played.Timer.Owns(row) && row.Unsent() && !row.State.Over()
		if !runs && !failed {
			continue
		}
		timer := &Firing{Selected: engine.Selected{Card: p.card, Event: row.Event}, play: p, row: row}
		timer.DueAt = duration.Later(row.DueAt, trigger.IdleAt(p.card, row.Idle))
		timer.Overdue = !failed && timer.DueAt.After(p.now) && isOverdue(row, r.played, p.card)
		timer.Event.After = p.card.Snapshot()
		timer.Undecided = r.m.Undecided(new(trigger.TimerEvent(r.played, p.card)))
		if failed {
			timer.Err = errors.New(why)
			timer.DueAt = p.now
		}
		return timer
	}
	return nil
}

// isOverdue reports whether the row's time is the end of the grace period that follows a save.
func isOverdue(row *trigger.Effect, s *trigger.Subscription, card *tracker.Card) bool {
	delay, _ := s.Delay() // it was validated when it was saved
	end := duration.Later(row.TimerStart(s).Add(delay), trigger.IdleAt(card, row.Idle))
	return !end.After(s.Timer.Since) && row.DueAt.Sub(s.Timer.DueAt(end)).Abs() < time.Millisecond
}
