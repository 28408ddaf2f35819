package ops

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/internal/store/rowscan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// deliveryPages is how many pages of the cards' newest rows a log reads.
const deliveryPages = 10

// mayLoseResults reports whether an event deletes a keyed card, or replaces some of its values by an import.
func mayLoseResults(e trigger.Event) bool {
	return e.OfKeyedCard() && (e.Kind == tracker.KindDeleted || len(history.Imported(&e)) > 0)
}

// deliveryRows returns the rows of those cards that may have lost results, by card. It reads nothing if there is no
// such card.
func (x *Explainer) deliveryRows(ctx context.Context, tenantID string, eventsByCard map[string][]trigger.Event) (map[string][]trigger.Effect, error) {
	q := trigger.EffectQuery{TenantID: tenantID, WithFeed: true, Newest: true, Limit: logSkipPage}.Select(trigger.ViewSummary)
	for cardID, events := range eventsByCard {
		if slices.ContainsFunc(events, mayLoseResults) {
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

// markUndelivered says whether the entry's card was deleted or imported before the change reached its application.
func (e *LogEntry) markUndelivered(delivery history.Delivery) {
	if len(delivery.Rows) == 0 {
		return
	}
	for at := range delivery.Events {
		if action := delivery.Events[at].Action; action == nil || action.Effect != e.ID {
			continue
		}
		switch {
		case delivery.ReplacedByImport(at):
			e.Changed += " (" + wording.ReplacedByImport + ")"
		case delivery.Undelivered(at):
			e.Changed += " (" + wording.Undelivered + ")"
		default:
			continue
		}
		e.Undelivered = true
		return
	}
}
