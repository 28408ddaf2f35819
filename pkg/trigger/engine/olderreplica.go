package engine

import (
	"context"

	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
)

// A replica of 0.5.0 does not match the events of a tenant with newer features, but its API still records them.

// checkManualRun fails a run for which such a replica took a schedule over cards for a plain one.
func (c *candidate) checkManualRun(context.Context) (*rows.Obstacle, error) {
	cardless := c.Row.Event.Kind == trigger.KindSubscriptionRun && c.Row.CardID == ""
	if cardless && c.Sub != nil && c.Sub.Sweeps() {
		return nil, rows.Permanent("this run has no cards, because it was requested through an older replica or before an edit: run the trigger again")
	}
	return nil, nil
}

// eventLacksDue reports whether the subscription reads a due date that such a replica has left out of the event.
// Its snapshots have neither a number nor an author.
func (c *candidate) eventLacksDue() bool {
	after := c.Row.Event.After
	if after == nil || c.Card == nil || c.Sub == nil {
		return false
	}
	older := after.Number == 0 && after.Author == ""
	return older && after.Due != c.Card.Due && c.Sub.DueField() != ""
}
