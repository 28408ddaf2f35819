package undo

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/triggerd/triggerd/internal/loop"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// restartTimers starts the timers in the next page of the trigger's discarded rows again. Otherwise the corrected
// trigger would never act on the cards that the wrong one had yet to reach.
func (u *Undo) restartTimers(ctx context.Context) error {
	sub, err := u.subscription(ctx)
	if err != nil {
		return err
	}
	if sub == nil || sub.Do == nil || sub.Timer.ID == "" {
		u.passRows(nil)
		return nil
	}
	rows, err := u.nextRows(ctx, sub, trigger.StateDiscarded)
	if err != nil {
		return err
	}
	seqs := make(map[string]int64) // of the rows' events, by card
	for i := range rows {
		if row := &rows[i]; sub.Timer.Owns(row) && !row.UpdatedAt.Before(u.Since) && !discardedByPerson(row) {
			seqs[row.CardID] = row.EventSeq
		}
	}
	if err := u.startTimers(ctx, sub, seqs); err != nil {
		return err
	}
	u.passRows(rows)
	return nil
}

func discardedByPerson(row *trigger.Effect) bool {
	return slices.ContainsFunc(row.History, func(h trigger.HistoryEntry) bool { return h.Action == trigger.ActionDiscard && h.Note != note })
}

// startTimers appends one event for each card and seq, however often it is called. The tail tests the conditions.
func (u *Undo) startTimers(ctx context.Context, sub *trigger.Subscription, seqs map[string]int64) error {
	read := loop.WallTime()
	cards, err := board.ReadCards(ctx, u.Store, u.TenantID, slices.Sorted(maps.Keys(seqs)))
	if err != nil {
		return err
	}
	var events []trigger.Event
	for _, card := range cards {
		e := trigger.TimerEvent(sub, card)
		e.EID = fmt.Sprintf("%s:%d", e.EID, seqs[card.ID])
		e.At = u.Store.Now()
		events = append(events, e)
	}
	if _, err = u.Dead.Board.Relay.Append(ctx, u.TenantID, events, read); errors.Is(err, trigger.ErrEventExists) {
		return nil // the card has changed since an earlier undo appended its event
	}
	return err
}
