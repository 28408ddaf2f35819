package undo

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/triggerd/triggerd/internal/loop"
	"github.com/triggerd/triggerd/internal/service/history"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// restartTimers starts the timers among the trigger's discarded rows again. Otherwise the corrected
// trigger would never act on the cards that the wrong one had yet to reach.
func (u *Undo) restartTimers(ctx context.Context, sub *trigger.Subscription, rows []trigger.Effect) error {
	if sub.Timer.ID == "" {
		return nil
	}
	seqs := make(map[string]int64) // of the rows' events, by card
	for i := range rows {
		if row := &rows[i]; sub.Timer.Owns(row) && !row.UpdatedAt.Before(u.Since) && !discardedByPerson(row) {
			seqs[row.CardID] = row.EventSeq
		}
	}
	return u.startTimers(ctx, sub, seqs)
}

// restartMessages starts the timers of Slack messages whose conditions hold again after an edit by the undo. The edit
// itself starts no timer of a bot.
func (p *page) restartMessages(ctx context.Context) error {
	if p.DryRun {
		return nil
	}
	timers, err := p.messageTimers(ctx)
	if err != nil || len(timers) == 0 {
		return err
	}
	byCard, err := history.ByCard(ctx, p.Store, p.TenantID, p.cardIDs(), p.From, math.MaxInt)
	if err != nil {
		return err
	}
	for _, m := range timers {
		seqs := make(map[string]int64)
		for cardID, events := range byCard {
			latest := slices.IndexFunc(events, func(e trigger.Event) bool { return m.Breaks(&e) })
			if latest < 0 || !p.isByUndo(&events[latest]) {
				continue
			}
			if holds, _ := m.HoldsFor(&events[latest], events[latest].After); holds {
				seqs[cardID] = events[latest].Seq
			}
		}
		if err := p.startTimers(ctx, m.Subscription(), seqs); err != nil {
			return err
		}
	}
	return nil
}

// messageTimers returns the enabled triggers that send a Slack message after a wait.
func (p *page) messageTimers(ctx context.Context) (timers []*match.Matcher, _ error) {
	bots, err := p.Store.Bots().List(ctx, p.TenantID)
	for i := range p.subs {
		sub := &p.subs[i]
		isSlack := func(b trigger.Bot) bool { return b.ID == sub.BotID && b.KindOf() == trigger.BotSlack }
		if sub.Timed() && !sub.Disabled && slices.ContainsFunc(bots, isSlack) {
			timers = append(timers, p.matcher(sub.ID))
		}
	}
	return timers, err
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
