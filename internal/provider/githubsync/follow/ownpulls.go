package follow

import (
	"context"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/githubsync/internal/lookup"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func isPull(f *githubsync.Found) bool { return f.Issue != nil && f.Issue.PullRequest != nil }

// readOwnPulls completes the pull requests among some issues of a repository, in batches. If that fails, package inbound
// reads them one by one. The error is nil if the turn continues.
func (t *turn) readOwnPulls(ctx context.Context, found []*githubsync.Found) error {
	pulls := slices.DeleteFunc(slices.Clone(found), func(f *githubsync.Found) bool { return !isPull(f) })
	for some := range slices.Chunk(pulls, githubapi.PullsMax) {
		if err := t.readPullBatch(ctx, some); err != nil && !skippable(ctx, err) {
			return err
		}
	}
	return nil
}

func (t *turn) readPullBatch(ctx context.Context, pulls []*githubsync.Found) error {
	repo := pulls[0].Repository
	c, err := t.client(ctx, repo.FullName)
	if err != nil {
		return err
	}
	summaries, err := c.PullSummaries(ctx, repo, idsOf(pulls))
	for i := 0; err == nil && i < len(summaries); i++ {
		err = t.setPull(ctx, c, pulls[i], summaries[i])
	}
	return err
}

// setPull completes a pull request with its summary, which may be nil, and with its new reviews.
func (t *turn) setPull(ctx context.Context, c *githubapi.Client, f *githubsync.Found, summary *githubapi.PullDetails) error {
	if summary == nil {
		return nil
	}
	summary, err := t.withCloser(ctx, c, f, summary)
	if err != nil {
		return err
	}
	own, err := lookup.OwnPull(ctx, c, t.Hook, summary, t.reviewsSince(f))
	if err == nil {
		f.SetPull(own)
	}
	return err
}

// togetherMax is for how many issues one query reads both details and summaries. Larger queries can time out.
const togetherMax = 20

// detailsWithPulls is detailsOf and readOwnPulls. It first tries both in one query, which saves a point.
func (t *turn) detailsWithPulls(ctx context.Context, c *githubapi.Client, gaps []*githubsync.Found, since time.Time) ([]githubapi.Details, error) {
	needsBoth := t.Hook.ReadsComments() && slices.ContainsFunc(gaps, isPull)
	if needsBoth && t.failures == 0 && len(gaps) <= togetherMax {
		q := githubapi.DetailsQuery{Comments: true, Blockers: t.Hook.SyncsBlockers(), Since: since, PullsOf: &gaps[0].Repository}
		details, err := c.Details(ctx, idsOf(gaps), q)
		for i := 0; err == nil && i < len(gaps); i++ {
			if isPull(gaps[i]) {
				err = t.setPull(ctx, c, gaps[i], details[i].Pull)
			}
		}
		if !skippable(ctx, err) {
			return details, err
		}
	}
	details, err := t.detailsOf(ctx, c, gaps, since)
	if err != nil {
		return nil, err
	}
	return details, t.readOwnPulls(ctx, gaps)
}

// importPulls gives cards to the open pull requests if pull_requests was turned on after the import. This fires nothing.
func (t *turn) importPulls(ctx context.Context) error {
	if !t.Hook.PullRequests {
		t.WithoutPulls = slices.Clone(t.Imported)
		return nil
	}
	for i := range t.repos {
		r := &t.repos[i]
		if !t.awaitsPulls(r) {
			continue
		}
		if err := t.importPullsOf(ctx, r); err != nil && !t.leave(ctx, r, err) {
			return err
		}
	}
	return nil
}

func (t *turn) awaitsPulls(r *repository) bool {
	return t.Hook.PullRequests && r.listed && has(t.WithoutPulls, r.ID)
}

// importPullsOf imports the pull requests of a repository, from where an earlier turn got to.
func (t *turn) importPullsOf(ctx context.Context, r *repository) error {
	if err := t.importRepository(ctx, r, isPull); err != nil {
		return err
	}
	t.WithoutPulls = slices.DeleteFunc(t.WithoutPulls, func(id int64) bool { return id == r.ID })
	t.Import.Place = trigger.HookPlace{}
	return t.Pause(ctx)
}
