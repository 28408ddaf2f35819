package webhook

import (
	"context"
	"errors"
	"time"

	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// comment applies an `issue_comment` delivery to its issue's card, and to linked ones.
func (h *Handler) comment(ctx context.Context, d *delivery) (*inbound.Answer, error) {
	if !d.Hook.ReadsComments() {
		return inbound.Ignored("the connection does not use issue_comment: set its field comments, or deselect the event on GitHub")
	}
	comment, issue, err := githubsync.ParseComment(d.Hook.ID, d.Body)
	if errors.Is(err, githubsync.ErrUnused) {
		if revised, err := githubsync.ParseCommentRevision(d.Body); err == nil {
			return h.deliverComment(ctx, d, revised)
		}
	}
	if err != nil {
		return unusable(err)
	}
	if !d.Hook.TakesComment(comment.Body) {
		return inbound.Ignored("the connection takes only commands to triggerd: set its field comments")
	}
	return h.deliverComment(ctx, d, issue)
}

func (h *Handler) deliverComment(ctx context.Context, d *delivery, issue *githubsync.IssueDelivery) (*inbound.Answer, error) {
	linked, err := h.commentOnLinked(ctx, d, issue)
	if err != nil || linked.Effect != "" {
		return linked, err
	}
	own, err := h.deliverListed(ctx, d, issue)
	if err == nil && own.CardID == "" && linked.CardID != "" {
		return linked, nil
	}
	return own, err
}

// commentOnLinked adds a comment on a pull request to the cards that are linked to it.
func (h *Handler) commentOnLinked(ctx context.Context, d *delivery, issue *githubsync.IssueDelivery) (*inbound.Answer, error) {
	const unlinked = "it is linked to no card"
	if issue.Issue.PullRequest == nil {
		return inbound.Ignored(unlinked)
	}
	links, err := h.links(ctx, d)
	if err != nil {
		return nil, d.NotStored(err)
	}
	report := issue.Report(d.Hook.TenantID, d.ID)
	report.Card.OnlyExisting = !links
	report.Pull = &tracker.PullRequest{URL: githubsync.PullURL(issue.Repository.HTMLURL, issue.Issue.Number)}
	return h.respond(ctx, d, h.feed(d, nil, time.Time{}), report, unlinked)
}

// dependency applies an `issue_dependencies` delivery to the card of the blocked issue.
func (h *Handler) dependency(ctx context.Context, d *delivery) (*inbound.Answer, error) {
	if !d.Hook.SyncsBlockers() {
		return inbound.Ignored("the connection does not read dependencies: set blockers to enable that")
	}
	change, err := githubsync.ParseDependency(d.Body)
	if err != nil {
		return unusable(err)
	}
	if err := h.former(d.Hook).OfDependency(ctx, change); err != nil {
		return nil, d.NotStored(err)
	}
	return h.deliverListed(ctx, d, change.Blocked)
}

// accepted returns the response to a delivery that was applied to a card. event may be nil.
func accepted(card *tracker.Card, event *tracker.BoardEvent) *inbound.Answer {
	answer := &inbound.Answer{Status: trigger.DeliveryAccepted, CardID: card.ID}
	if event != nil {
		answer.Event = string(event.Kind)
	}
	return answer
}
