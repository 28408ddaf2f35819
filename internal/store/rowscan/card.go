package rowscan

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// underWay are the states of the rows that have neither ended nor failed.
var underWay = slices.DeleteFunc(trigger.States(), func(s trigger.State) bool { return s.Over() || s.Parked() })

// OfCard returns a card's newest rows up to the limit, and then all older rows that are under way, newest first.
// A timer, a run or a held launch can outlast any number of newer rows.
func OfCard(ctx context.Context, store Lister, tenantID, cardID string, view trigger.View, limit int) ([]trigger.Effect, error) {
	q := trigger.EffectQuery{TenantID: tenantID, CardIDs: []string{cardID}, Newest: true, Limit: limit}.Select(view)
	rows, err := store.EffectList(ctx, q)
	if err != nil || len(rows) < limit {
		return rows, err
	}
	q.AfterID = rows[len(rows)-1].ID
	q.States = underWay
	for row, err := range Each(ctx, store, q, nil) {
		if err != nil {
			return nil, err
		}
		if slices.Contains(underWay, row.State) {
			rows = append(rows, *row)
		}
	}
	return rows, nil
}
