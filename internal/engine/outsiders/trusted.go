package outsiders

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// The tail asks no tracker. If actor.trusted needs a look-up, the tail creates the row when either value would fire
// the subscription, and the worker decides.

// DecideTrustFirst gives such a new row to a worker before it waits for its bot or for an approval.
func DecideTrustFirst(row *trigger.Effect, sub *trigger.Subscription) {
	if row.State.Over() || !rows.TrustDecides(sub, &row.Event) {
		return
	}
	if row.Job().ForBot() {
		row.Lane = trigger.LanePromotions
	}
	if row.Reason == trigger.ReasonApproval {
		row.State = trigger.StatePending
		row.Reason = ""
		row.AnnounceAt = time.Time{}
	}
}

// ResolveTrust gives the row's event the trust that the tracker confirms, if the subscription reads actor.trusted.
// The result is not stored. sub may be nil.
func (s Screen) ResolveTrust(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription) error {
	if !rows.TrustIsOpen(&row.Event) || !rows.ReadsAny(sub, "actor.trusted") {
		return nil
	}
	account := &row.Event.Account
	switch outsider, err := s.IsOutsider(ctx, row.TenantID, *account); {
	case err != nil:
		return rows.Lookup(err)
	case outsider:
		account.Presumed = tracker.Outsider
	default:
		account.Presumed = tracker.Trusted
	}
	return nil
}
