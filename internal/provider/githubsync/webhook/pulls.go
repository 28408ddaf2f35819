package webhook

import (
	"context"
	"errors"
	"slices"

	enginelinks "github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// pull applies a `pull_request` delivery to the cards that it is linked to, and then to its own.
func (h *Handler) pull(ctx context.Context, d *delivery) (*inbound.Answer, error) {
	if !d.Hook.LinkPullRequests {
		return h.ownPull(ctx, d)
	}
	change, err := githubsync.ParseOwnPull(d.Hook, d.Body)
	if err != nil {
		return unusable(err)
	}
	pull, err := githubsync.ParsePull(d.Body, change)
	if err != nil {
		return unusable(err)
	}
	links, err := h.links(ctx, d)
	var changes []tracker.Changed
	if links && pull != nil {
		changes, err = h.link(ctx, d, pull.Report(d.Hook))
	}
	if err != nil {
		return nil, d.NotStored(err)
	}
	answer, err := h.deliverListed(ctx, d, change)
	if err != nil || answer.CardID != "" || len(changes) == 0 {
		return answer, err
	}
	return accepted(changes[0].Card, changes[0].Event), nil
}

// eventClosedIssues is the event of a row that repeats a `pull_request` delivery, because an issue that the pull
// request closes had no card.
const eventClosedIssues = "pull_request_issues"

// link applies a pull request to the cards that it is linked to.
func (h *Handler) link(ctx context.Context, d *delivery, pull *tracker.PullRequest) ([]tracker.Changed, error) {
	err := h.feed(d, nil, pull.UpdatedAt).AddClosedIssues(ctx, &provider.Report{Pull: pull})
	if errors.Is(err, inbound.ErrLookUp) {
		row := *d.Request
		row.Event = eventClosedIssues
		_, err = h.Defer(ctx, &row, "")
	}
	if err != nil {
		return nil, err
	}
	return enginelinks.Links{Store: h.Store, Board: h.Board, Hook: d.Hook}.TrackPull(ctx, d.Hook.TenantID, pull)
}

// links reports whether the hook links the pull requests of the delivery's repository.
func (h *Handler) links(ctx context.Context, d *delivery) (bool, error) {
	hook, r := d.Hook, d.Repository
	if !hook.LinkPullRequests || r == nil || d.Installation != nil && len(hook.Owners()) == 0 { // anybody can install an App
		return false, nil
	}
	state, err := trigger.HookStateOf(ctx, h.Store, hook.TenantID, trigger.HookFollowID(hook.ID))
	if err != nil {
		return false, err
	}
	follows := hook.Owns(r.FullName) || state.Follow.Lists(&hook.HookSpec, r.ID, r.FullName)
	return follows && takenOver(hook, state.Follow, r) == "", nil
}

// noticed is a card that gets the event of a notice. link is nil for the pull request's own card.
type noticed struct {
	*tracker.Card
	link *tracker.Link
}

// noticedCards returns the cards of the notice's pull requests, and those that are linked to them.
func (h *Handler) noticedCards(ctx context.Context, d *delivery, n *githubsync.Notice) (all []noticed, err error) {
	ids := n.CardIDs(d.Hook.TenantID)
	if len(ids) == 0 {
		return nil, nil
	}
	own, err := h.Store.CardsGet(ctx, d.Hook.TenantID, ids)
	if err != nil {
		return nil, err
	}
	for _, card := range own {
		all = append(all, noticed{Card: card})
	}
	if links, err := h.links(ctx, d); !links {
		return all, err
	}
	for i, url := range n.PullURLs() {
		linked, err := enginelinks.Links{Store: h.Store}.Cards(ctx, d.Hook.TenantID, url)
		if err != nil {
			return nil, err
		}
		for _, card := range linked {
			link := card.Link(url)
			if link == nil {
				continue // it was removed meanwhile
			}
			if at := slices.IndexFunc(own, func(c *tracker.Card) bool { return c.ID == ids[i] }); at >= 0 && link.Reported {
				own[at].Author = tracker.Account{} // a run's pull request is no outsider's on its own card either
			}
			if !slices.ContainsFunc(all, func(c noticed) bool { return c.ID == card.ID }) {
				all = append(all, noticed{card, link})
			}
		}
	}
	return all, nil
}
