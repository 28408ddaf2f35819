package follow

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// comparePulls applies the pull requests among some changed issues, their feedback and their comments to linked cards.
func (t *turn) comparePulls(ctx context.Context, c *githubapi.Client, r *repository, found []*githubsync.Found) error {
	pulls := changedPulls(ctx, c, found)
	err := t.readChanged(ctx, r, pulls) // an approval fires before its merge
	if err == nil {
		err = t.linkPulls(ctx, c, r, found)
	}
	if err == nil {
		err = t.readChanged(ctx, r, pulls) // those that were just linked
	}
	if err != nil {
		return err
	}
	for _, p := range pulls {
		var err error
		if t.hurried() {
			err = errHurried
		} else {
			err = t.linkComments(ctx, r, p)
		}
		if err := t.skip(ctx, "comments", err, p.Found); err != nil {
			return err
		}
	}
	return nil
}

// linkedURL returns the URL of a changed issue if that is a pull request with a linked card; otherwise "".
func (t *turn) linkedURL(ctx context.Context, r *repository, f *githubsync.Found) (string, error) {
	if f.Issue.PullRequest == nil || !t.Hook.LinkPullRequests || r.PullsDenied {
		return "", nil
	}
	url := githubsync.PullURL(r.HTMLURL, f.Issue.Number)
	if cards, err := (links.Links{Store: t.Store}).Cards(ctx, t.Hook.TenantID, url); err != nil || len(cards) == 0 {
		return "", poll.Classify(err)
	}
	return url, nil
}

// errHidden is the error for a pull request that is in the list of issues, but null in GraphQL.
var errHidden = &trigger.LaunchError{Message: "the token may not read the pull request", Permanent: true}

// linkPulls applies the pull requests among some changed issues to the cards that they are linked to.
// A merge before the issue's Since is no news.
func (t *turn) linkPulls(ctx context.Context, c *githubapi.Client, r *repository, found []*githubsync.Found) error {
	found = slices.DeleteFunc(slices.Clone(found), func(f *githubsync.Found) bool { return f.Issue.PullRequest == nil })
	if !t.Hook.LinkPullRequests || r.PullsDenied || len(found) == 0 {
		return nil
	}
	pulls, err := c.Pulls(ctx, r.FullName, idsOf(found))
	if err != nil {
		return t.skip(ctx, "links", err, found...)
	}
	for i, p := range pulls {
		if err := t.linkPull(ctx, r, found[i], p); err != nil {
			return err
		}
	}
	return nil
}

// linkPull applies one pull request. p is nil if GitHub has not shown it.
func (t *turn) linkPull(ctx context.Context, r *repository, f *githubsync.Found, p *githubapi.Pull) error {
	switch {
	case p == nil:
		return t.skip(ctx, "links", errHidden, f)
	case !p.MergedAt.IsZero() && f.Issue.State != stateClosed:
		return nil // it was merged after the page was read: the next page has its final text
	}
	pr := githubsync.PolledPull(&r.Repository, f.Issue, p).Report(t.Hook)
	beforeConnection := pr.State == tracker.PullOpen && pr.Predates(t.PullsSince.Truncate(time.Second))
	pr.Old = beforeConnection || pr.Predates(f.Since.Add(-window.GitHubOverlap))
	if _, err := (links.Links{Store: t.Store, Board: t.Board, Hook: t.Hook}).TrackPull(ctx, t.Hook.TenantID, pr); err != nil {
		return &poll.StoreError{Err: err}
	}
	return nil
}
