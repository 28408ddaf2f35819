package webhook

import (
	"cmp"
	"context"
	"errors"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/server/github"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// comment adds the comment of an `issue_comment` delivery to its issue's card, and to linked ones.
func (h *Handler) comment(ctx context.Context, d *delivery) (*inbound.Answer, error) {
	if !d.Hook.ReadsComments() {
		return inbound.Ignored("the connection does not use issue_comment: set its field comments, or deselect the event on GitHub")
	}
	comment, issue, err := github.ParseComment(d.Hook.ID, d.Body)
	if err != nil {
		return unusable(err)
	}
	if !d.Hook.TakesComment(comment.Body) {
		return inbound.Ignored("the connection takes only commands to triggerd: set its field comments")
	}
	var answer *inbound.Answer
	add := func(card *tracker.Card) (*inbound.Answer, error) {
		if !comment.Account.IsZero() && h.callsLater(d) {
			var err error
			answer, err = h.Defer(ctx, d.Request, card.ID)
			return answer, err
		}
		otherText := card.Title != mirror.Clean(issue.Issue.Title) || card.Body != issue.Issue.Body
		changed, err := inbound.Comment{
			TrackerComment: board.TrackerComment{Comment: *comment, Trust: h.Trust, BeforeEdit: otherText},
			Seq:            mirror.DeliveryOrder(d.ID),
			Sender:         comment.Actor.ID,
			Mapping:        mirror.Mapping{ClosedColumn: d.Hook.Columns.Closed, NotPlannedColumn: d.Hook.Columns.NotPlanned},
		}.AddTo(ctx, &h.Handler.Cards, card)
		answer = accepted(card, changed.Event)
		if !changed.Written {
			answer.Status = "duplicate"
		}
		return answer, err
	}
	linked, err := h.linkedCards(ctx, d, issue, comment)
	for i := 0; err == nil && i < len(linked); i++ {
		_, err = add(linked[i])
	}
	if err != nil {
		return nil, d.NotStored(err)
	}
	own, err := h.onCard(ctx, d, issue, add)
	return cmp.Or(answer, own), err
}

// linkedCards returns the cards that get a comment because it is on a pull request that is linked to them.
// Bots' comments stay with the pull request, whose author may be an outsider.
func (h *Handler) linkedCards(ctx context.Context, d *delivery, issue *github.IssueDelivery, comment *tracker.Comment) ([]*tracker.Card, error) {
	if issue.Issue.PullRequest == nil || comment.Actor.Kind != tracker.ActorHuman || provider.IsReviewBot(d.Hook, comment.Actor.ID) {
		return nil, nil
	}
	if links, err := h.links(ctx, d); !links {
		return nil, err
	}
	return engine.Links{Store: h.Store}.Cards(ctx, d.Hook.TenantID, github.PullURL(issue.Repository.HTMLURL, issue.Issue.Number))
}

// dependency applies an `issue_dependencies` delivery to the card of the blocked issue.
func (h *Handler) dependency(ctx context.Context, d *delivery) (*inbound.Answer, error) {
	if !d.Hook.Blockers {
		return inbound.Ignored("the connection does not read dependencies: set blockers to enable that")
	}
	change, err := github.ParseDependency(d.Body)
	if err != nil {
		return unusable(err)
	}
	if err := h.former(d.Hook).OfDependency(ctx, change); err != nil {
		return nil, d.NotStored(err)
	}
	return h.onCard(ctx, d, change.Blocked, func(card *tracker.Card) (*inbound.Answer, error) {
		changed, err := h.Board.Edit(ctx, card.TenantID, card.ID, change.Change(d.Hook.ID, d.ID))
		return accepted(card, changed.Event), err
	})
}

// accepted returns the response to a delivery that was applied to a card. event may be nil.
func accepted(card *tracker.Card, event *tracker.BoardEvent) *inbound.Answer {
	answer := &inbound.Answer{Status: trigger.DeliveryAccepted, CardID: card.ID}
	if event != nil {
		answer.Event = string(event.Kind)
	}
	return answer
}

// onCard calls f with the card of an issue. A delivery can overtake the one that creates the card, so a
// missing card is created from the snapshot. f has to relay the card's events.
func (h *Handler) onCard(ctx context.Context, d *delivery, issue *github.IssueDelivery, f func(*tracker.Card) (*inbound.Answer, error)) (*inbound.Answer, error) {
	card, noCard, err := h.cardOf(ctx, d, issue)
	var answer *inbound.Answer
	if card != nil && err == nil {
		answer, err = f(card)
	}
	switch {
	case errors.Is(err, inbound.ErrGone), errors.Is(err, github.ErrDeleted):
		return inbound.Ignored(err.Error())
	case errors.Is(err, github.ErrNoCard), errors.Is(err, tracker.ErrNotFound):
		return inbound.Ignored("the issue has no card")
	case errors.As(err, new(*tracker.FieldError)):
		return unusable(err)
	case err != nil:
		return nil, d.NotStored(err)
	case card == nil:
		return inbound.Ignored(noCard)
	}
	return answer, nil
}

// cardOf returns the card of an issue, or why it has none. Neither a closed issue nor one whose card was
// deleted gets a card this way, because anybody can comment.
func (h *Handler) cardOf(ctx context.Context, d *delivery, issue *github.IssueDelivery) (card *tracker.Card, noCard string, err error) {
	if err := h.former(d.Hook).OfDelivery(ctx, issue); err != nil {
		return nil, "", err
	}
	tenantID := d.Hook.TenantID
	cardID := issue.CardID(tenantID)
	card, err = tracker.CardGet(ctx, h.Store, tenantID, cardID)
	if err == nil && !card.Deleted || err != nil && !errors.Is(err, tracker.ErrNotFound) {
		return card, "", err
	}
	deleted, err := inbound.DeletedSince(ctx, h.Store, tenantID, cardID)
	if err != nil || !deleted.IsZero() || issue.Issue.State == "closed" {
		return nil, "the issue has no card", err
	}
	m, noCard, err := h.scope(ctx, d.Hook, issue)
	if err != nil {
		return nil, "", err
	}
	changed, err := h.apply(ctx, tenantID, m, d.ID, issue)
	return changed.Card, noCard, err
}
