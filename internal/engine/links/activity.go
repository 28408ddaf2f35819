package links

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// trackFeedbackOn is Card.TrackFeedback, and also records pushes and reviews as the card's activity. Those without
// an event of their own get one only if it could start an idle timer.
func (l Links) trackFeedbackOn(ctx context.Context, card *tracker.Card, pr *tracker.PullRequest, now time.Time) (_ *tracker.BoardEvent, changed bool, _ error) {
	event, changed := card.TrackFeedback(pr)
	if event != nil {
		return event, true, nil
	}
	activity, active := card.TrackPullActivity(pr, now)
	if activity == nil {
		return nil, changed || active, nil
	}
	subs, err := l.Store.Subscriptions().List(ctx, card.TenantID)
	if !slices.ContainsFunc(subs, func(s trigger.Subscription) bool { return s.IdleTimed() && !s.Disabled }) {
		activity = nil
	}
	return activity, true, err
}
