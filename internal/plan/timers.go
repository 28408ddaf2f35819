package plan

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/internal/base/retired"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// Timer is a card's timer that has yet to act.
type Timer struct {
	engine.Selected
	DueAt time.Time
}

// Timers visits the timers that a trigger has once it is saved and enabled now. It is the first step of a plan with
// only that trigger. cardID, if set, selects one card.
func Timers(ctx context.Context, store trigger.Store, s *trigger.Subscription, cardID string, visit func(*Timer)) error {
	saved := *s
	saved.Disabled = false
	saved.Edited(store.Now())
	t, err := readTenant(ctx, Params{Store: store, TenantID: s.TenantID, BoardID: s.On.BoardID, CardID: cardID}, []trigger.Subscription{saved})
	if err != nil {
		return err
	}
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
func (p *play) timer(r *rule) *Timer {
	if retired.Is(p.card) {
		return nil
	}
	for _, row := range p.box.rows {
		_, why, failed := engine.FailedEvaluation(row)
		runs := r.played.Timer.Owns(row) && row.Unsent() && !row.State.Over()
		if !runs && !failed {
			continue
		}
		timer := &Timer{Selected: engine.Selected{Card: p.card, Event: row.Event}, DueAt: duration.Later(row.DueAt, trigger.IdleAt(p.card, row.Idle))}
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
