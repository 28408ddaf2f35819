package ops

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/service/history"
	"github.com/triggerd/triggerd/internal/service/rowscan"
	"github.com/triggerd/triggerd/internal/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// deliveryPages is how many pages of the deleted cards' newest rows a log reads.
const deliveryPages = 10

// rowsOfDeleted returns the rows of those keyed cards whose events include a deletion, by card. It reads nothing if
// there is no such card.
func (x *Explainer) rowsOfDeleted(ctx context.Context, tenantID string, eventsByCard map[string][]trigger.Event) (map[string][]trigger.Effect, error) {
	q := trigger.EffectQuery{TenantID: tenantID, WithFeed: true, Newest: true, Limit: logSkipPage}.Select(trigger.ViewSummary)
	for cardID, events := range eventsByCard {
		if slices.ContainsFunc(events, func(e trigger.Event) bool { return e.Kind == tracker.KindDeleted && e.OfKeyedCard() }) {
			q.CardIDs = append(q.CardIDs, cardID)
		}
	}
	byCard := make(map[string][]trigger.Effect)
	if len(q.CardIDs) == 0 {
		return byCard, nil
	}
	for row, err := range rowscan.Each(ctx, x.store, q, &rowscan.Limit{Pages: deliveryPages}) {
		if err != nil {
			return nil, err
		}
		byCard[row.CardID] = append(byCard[row.CardID], *row)
	}
	return byCard, nil
}

// markUndelivered says whether the entry's card was deleted before the change reached its application.
func (e *LogEntry) markUndelivered(delivery history.Delivery) {
	if len(delivery.Rows) == 0 || len(e.Refused) > 0 {
		return
	}
	for at := range delivery.Events {
		if action := delivery.Events[at].Action; action != nil && action.Effect == e.ID && delivery.Undelivered(at) {
			e.Undelivered = true
			e.Changed += " (" + wording.Undelivered + ")"
			return
		}
	}
}
