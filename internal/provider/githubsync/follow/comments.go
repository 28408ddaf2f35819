package follow

import (
	"context"
	"sync"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/githubsync/internal/lookup"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
)

func (f *Poller) shared() *inbound.Cards {
	return &inbound.Cards{Store: f.Store, Board: f.Board, Labels: lookup.Labels(f.Client)}
}

// details reads the comments and blockers of up to githubapi.RecentMax issues, as far as the hook uses them.
func (t *turn) details(ctx context.Context, c *githubapi.Client, nodeIDs []string, since time.Time) ([]githubapi.Details, error) {
	return c.Details(ctx, nodeIDs, githubapi.DetailsQuery{Comments: t.Hook.ReadsComments(), Blockers: t.Hook.SyncsBlockers(), Since: since})
}

// importDetails gives up to githubapi.RecentMax imported cards their blockers and latest comments, which fire nothing.
func (t *turn) importDetails(ctx context.Context, some []*githubsync.Found) error {
	if !t.Hook.ReadsComments() && !t.Hook.SyncsBlockers() {
		return nil
	}
	c, err := t.client(ctx, some[0].Repository.FullName)
	if err != nil {
		return err
	}
	details, err := t.details(ctx, c, idsOf(some), t.Store.Now())
	if err != nil {
		return err
	}
	for i := range details {
		if len(details[i].Comments)+len(details[i].Blockers) == 0 {
			continue
		}
		since := t.place(some[i].Repository.ID).Since // later comments are left to the comparison
		if err := t.apply(ctx, some[i], details[i], since, since.Add(-time.Second), onlyDetails); err != nil {
			return err
		}
	}
	return nil
}

// changedPull is a changed pull request, with its comments for linked cards.
type changedPull struct {
	*githubsync.Found
	// since is the time from which the comments are news. details reads them at its first call.
	since   time.Time
	details func() ([]githubapi.Details, error)
}

func changedPulls(ctx context.Context, c *githubapi.Client, found []*githubsync.Found) (pulls []changedPull) {
	for _, f := range found {
		if !isPull(f) {
			continue
		}
		q := githubapi.DetailsQuery{Comments: true, Since: f.Since.Add(-window.GitHubOverlap)}
		read := func() ([]githubapi.Details, error) { return c.Details(ctx, []string{f.Issue.NodeID}, q) }
		pulls = append(pulls, changedPull{Found: f, since: q.Since, details: sync.OnceValues(read)})
	}
	return pulls
}

// earlierComments puts a pull request's comments between its reviews.
func (t *turn) earlierComments(ctx context.Context, r *repository, p changedPull) history.Earlier {
	return func(card *tracker.Card, before time.Time) {
		if !t.Hook.ReadsComments() {
			return
		}
		if details, err := p.details(); err == nil { // linkComments reports the error
			report := p.Report(t.Hook.TenantID, t.mapping(r, p.Found), details[0])
			report.News.CommentsSince = p.since
			t.feed().EarlierComments(ctx, githubsync.PullURL(r.HTMLURL, p.Issue.Number), report)(card, before)
		}
	}
}

// linkComments adds people's comments on a changed pull request to the cards that it is linked to.
func (t *turn) linkComments(ctx context.Context, r *repository, p changedPull) error {
	if !t.Hook.ReadsComments() {
		return nil
	}
	url, err := t.linkedURL(ctx, r, p.Found)
	if url == "" {
		return err
	}
	details, err := p.details()
	if err != nil {
		return err
	}
	toLinkedCards := func(report *provider.Report) {
		onlyDetails(report)
		report.Card.OnlyExisting = false
		report.Pull = &tracker.PullRequest{URL: url}
	}
	return t.apply(ctx, p.Found, details[0], p.since, p.Until, toLinkedCards)
}
