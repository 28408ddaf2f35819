package ops

import (
	"cmp"
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// addActive adds the cards beyond the cut of a long column that run or need a person, as for a review.
func (x *Explainer) addActive(ctx context.Context, v *BoardView, ofCard map[string][]*trigger.Effect) error {
	if !v.cut {
		return nil
	}
	listed := make(map[string]bool)
	for i := range v.Columns {
		for j := range v.Columns[i].Cards {
			listed[v.Columns[i].Cards[j].Card.ID] = true
		}
	}
	var ids []string
	for id, rows := range ofCard {
		active := func(row *trigger.Effect) bool { return urgency(row, rows) >= urgentRunning || row.Deferred() }
		if !listed[id] && slices.ContainsFunc(rows, active) {
			ids = append(ids, id)
		}
	}
	cards, err := board.ReadCards(ctx, bytelimit.BareCards(x.store), v.Board.TenantID, ids)
	if err != nil {
		return err
	}
	toReview, err := (&inboxReader{store: x.store, tenantID: v.Board.TenantID}).cardsWithPulls(ctx)
	if err != nil {
		return err
	}
	cards = append(cards, toReview...)
	for i := range v.Columns {
		column := &v.Columns[i]
		for _, card := range cards {
			if !listed[card.ID] && card.BoardID == v.Board.ID && card.ColumnID == column.ID {
				listed[card.ID] = true
				column.Cards = append(column.Cards, CardView{Card: card.Listed()})
			}
		}
		slices.SortFunc(column.Cards, func(a, b CardView) int {
			return cmp.Or(cmp.Compare(a.Card.Position, b.Card.Position), cmp.Compare(a.Card.ID, b.Card.ID))
		})
	}
	return nil
}
