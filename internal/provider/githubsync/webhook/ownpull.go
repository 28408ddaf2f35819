package webhook

import (
	"context"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/inbound"
)

// ownPull applies a delivery about a pull request to the card that the pull request is.
func (h *Handler) ownPull(ctx context.Context, d *delivery) (*inbound.Answer, error) {
	change, err := githubsync.ParseOwnPull(d.Hook, d.Body)
	if err != nil {
		return unusable(err)
	}
	return h.deliverListed(ctx, d, change)
}

// eventOwnReview is the event of a row that repeats a `pull_request_review` delivery only for ownPull.
const eventOwnReview = "pull_request_card_review"

// review records a review as a notice, and applies it to its pull request's card. Each part has its own row.
func (h *Handler) review(ctx context.Context, d *delivery) (*inbound.Answer, error) {
	noticed, err := h.notice(ctx, d)
	if err != nil || d.MayCall || !d.Hook.PullRequests {
		return noticed, err
	}
	part := *d
	part.Request = new(*d.Request)
	part.Event = eventOwnReview
	own, err := h.ownPull(ctx, &part)
	if err != nil || (noticed.Reason != "" && own.Reason == "") {
		return own, err
	}
	return noticed, nil
}

// leavesPullToPolls reports whether a row ends although it has failed again to read the files or reviews of a card.
// Otherwise the card's later comments would wait for them.
func (d *delivery) leavesPullToPolls(report *provider.Report, result inbound.Result) bool {
	polled := len(d.Hook.Owners()) > 0
	hasCard := report.Issue.Pull != nil && result.CardID != ""
	return d.Retry && polled && hasCard
}
