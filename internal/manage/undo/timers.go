package undo

import (
	"context"
	"math"
	"slices"

	"github.com/triggerd/triggerd/internal/engine/timers"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/trigger"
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
	return timers.Restart(ctx, u.Dead.Board, sub, seqs)
}

// restartMessages starts the timers of Slack messages whose conditions hold again after an edit by the undo. The edit
// itself starts no timer of a bot.
func (p *page) restartMessages(ctx context.Context) error {
	if p.DryRun {
		return nil
	}
	messages, err := p.messageTimers(ctx)
	if err != nil || len(messages) == 0 {
		return err
	}
	byCard, err := history.ByCard(ctx, p.Store, p.TenantID, p.cardIDs(), p.From, math.MaxInt)
	if err != nil {
		return err
	}
	for _, m := range messages {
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
		if err := timers.Restart(ctx, p.Dead.Board, m.Subscription(), seqs); err != nil {
			return err
		}
	}
	return nil
}

// messageTimers returns the enabled triggers that send a Slack message after a wait.
func (p *page) messageTimers(ctx context.Context) (found []*match.Matcher, _ error) {
	bots, err := p.Store.Bots().List(ctx, p.TenantID)
	for i := range p.subs {
		sub := &p.subs[i]
		isSlack := func(b trigger.Bot) bool { return b.ID == sub.BotID && b.KindOf() == trigger.BotSlack }
		if sub.Timed() && !sub.Disabled && slices.ContainsFunc(bots, isSlack) {
			found = append(found, p.matcher(sub.ID))
		}
	}
	return found, err
}

func discardedByPerson(row *trigger.Effect) bool {
	return slices.ContainsFunc(row.History, func(h trigger.HistoryEntry) bool { return h.Action == trigger.ActionDiscard && h.Note != note })
}
