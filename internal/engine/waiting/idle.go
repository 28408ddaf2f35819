package waiting

import (
	"context"
	"maps"
	"slices"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// readIdle reads the rows of the cards, if some of the due rows may be replaced or await a warning
// or a connection.
func (w *Waits) readIdle(ctx context.Context, due []trigger.Effect, view *waitView) (err error) {
	q := trigger.EffectQuery{TenantID: due[0].TenantID}
	for i := range due {
		if mayBeReplaced(&due[i]) || waitsToClose(&due[i]) || awaitsConnection(&due[i]) {
			q.CardIDs = append(q.CardIDs, due[i].CardID)
		}
	}
	if len(q.CardIDs) == 0 {
		return nil
	}
	slices.Sort(q.CardIDs)
	q.CardIDs = slices.Compact(q.CardIDs)
	view.rows, err = rows.ByCard(ctx, w.Store, q.Select(trigger.ViewSummary))
	return err
}

// mayBeReplaced reports whether a timer's card can have a second row. After an edit, the tail of version 0.6.0 adds
// one beside the row that the card keeps.
func mayBeReplaced(row *trigger.Effect) bool { return row.Idle != "" || row.Retimed() }

// replaced reports whether another row of the same timer fires, or has fired, in place of a due one. A card
// gets a second row if it has activity while the first is pending or held, or if a stalled tail repeats an old batch.
func replaced(row *trigger.Effect, ofCard []trigger.Effect) bool {
	idleAt := row.Event.At.Add(trigger.Duration(row.Idle, 0))
	return slices.ContainsFunc(ofCard, func(o trigger.Effect) bool {
		switch {
		case o.SubscriptionID != row.SubscriptionID, o.Timer != row.Timer, o.Outcome == trigger.OutcomeNoLongerMatches:
			return false
		case o.Outcome == trigger.OutcomeCardGone: // the card has returned since
			return false
		case o.EventSeq > row.EventSeq:
			return true
		}
		fired := o.State != trigger.StateWaiting && o.State != trigger.StateDiscarded && !o.LaunchAnyway
		return o.EventSeq < row.EventSeq && fired && !o.DueAt.Before(idleAt)
	})
}

// FindTimers sets those of the cards to true that have a waiting row of the subscription's timer.
func FindTimers(ctx context.Context, outbox trigger.EffectOutbox, s *trigger.Subscription, cards map[string]bool) error {
	for cardIDs := range slices.Chunk(slices.Sorted(maps.Keys(cards)), rows.PageSize) {
		q := trigger.EffectQuery{TenantID: s.TenantID, CardIDs: cardIDs, States: []trigger.State{trigger.StateWaiting}}
		for row, err := range rows.Each(ctx, outbox, q.Select(trigger.ViewSummary)) {
			if err != nil {
				return err
			}
			if row.State == trigger.StateWaiting && row.SubscriptionID == s.ID && s.Timer.Owns(row) {
				cards[row.CardID] = true
			}
		}
	}
	return nil
}
