package undo

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// isRestricted reports whether the undo is only for some cards.
func (o Options) isRestricted() bool { return len(o.Cards)+len(o.Labels) > 0 }

// selects reports whether the undo is for a card. Its events must include those of the period.
func (u *Undo) selects(card *tracker.Card, events []trigger.Event) bool {
	if len(u.Cards) > 0 && !slices.Contains(u.Cards, card.ID) {
		return false
	}
	isWanted := func(label string) bool { return tracker.ContainsFold(u.Labels, label) }
	if len(u.Labels) == 0 || slices.ContainsFunc(card.Labels, isWanted) {
		return true
	}
	changed := false
	for i := range events {
		e := &events[i]
		changed = changed || u.isOwn(e)
		if changed && e.After != nil && slices.ContainsFunc(e.After.Labels, isWanted) {
			return true
		}
	}
	return false
}

// isSelected reports whether the undo is for the card, or the card is a mirror that has only followed such a card.
func (t *trace) isSelected() bool {
	if t.selects(t.card, t.events) {
		return true
	}
	return len(t.caused) > 0 && !slices.ContainsFunc(t.events, func(e trigger.Event) bool { return t.isOwn(&e) })
}

// selectedRows returns those of the trigger's rows whose cards the undo is for.
func (u *Undo) selectedRows(ctx context.Context, rows []trigger.Effect) ([]trigger.Effect, error) {
	if !u.isRestricted() {
		return rows, nil
	}
	var ids []string
	for i := range rows {
		if id := rows[i].CardID; id != "" && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	if len(ids) == 0 {
		return nil, nil
	}
	cards, err := board.ReadCards(ctx, bytelimit.BareCards(u.Store), u.TenantID, ids)
	if err != nil {
		return nil, err
	}
	histories, err := history.ReadAhead(bytelimit.Bare(ctx), u.Store, u.TenantID, cards, u.From)
	if err != nil {
		return nil, err
	}
	selected := make(map[string]bool)
	for _, card := range cards {
		events, err := histories.Of(ctx, card)
		if err != nil {
			return nil, err
		}
		selected[card.ID] = u.selects(card, events)
	}
	return slices.DeleteFunc(slices.Clone(rows), func(row trigger.Effect) bool { return !selected[row.CardID] }), nil
}

// discards reports whether the undo discards a selected row of the trigger. A timer that is not due stays.
func (u *Undo) discards(sub *trigger.Subscription, row *trigger.Effect) bool {
	switch {
	case row.Job() != trigger.JobDo:
		return false
	case u.isRestricted():
		return row.Timer == "" || !row.DueAt.After(u.Store.Now())
	}
	return row.Fate(sub).State == trigger.StateDiscarded
}
