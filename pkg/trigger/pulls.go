package trigger

import (
	"context"

	"github.com/triggerd/triggerd/pkg/tracker"
)

// OpenPullIndex finds the pull requests to poll.
type OpenPullIndex interface {
	// CardsWithOpenPulls returns the cards that have a link in the state tracker.PullOpen and are not
	// deleted, in any order: up to limit of them, or all for 0. Only their ID, BoardID, ColumnID, Links and
	// Pulls are certain to be set, and of those not Fired.
	CardsWithOpenPulls(ctx context.Context, tenantID string, limit int) ([]tracker.Card, error)
}
