package ops

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/timers"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/internal/store/rowscan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// SubscriptionDiscard ends the subscription's pause and discards everything that is due and has not
// launched for events up to now: held, pending and waiting rows, and matches that the tail has yet
// to find. Timers that are not due stay, except those of a storm that has caused the pause.
// The discarded timers of a `do` start again, unless the action closes or locks.
//
// It returns how many waiting and held rows that concerns. Of the held ones, it counts those that it discarded
// within some seconds; the lane sweeper discards the rest.
func (dl *DeadLetters) SubscriptionDiscard(ctx context.Context, tenantID, id, by string) (s *trigger.Subscription, discarded int, err error) {
	c, err := dl.SubscriptionEndPause(ctx, tenantID, id, by, true)
	return c.After, c.Rows, err
}

func (dl *DeadLetters) resumeDiscarding(ctx context.Context, r resumption, id string) (c PolicyChange, _ error) {
	waiting, due, err := dl.discardable(ctx, r.tenantID, id)
	if err != nil {
		return c, fmt.Errorf("resume trigger %s: %w", id, err)
	}
	var before *trigger.Subscription // nil if the trigger keeps its pause
	c.After, err = dl.resume(ctx, r, id, func(s *trigger.Subscription, seq int64) bool {
		before = new(*s)
		s.Guard.FromSeq = seq
		s.Guard.DiscardTo = seq
		s.Guard.DiscardedAt = dl.Clock.Now()
		if !s.Guard.StormFrom.IsZero() && s.Guard.StormTo.IsZero() {
			s.Guard.StormTo = stormEnd(s, waiting)
		}
		s.Schedule.NextAt = time.Time{} // its next time is counted from now on
		return true
	})
	if err != nil || before == nil {
		return c, err
	}
	for i := range waiting {
		if row := &waiting[i]; row.Fate(c.After).State == trigger.StateDiscarded && !row.Fate(before).State.Over() {
			c.Rows++
		}
	}
	// The discard is stored, so a caller that hangs up must not keep the timers from starting.
	if err := dl.restartTimers(context.WithoutCancel(ctx), &c, slices.Concat(waiting, due)); err != nil {
		return c, fmt.Errorf("trigger %s is resumed, but its discarded timers could not be started again (disable and enable it): %w", c.After.Name(), err)
	}
	return c, nil
}

// hasActionTimer reports whether a trigger is an enabled timer with a `do`.
func hasActionTimer(s *trigger.Subscription) bool { return s.Do != nil && s.Timer.ID != "" }

// restartTimers starts the timers among the rows again that the discard covers. Otherwise a quiet card would leave its
// policy for good.
func (dl *DeadLetters) restartTimers(ctx context.Context, c *PolicyChange, rows []trigger.Effect) error {
	s := c.After
	if !hasActionTimer(s) || dl.Board == nil {
		return nil
	}
	seqs := make(map[string]int64)
	for i := range rows {
		row := &rows[i]
		if s.Timer.Owns(row) && !row.Reason.AsksPerson() && row.Fate(s).State == trigger.StateDiscarded {
			seqs[row.CardID] = max(seqs[row.CardID], row.EventSeq)
		}
	}
	if len(seqs) == 0 {
		return nil
	}
	if final, err := dl.closesOrLocks(ctx, s); final || err != nil {
		c.TimersEnded = len(seqs)
		return err
	}
	c.TimersRestarted = len(seqs)
	return timers.Restart(ctx, dl.Board, s, seqs)
}

func (dl *DeadLetters) closesOrLocks(ctx context.Context, s *trigger.Subscription) (bool, error) {
	if s.Do.Lock != nil && *s.Do.Lock {
		return true, nil
	}
	boards, boardsErr := dl.Store.Boards().List(ctx, s.TenantID)
	hooks, hooksErr := dl.Store.Hooks().List(ctx, s.TenantID)
	planner := &editplan.Planner{Hooks: hooks, Boards: make(map[string]*tracker.Board)}
	for i := range boards {
		planner.Boards[boards[i].ID] = &boards[i]
	}
	return planner.MayFinish(s), errors.Join(boardsErr, hooksErr)
}

// discardable returns a trigger's waiting rows, and for the timer of a `do` also its pending and held ones.
func (dl *DeadLetters) discardable(ctx context.Context, tenantID, id string) (waiting, due []trigger.Effect, _ error) {
	s, err := dl.Store.Subscriptions().Get(ctx, tenantID, id)
	if err != nil {
		return nil, nil, err
	}
	waiting, err = dl.rowsIn(ctx, tenantID, s.ID, trigger.StateWaiting)
	if err != nil || !hasActionTimer(s) {
		return waiting, nil, err
	}
	// Held rows come last, because a pause holds the others meanwhile.
	pending, pendingErr := dl.rowsIn(ctx, tenantID, s.ID, trigger.StatePending)
	held, heldErr := dl.rowsIn(ctx, tenantID, s.ID, trigger.StateHeld)
	return waiting, slices.Concat(pending, held), errors.Join(pendingErr, heldErr)
}

// rowsIn returns a subscription's rows in a state, with the fields that decide about a discard.
func (dl *DeadLetters) rowsIn(ctx context.Context, tenantID, id string, state trigger.State) (found []trigger.Effect, _ error) {
	filter := trigger.EffectFilter{State: state, SubscriptionID: id}
	q := trigger.EffectQuery{TenantID: tenantID, EffectFilter: filter, Limit: 1000}.Select(trigger.ViewTile)
	for rows, err := range rowscan.Pages(ctx, dl.Outbox, q, nil) {
		if err != nil {
			return found, err
		}
		found = append(found, rows...)
	}
	return found, nil
}

// stormEnd returns the end of the first minute after the storm's beginning in which no more timers started than the
// subscription allows.
func stormEnd(s *trigger.Subscription, waiting []trigger.Effect) time.Time {
	limit := trigger.MaxPerMinuteDefault
	if s.MaxPerMinute != nil {
		limit = *s.MaxPerMinute
	}
	started := make(map[int64]int)
	for i := range waiting {
		started[waiting[i].Event.At.Truncate(time.Minute).Unix()]++
	}
	last := s.Guard.StormFrom.Add(time.Minute)
	for started[last.Unix()] > limit {
		last = last.Add(time.Minute)
	}
	return last.Add(time.Minute)
}
