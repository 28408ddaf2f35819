package follow

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/githubapi"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/server/github"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

func (f *Poller) shared() *inbound.Cards { return &inbound.Cards{Store: f.Store, Board: f.Board} }

// details reads the comments and blockers of up to githubapi.RecentMax issues, as far as the hook uses them.
func (t *turn) details(ctx context.Context, c *githubapi.Client, nodeIDs []string, since time.Time) ([]githubapi.Details, error) {
	if !t.Hook.ReadsComments() && !t.Hook.Blockers {
		return make([]githubapi.Details, len(nodeIDs)), nil
	}
	return c.Details(ctx, nodeIDs, githubapi.DetailsQuery{Comments: t.Hook.ReadsComments(), Blockers: t.Hook.Blockers, Since: since})
}

// importDetails gives imported cards their blockers and latest comments, which fire nothing.
func (t *turn) importDetails(ctx context.Context, found []*github.Found) error {
	if !t.Hook.ReadsComments() && !t.Hook.Blockers {
		return nil
	}
	for some := range slices.Chunk(found, githubapi.RecentMax) {
		c, err := t.client(ctx, some[0].Repository.FullName)
		if err != nil {
			return err
		}
		ids := make([]string, len(some))
		for i, f := range some {
			ids[i] = f.Issue.NodeID
		}
		at := t.Store.Now()
		details, err := t.details(ctx, c, ids, at)
		if err != nil {
			return err
		}
		for i := range details {
			since := t.place(some[i].Repository.ID).Since // later comments are left to the comparison
			cardID := some[i].CardID(t.Hook.TenantID)
			if len(details[i].Blockers) > 0 {
				if err := t.setBlockers(ctx, cardID, details[i].Blockers, at); err != nil {
					return err
				}
			}
			if err := t.addComments(ctx, cardID, some[i], details[i].Comments, since, since.Add(-time.Second)); err != nil {
				return err
			}
		}
	}
	return nil
}

// applyAll changes a card as the missing webhooks would have, with the details that were read at a time.
// Blockers come before any event is relayed, so that a launch waits for them.
func (t *turn) applyAll(ctx context.Context, r *repository, g gap, details *githubapi.Details, since, at time.Time) error {
	cardID := g.CardID(t.Hook.TenantID)
	err := t.setBlockers(ctx, cardID, details.Blockers, at)
	if err == nil {
		err = t.apply(ctx, r, g, details.Blockers)
	}
	if err == nil && g.card == nil { // a webhook may have created the card meanwhile
		err = t.setBlockers(ctx, cardID, details.Blockers, at)
	}
	if err != nil {
		return err
	}
	return t.addComments(ctx, cardID, g.Found, details.Comments, since, cmp.Or(g.Until, t.SeenAt))
}

// linkComments adds people's comments on changed pull requests to the cards that those are linked to.
func (t *turn) linkComments(ctx context.Context, c *githubapi.Client, r *repository, found []*github.Found) error {
	if !t.Hook.ReadsComments() || !t.Hook.LinkPullRequests || r.PullsDenied {
		return nil
	}
	for _, f := range found {
		if f.Issue.PullRequest == nil {
			continue
		}
		cards, err := engine.Links{Store: t.Store}.Cards(ctx, t.Hook.TenantID, github.PullURL(r.HTMLURL, f.Issue.Number))
		if err != nil {
			return &poll.StoreError{Err: err}
		}
		if len(cards) == 0 {
			continue
		}
		since := f.Since.Add(-overlap)
		details, err := c.Details(ctx, []string{f.Issue.NodeID}, githubapi.DetailsQuery{Comments: true, Since: since})
		if err != nil {
			return err
		}
		comments := slices.DeleteFunc(details[0].Comments, func(c githubapi.IssueComment) bool { return c.By.Bot || provider.IsReviewBot(t.Hook, c.By.Login) })
		for _, card := range cards {
			if err := t.addComments(ctx, card.ID, f, comments, since, f.Until); err != nil {
				return err
			}
		}
	}
	return nil
}

// addComments adds the comments up to a time that a card lacks. Those from before since fire nothing.
func (t *turn) addComments(ctx context.Context, cardID string, f *github.Found, comments []githubapi.IssueComment, since, until time.Time) error {
	if len(comments) == 0 {
		return nil
	}
	card, err := tracker.CardGet(ctx, t.Store, t.Hook.TenantID, cardID)
	var stored []tracker.Comment
	if err == nil {
		stored, err = t.Store.CardComments(ctx, card.TenantID, card.ID)
	}
	m := github.NewMapping(t.Hook, t.HookFollow)
	var history []provider.Action
	if cardID == f.CardID(t.Hook.TenantID) { // and not a card that a pull request is linked to
		history = f.Actions(&m)
	}
	for i := 0; err == nil && i < len(comments); i++ {
		comment, ok := f.Comment(t.Hook.ID, &comments[i])
		if !ok || !t.Hook.TakesComment(comment.Body) || comment.At.After(until) || card.HasComment(stored, &comment) {
			continue
		}
		c := inbound.Comment{Edited: comments[i].Edited, History: history, Mapping: mirror.Mapping(m)}
		c.TrackerComment = board.TrackerComment{Comment: comment, Quiet: comment.At.Before(duration.Later(since, t.CommentsSince))}
		if !c.Quiet || !comment.ByOutsider() { // an import does not look up the whole public
			c.Trust = t.Trust
		}
		var changed tracker.Changed
		if changed, err = c.AddTo(ctx, t.shared(), card); changed.Event != nil && !c.Quiet && !c.Edited {
			t.CountMissed()
		}
	}
	return t.cardError(f, err)
}

// cardError returns how an error of a card's change ends the turn; nil if the turn continues.
func (t *turn) cardError(f *github.Found, err error) error {
	switch {
	case err == nil, errors.Is(err, tracker.ErrNotFound):
		return nil
	case errors.As(err, new(*tracker.FieldError)):
		t.Note(nameOf(f), err)
		return nil
	case errors.As(err, new(*trigger.LaunchError)): // of the look-up of an author
		return err
	}
	return &poll.StoreError{Err: err}
}
