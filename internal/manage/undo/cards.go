package undo

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/model/lockstate"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/internal/text/duedate"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// revertCards ends what the changes among some events have caused, and then reverts each card with one write. It returns
// false if it has to be repeated, because the engine is still working on such a change.
func (u *Undo) revertCards(ctx context.Context, events []trigger.Event, out *Summary) (bool, error) {
	cardIDs := u.cardsOf(events)
	if len(cardIDs) == 0 {
		return true, nil
	}
	maxBytes := pageBytes
	if len(events) == 1 || len(cardIDs) == 1 { // a shorter page would not help
		maxBytes = math.MaxInt
	}
	p, err := u.readPage(ctx, cardIDs, maxBytes)
	if err != nil {
		return true, err
	}
	if settled, err := p.revert(ctx, out); !settled || err != nil {
		return settled, err
	}
	return true, p.countGone(ctx, out)
}

// revert is revertCards for the cards that exist.
func (p *page) revert(ctx context.Context, out *Summary) (_ bool, err error) {
	if len(p.traces) == 0 {
		return true, nil
	}
	if settled, err := p.endCaused(ctx, out); !settled || err != nil {
		return false, err
	}
	p.traces, err = p.changeEach(ctx, func(t *trace) (*tracker.Card, *tracker.BoardEvent, error) { return t.edit.write(t.card, p.Undo) })
	if err != nil || len(p.traces) == 0 {
		return true, err
	}
	for _, t := range p.traces {
		t.count(out)
	}
	return true, errors.Join(p.countReleased(ctx, out), p.answerWarnings(ctx, out), p.restartMessages(ctx), p.correct(ctx, out))
}

// changeEach applies a change to each card of the page, unless this is a dry run. It returns the traces that the changes
// were computed from. That is repeated after a conflict, so a concurrent change wins too.
func (p *page) changeEach(ctx context.Context, change func(*trace) (*tracker.Card, *tracker.BoardEvent, error)) ([]*trace, error) {
	if p.DryRun {
		return p.traces, nil
	}
	ids := p.cardIDs()
	traces := make([]*trace, len(ids))
	changed, err := p.Dead.Board.ChangeEach(ctx, p.TenantID, ids, func(id string) tracker.Changer {
		i := slices.Index(ids, id)
		return func(card *tracker.Card, _ time.Time) (_ *tracker.Card, _ *tracker.BoardEvent, err error) {
			traces[i] = nil
			if card == nil {
				return nil, nil, nil
			}
			if traces[i], err = p.traceOf(ctx, card); err != nil {
				return nil, nil, err
			}
			return change(traces[i])
		}
	})
	for i := range changed {
		err = cmp.Or(err, changed[i].Err)
	}
	return slices.DeleteFunc(traces, func(t *trace) bool { return t == nil }), err
}

func boardOf(boards []tracker.Board, card *tracker.Card) *tracker.Board {
	if i := slices.IndexFunc(boards, func(b tracker.Board) bool { return b.ID == card.BoardID }); i >= 0 {
		return &boards[i]
	}
	return &tracker.Board{}
}

// reverted returns a card without the selected changes, and lists the values that it has restored or left.
func reverted(card *tracker.Card, l ledger, on *tracker.Board, selected selection) (_ *tracker.Card, result Summary) {
	current := valuesOf(card.Snapshot())
	for _, k := range l.keys() {
		rest, own, latest := l.split(k, on, selected)
		if len(own) == 0 {
			if i := slices.IndexFunc(rest, func(c change) bool { return selected(c.origin) }); i >= 0 {
				value := cardValue(card, on, k, rest[i])
				if latest.Action != nil && !latest.IsUndo() {
					value.Trigger = tracker.NameOf(latest.Actor.ID)
				}
				result.leave(value, ChangedSince(nameOf(latest.Actor)))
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
		case k.Field == history.Assignee && whole.was != "" && isReassigned(card, l, whole, selected):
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
func isReassigned(card *tracker.Card, l ledger, removal change, selected selection) bool {
	if card.External == nil {
		return false
	}
	p := providers.Of(&trigger.HookSpec{Provider: card.External.Provider})
	if p == nil || !p.Info().OneAssignee {
		return false
	}
	for k := range valuesOf(card.Snapshot()) {
		if _, own := splitLatest(l[k], selected); k.Field == history.Assignee && len(own) == 0 {
			return true
		}
	}
	for k, changes := range l {
		_, own := splitLatest(changes, selected)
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
		v.Before = display.Of(on).Column(c.was)
		v.After = display.Of(on).Column(c.is)
	}
	return v
}

func nameOf(actor tracker.Actor) string {
	return cmp.Or(actor.Name, tracker.NameOf(actor.ID), "somebody")
}
