package engine

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/pkg/trigger"
)

// madeGoodFields are what markMadeGood reads of rows, and what a conditional write needs.
var madeGoodFields = append([]string{
	"kind", "outcome", "subscription_id", "card_id", "made_good_by", "run.started_at", "done_at", "history", "created_at",
}, comparedFields...)

// markMadeGood marks the failed launches that a later run has made good, for the cards of those rows
// that have just failed or succeeded. Each of the two rows is announced after it was written, so
// whichever ends last finds the other. The rows are of one tenant.
func (a *Announcer) markMadeGood(ctx context.Context, rows []trigger.Effect) error {
	var cardIDs []string
	for i := range rows {
		row := &rows[i]
		if row.Kind.Launches() && row.CardID != "" && (row.NeedsRetry() || row.Outcome == trigger.OutcomeSucceeded) && !slices.Contains(cardIDs, row.CardID) {
			cardIDs = append(cardIDs, row.CardID)
		}
	}
	if len(cardIDs) == 0 {
		return nil
	}
	// Most cards have no failure left, and their other rows need not be read.
	q := trigger.EffectQuery{TenantID: rows[0].TenantID, CardIDs: cardIDs, States: []trigger.State{trigger.StateFailed}, Fields: madeGoodFields}
	failed, err := rowsByCard(ctx, a.Runs.Outbox, q)
	q.States = nil
	q.CardIDs = slices.DeleteFunc(cardIDs, func(id string) bool {
		return !slices.ContainsFunc(failed[id], func(row trigger.Effect) bool { return row.NeedsRetry() })
	})
	if err != nil || len(q.CardIDs) == 0 {
		return err
	}
	return updateRows(ctx, a.Runs.Outbox, q, func(row *trigger.Effect, ofCard []trigger.Effect) *trigger.Step {
		for i := range ofCard {
			if ofCard[i].MakesGood(row) {
				return new(trigger.SetField("made_good_by", ofCard[i].ID, trigger.StateFailed))
			}
		}
		return nil
	})
}
