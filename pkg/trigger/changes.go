package trigger

import (
	"context"
	"time"
)

// Changed reports whether the row's action was applied, and had something to change.
func (o Outcome) Changed() bool { return o.Applied() && o != OutcomeUnchanged }

// ChangeIndex finds a trigger's changes of cards.
type ChangeIndex interface {
	// ChangesList returns the subscription's rows whose Outcome has Changed a card, and whose DoneAt is after a time.
	// They are in ViewStatus, the latest first. It reads no other rows.
	ChangesList(ctx context.Context, tenantID, subscriptionID string, after time.Time, limit int) ([]Effect, error)
}
