package follow

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/githubapi"
	"github.com/triggerd/triggerd/pkg/server/github"
	"github.com/triggerd/triggerd/pkg/server/github/internal/lookup"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func isPull(f *github.Found) bool { return f.Issue != nil && f.Issue.PullRequest != nil }

// readOwnPulls completes the pull requests among some issues of a repository, in batches. If that fails, package inbound
// reads them one by one. The error is nil if the turn continues.
func (t *turn) readOwnPulls(ctx context.Context, found []*github.Found) error {
	_, err := t.readSummaries(ctx, found)
	return err
}

// summaries has what was read of some pull requests.
type summaries map[*github.Found]*githubapi.PullDetails

// readSummaries is readOwnPulls, and also returns what it has read.
func (t *turn) readSummaries(ctx context.Context, found []*github.Found) (summaries, error) {
	read := make(summaries)
	pulls := slices.DeleteFunc(slices.Clone(found), func(f *github.Found) bool { return !isPull(f) })
	for some := range slices.Chunk(pulls, githubapi.PullsMax) {
		if err := t.readPullBatch(ctx, some, read); err != nil && !skippable(ctx, err) {
			return nil, err
		}
	}
	return read, nil
}

func (t *turn) readPullBatch(ctx context.Context, pulls []*github.Found, read summaries) error {
	repo := pulls[0].Repository
	c, err := t.client(ctx, repo.FullName)
	if err != nil {
		return err
	}
	batch, err := c.PullSummaries(ctx, repo, idsOf(pulls))
	if err != nil {
		return err
	}
	for i, summary := range batch {
		if summary == nil {
			continue
		}
		own, err := lookup.OwnPull(ctx, c, t.Hook, summary, t.reviewsSince(pulls[i]))
		if err != nil {
			return err
		}
		pulls[i].SetPull(own)
		read[pulls[i]] = summary
	}
	return nil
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
