package trigger

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// Outsiders says what a subscription does with an outsider's event (W15, outsiders).
type Outsiders string

const (
	// OutsidersHold holds the launch until a person releases it.
	OutsidersHold Outsiders = "hold"
	// OutsidersAllow treats outsiders like anyone else. Their edits hold nothing either.
	OutsidersAllow Outsiders = "allow"
	// OutsidersIgnore ends the row without a launch.
	OutsidersIgnore Outsiders = "ignore"
)

// TrustChecker asks an external tracker about a person's access.
type TrustChecker interface {
	// Trust returns the account's trust, or Account.Presumed if the tracker can't be asked or
	// denies the request. After an error, the caller retries.
	Trust(ctx context.Context, tenantID string, a tracker.Account) (tracker.Trust, error)
}

// Approval returns the latest decision with which a person accepted the row's event and the
// card's text, or nil.
func (e *Effect) Approval() *HistoryEntry {
	for i, h := range slices.Backward(e.History) {
		// A replica of an older version records no CardRev.
		if h.CardRev > 0 || h.Action == ActionRelease && h.Reason == ReasonOutsider {
			return &e.History[i]
		}
	}
	return nil
}

// TextApproval returns the approval of the card's text that a person has given by firing, running or releasing
// the row's trigger, if there is one.
func (e *Effect) TextApproval() (tracker.Approval, bool) {
	event := &e.Event
	if job := e.Job(); !job.ForBot() && !job.IsAction() {
		return tracker.Approval{}, false
	}
	if release := e.Approval(); release != nil {
		return tracker.Approval{Rev: max(release.CardRev, event.CardRev)}, true
	}
	manual := event.Kind == KindSubscriptionRun && event.Actor.Kind == tracker.ActorHuman
	return tracker.Approval{Rev: event.CardRev, At: event.TrackerAt}, manual || event.Decides()
}

// approves reports whether the decision accepts the row's event and the card's text. Ending a
// pause does not, nor does retrying a launch or rerunning rows in bulk: nobody was asked about
// the card.
func (d *Decision) approves(row *Effect) bool {
	if row.Reason == ReasonNotPlanned { // this hold precedes the check for outsiders
		return false
	}
	return !d.NoApproval && (d.Action == ActionRelease && row.Reason.AsksPerson() || d.Action == ActionRerun && d.SeenAt.IsZero())
}

// Screening reports whether the row has yet to be checked for outsiders before it enters its
// bot's lane. s is nil if the subscription was deleted.
func (e *Effect) Screening(s *Subscription) bool {
	return e.Lane == LanePromotions && s != nil && s.Mode != ModePromote
}
