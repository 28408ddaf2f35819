package engine

import (
	"context"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
)

// A replica of 0.5.0 does not match the events of a tenant with newer features, but its API still records them.

// checkManualRun fails a run for which such a replica took a schedule over cards for a plain one.
func (c *candidate) checkManualRun(context.Context) (*Obstacle, error) {
	cardless := c.row.Event.Kind == trigger.KindSubscriptionRun && c.row.CardID == ""
	if cardless && c.sub != nil && c.sub.Sweeps() {
		return nil, rows.Permanent("this run has no cards, because it was requested through an older replica or before an edit: run the trigger again")
	}
	return nil, nil
}

// eventLacksDue reports whether the subscription reads a due date that such a replica has left out of the event.
// Its snapshots have neither a number nor an author.
func (c *candidate) eventLacksDue() bool {
	after := c.row.Event.After
	if after == nil || c.card == nil || c.sub == nil {
		return false
	}
	older := after.Number == 0 && after.Author == ""
	return older && after.Due != c.card.Due && c.sub.DueField() != ""
}
