package plan

import (
	"context"

	"github.com/triggerd/triggerd/internal/store/rowscan"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Nearly every trigger has a max_per_card, and few cards come near it. So a plan counts the trigger's recent rows
// once, and reads a card's own rows only if they may matter.

const (
	dayRowsPage  = 1000
	dayRowsPages = 30
)

// dayRows counts a trigger's stored rows of the last 24 hours.
type dayRows struct {
	byCard map[string]int
	// partial is set if there were too many rows to count.
	partial bool
}

// mayReachCardLimit reports whether the card's stored rows can bring it to the trigger's max_per_card. It assumes
// the lowest default of any bot.
func (p *play) mayReachCardLimit(ctx context.Context, r *rule) bool {
	if p.CardID != "" { // its own rows are fewer
		return true
	}
	if r.lastDay == nil {
		r.lastDay = p.countLastDay(ctx, r)
	}
	stored := r.lastDay.byCard[p.card.ID]
	return r.lastDay.partial || (stored > 0 && stored+len(p.box.rows) >= r.saved.PerCard(nil))
}

func (p *play) countLastDay(ctx context.Context, r *rule) *dayRows {
	day := &dayRows{byCard: make(map[string]int)}
	q := trigger.EffectQuery{TenantID: p.TenantID, EffectFilter: trigger.EffectFilter{SubscriptionID: r.saved.ID}, Newest: true, Limit: dayRowsPage}
	limit := &rowscan.Limit{Pages: dayRowsPages}
	for page, err := range rowscan.Pages(ctx, p.box.source, q.Select(trigger.ViewStatus), limit) {
		for i := range page {
			if p.now.Sub(page[i].CreatedAt) < duration.Day {
				day.byCard[page[i].CardID]++
			}
		}
		// Rows are created in the order of their ids, so those after an old one are old too.
		if p.box.failed(err) != nil || len(page) == 0 || p.now.Sub(page[len(page)-1].CreatedAt) >= duration.Day {
			return day
		}
	}
	day.partial = limit.Reached
	return day
}
