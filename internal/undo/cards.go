package undo

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/internal/service/history"
	"github.com/triggerd/triggerd/internal/text/duedate"
	"github.com/triggerd/triggerd/internal/text/lockstate"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// revertCards reverts each card with one write. That is computed again after a conflict, so a concurrent change wins too.
func (u *Undo) revertCards(ctx context.Context, cardIDs []string, out *Summary) error {
	if len(cardIDs) == 0 {
		return nil
	}
	boards, err := u.Store.Boards().List(ctx, u.TenantID)
	if err != nil {
		return err
	}
	cards, err := board.ReadCards(ctx, u.Store, u.TenantID, cardIDs)
	if err != nil {
		return err
	}
	histories, err := history.ReadAhead(ctx, u.Store, u.TenantID, cards, u.From)
	if err != nil {
		return err
	}
	results := make(map[string]Summary)
	err = u.changeEach(ctx, cardIDs, cards, func(id string) tracker.Changer {
		return func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
			delete(results, id)
			if card == nil {
				return nil, nil, nil
			}
			events, err := histories.Of(ctx, card)
			if err != nil || slices.ContainsFunc(events, u.isHandled) {
				return nil, nil, err
			}
			next, result := u.reverted(card, newLedger(events), boardOf(boards, card))
			results[id] = result
			if result.Cards == 0 {
				return nil, nil, nil
			}
			event := tracker.EventOfChange(tracker.KindOfChange(card, next), card, next)
			event.Actor = u.By
			event.NamesPulls = undoesPullMove(events)
			event.MarkUndo(tracker.ActionRef{Effect: "undo:" + u.ID, Undoes: u.Trigger, Since: u.Since})
			return next, event, nil
		}
	})
	for _, id := range cardIDs {
		out.addCards(new(results[id]))
	}
	return err
}

// isHandled reports whether the event is a change by the trigger on an earlier page, which has reverted the whole card.
func (u *Undo) isHandled(e trigger.Event) bool {
	return u.From < e.Seq && e.Seq <= u.Seq && byDo(&e, u.Trigger, u.Since)
}

// changeEach applies a change to each card. A dry run only computes the changes, from the cards that were read.
func (u *Undo) changeEach(ctx context.Context, cardIDs []string, read []*tracker.Card, of func(cardID string) tracker.Changer) error {
	if u.DryRun {
		for _, card := range read {
			if _, _, err := of(card.ID)(card, u.Store.Now()); err != nil {
				return err
			}
		}
		return nil
	}
	changed, err := u.Dead.Board.ChangeEach(ctx, u.TenantID, cardIDs, of)
	for i := range changed {
		err = cmp.Or(err, changed[i].Err)
	}
	return err
}

func boardOf(boards []tracker.Board, card *tracker.Card) *tracker.Board {
	if i := slices.IndexFunc(boards, func(b tracker.Board) bool { return b.ID == card.BoardID }); i >= 0 {
		return &boards[i]
	}
	return &tracker.Board{}
}

// reverted returns a card without the trigger's changes, and lists the values that it has restored or left.
func (u *Undo) reverted(card *tracker.Card, l ledger, on *tracker.Board) (_ *tracker.Card, result Summary) {
	current := valuesOf(card.Snapshot())
	for _, k := range l.keys() {
		rest, own := splitLatest(l[k], u.Trigger, u.Since)
		if len(own) == 0 {
			if i := slices.IndexFunc(rest, func(c change) bool { return byDo(c.origin, u.Trigger, u.Since) }); i >= 0 {
				result.leave(cardValue(card, on, k, rest[i]), nameOf(rest[len(rest)-1].origin.Actor)+" has changed it since")
			}
			continue
		}
		whole := own[0]
		whole.is = own[len(own)-1].is
		if k.same(whole.was, whole.is) {
			continue
		}
		value := cardValue(card, on, k, whole)
		next := card.Clone()
		switch _, err := k.reversal(whole).Apply(next); {
		case !k.same(current[k], whole.is):
			result.leave(value, "it has changed since")
		case k.Field == history.Column && on.Column(whole.was) == nil:
			result.leave(value, "the column no longer exists")
		case k.Field == history.Assignee && whole.was != "" && u.isReassigned(card, l, whole):
			result.leave(value, "the issue has got another assignee since")
		case err != nil:
			result.leave(value, "the card can't take it: "+err.Error())
		default:
			restoreSetter(next, k, whole)
			card = next
			result.Cards = 1
			result.Restored = append(result.Restored, value)
		}
	}
	return card, result
}

// isReassigned reports whether the card's issue can have only one assignee, and somebody else has set one since a
// removal. That includes an assignee whom the trigger has removed too, and whom the undo restores.
func (u *Undo) isReassigned(card *tracker.Card, l ledger, removal change) bool {
	if card.External == nil {
		return false
	}
	p := providers.Of(&trigger.HookSpec{Provider: card.External.Provider})
	if p == nil || !p.Info().OneAssignee {
		return false
	}
	for k := range valuesOf(card.Snapshot()) {
		if _, own := splitLatest(l[k], u.Trigger, u.Since); k.Field == history.Assignee && len(own) == 0 {
			return true
		}
	}
	for k, changes := range l {
		_, own := splitLatest(changes, u.Trigger, u.Since)
		restored := k.Field == history.Assignee && len(own) > 0 && own[0].was != ""
		if restored && own[0].event.At.After(removal.event.At) {
			return true
		}
	}
	return false
}

// reversal returns the edit that reverts a change of the value.
func (k key) reversal(c change) tracker.Edit {
	var action trigger.CardAction
	for _, f := range actionfield.Of(&action) {
		switch {
		case !f.Makes(history.Key(k), c.was):
		case f.List != nil:
			*f.List = []string{cmp.Or(c.was, c.is)}
		case f.Sets == history.Lock:
			f.Set(cmp.Or(c.was, lockstate.Unlocked))
		default:
			*f.Text = cmp.Or(c.was, duedate.None)
		}
	}
	return actionfield.EditOf(&action)
}

func cardValue(card *tracker.Card, on *tracker.Board, k key, c change) CardValue {
	v := CardValue{Card: card.Name(), Field: k.Field, Before: c.was, After: c.is}
	if k.Field == history.Column {
		v.Before = on.ColumnTitle(c.was)
		v.After = on.ColumnTitle(c.is)
	}
	return v
}

func nameOf(actor tracker.Actor) string {
	return cmp.Or(actor.Name, tracker.NameOf(actor.ID), "somebody")
}
