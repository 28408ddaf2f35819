package undo

import (
	"context"
	"math"
	"slices"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// countGone lists the trigger's changes of the page's deleted cards as left. An application's archived card is deleted too.
func (p *page) countGone(ctx context.Context, out *Summary) error {
	if len(p.gone) == 0 {
		return nil
	}
	logged, err := history.ByCard(bytelimit.Bare(ctx), p.Store, p.TenantID, p.gone, p.From, math.MaxInt)
	if err != nil {
		return err
	}
	for _, id := range p.gone {
		if slices.ContainsFunc(logged[id], p.isHandled) {
			continue
		}
		edits := slices.DeleteFunc(logged[id], func(e trigger.Event) bool {
			return e.Source != trigger.SourceBoard || e.Before == nil || e.After == nil
		})
		slices.Reverse(edits)
		if len(edits) > 0 && p.selects(&tracker.Card{ID: id}, edits) {
			p.leaveGone(ctx, edits, out)
		}
	}
	return nil
}

// leaveGone lists the values that the trigger has changed among the edits of one deleted card.
func (p *page) leaveGone(ctx context.Context, edits []trigger.Event, out *Summary) {
	last := &edits[len(edits)-1]
	card := &tracker.Card{BoardID: last.BoardID}
	on := boardOf(p.boards, card)
	var result Summary
	l := newLedger(edits)
	for _, k := range l.keys() {
		if i := slices.IndexFunc(l[k], func(c change) bool { return p.isOwn(c.origin) }); i >= 0 {
			value := cardValue(card, on, k, l[k][i])
			value.Card = last.Card
			result.leave(value, "the card was archived or deleted since")
		}
	}
	if result.CardsLeft == 0 {
		return
	}
	result.useNames(display.On(declared.NamesOf(ctx, p.Store, p.TenantID, display.Boards{card.BoardID: on}), card.BoardID))
	out.addCards(&result)
	out.setTitle(last.Card, last.After.Title)
}
