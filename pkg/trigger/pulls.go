package trigger

import (
	"context"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// featurePulls is required by subscriptions that name one of tracker.PullKinds, or read card.open_pull_requests.
const featurePulls = "pull_requests"

// featureReviewed replaces it for tracker.KindReviewed. Older versions match no other subscription with those events.
const featureReviewed = "reviewed"

// featurePullLinked is the same for tracker.KindPullLinked.
const featurePullLinked = "pull_linked"

// OpenPullIndex finds the pull requests to poll.
type OpenPullIndex interface {
	// CardsWithOpenPulls returns the cards that have a link in the state tracker.PullOpen and are not
	// deleted, in any order: up to limit of them, or all for 0. Only their ID, BoardID, ColumnID, Links and
	// Pulls are certain to be set, and of those not Fired.
	CardsWithOpenPulls(ctx context.Context, tenantID string, limit int) ([]tracker.Card, error)
}
