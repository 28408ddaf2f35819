package waiting

import (
	"context"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/timers"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Retiring a declared board ends its timers, and its return starts them from zero (W17, waits). FollowSwitch writes
// that. The announcer and the worker test it again for each due timer, because a tail that lags can add rows later.

// FollowSwitch applies the retirement or the return of a board, or else a change of its terminal labels, to the timers
// of its cards. It may be repeated, also after a later switch.
func FollowSwitch(ctx context.Context, store trigger.Store, b *board.Board, on *tracker.Board) error {
	subs, err := store.Subscriptions().List(ctx, on.TenantID)
	if err != nil {
		return fmt.Errorf("list the timers of board %s: %w", on.Name(), err)
	}
	s := boardSwitch{Waits: &Waits{Store: store, Relay: b.Relay}, cards: b, on: on}
	follow := s.follow
	if !on.Declared.TimersPending { // a switch ends or starts all timers
		follow = s.followLabels
	}
	for i := range subs {
		sub := &subs[i]
		appliesToBoard := sub.On.BoardID == "" || sub.On.BoardID == on.ID
		if !sub.Timed() || sub.Timer.ID == "" || sub.Disabled || !appliesToBoard {
			continue
		}
		if err := follow(ctx, sub); err != nil {
			return fmt.Errorf("update the timers of trigger %s on board %s: %w", sub.Name(), on.Name(), err)
		}
	}
	return nil
}

type boardSwitch struct {
	*Waits
	cards *board.Board
	on    *tracker.Board
}

// follow visits the board's cards that may have the subscription's timer.
func (s boardSwitch) follow(ctx context.Context, sub *trigger.Subscription) error {
	onBoard := *sub
	onBoard.On.BoardID = s.on.ID
	m := match.Stored(&onBoard)
	change := s.changeOfRows(sub)
	for at := (trigger.Backfill{}); !at.Done; {
		cards, next, err := nextCards(ctx, s.Store, m, at, rows.PageSize)
		if err != nil {
			return err
		}
		at = next
		var changes []rowChange
		var onIt []*tracker.Card
		for _, card := range cards {
			if card.BoardID == s.on.ID {
				change.cardID = card.ID
				changes = append(changes, change)
				onIt = append(onIt, card)
			}
		}
		if err := changeRows(ctx, s.Store, sub.TenantID, changes); err != nil {
			return err
		}
		if !s.on.IsRetired() {
			if err := s.restart(ctx, sub, onIt); err != nil {
				return err
			}
		}
	}
	return nil
}

// changeOfRows ends the waiting timers of a retired board. After a return, it postpones those that are left: the tail
// then keeps such a row in place of the new one.
func (s boardSwitch) changeOfRows(sub *trigger.Subscription) rowChange {
	now := s.Store.Now()
	due := dueAfterSwitch(sub, s.on)
	if s.on.IsRetired() {
		return rowChange{step: new(ended(trigger.OutcomeNoLongerMatches).Step(now)), applies: func(row *trigger.Effect, _ []trigger.Effect) bool {
			return row.SubscriptionID == sub.ID && row.Timer != "" && row.Reason.AwaitsTime() && !row.DueAt.After(due)
		}}
	}
	step := trigger.WaitResult{Fate: notDue, CheckAt: due, Postponed: true}.Step(now)
	return rowChange{step: &step, applies: func(row *trigger.Effect, _ []trigger.Effect) bool {
		return row.SubscriptionID == sub.ID && row.Reason.AwaitsTime() && PredatesReturn(row, sub, s.on)
	}}
}

func (s boardSwitch) restart(ctx context.Context, sub *trigger.Subscription, cards []*tracker.Card) error {
	if err := s.relayPending(ctx, sub.TenantID, cards); err != nil {
		return err
	}
	seqs := make(map[string]int64, len(cards))
	for _, card := range cards {
		seqs[card.ID] = -s.on.Declared.Version // negative, so that it equals the seq of no other restart
	}
	return timers.Restart(ctx, s.cards, sub, seqs)
}

// dueAfterSwitch returns when a timer is due that starts at the board's latest retirement or return.
func dueAfterSwitch(sub *trigger.Subscription, on *tracker.Board) time.Time {
	delay, _ := sub.Delay() // it was validated when it was saved
	return on.Declared.SwitchedAt.Add(delay).Truncate(time.Millisecond)
}

// PredatesReturn reports whether a timer still counts from before its board was brought back. on may be nil.
func PredatesReturn(row *trigger.Effect, sub *trigger.Subscription, on *tracker.Board) bool {
	if row.Timer == "" || !on.IsDeclared() || on.IsRetired() {
		return false
	}
	return row.Event.At.Before(on.Declared.SwitchedAt) && row.DueAt.Before(dueAfterSwitch(sub, on))
}
