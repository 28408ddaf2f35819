package follow

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/internal/text/duration"
)

// pollDuringImport applies the changed issues before a turn continues an import, as webhooks would. It moves no stored
// position, so the first comparison after the import reads them again, and reports a repository that fails.
func (t *turn) pollDuringImport(ctx context.Context) error {
	importing := !t.Import.BeganAt.IsZero() && t.Import.EndedAt.IsZero()
	if !importing || !t.Fast {
		t.polledUntil = nil
		return nil
	}
	if t.polledUntil == nil {
		t.polledUntil = make(map[int64]time.Time)
	}
	byToken := make(map[string][]githubapi.Repository)
	for i := range t.repos {
		owner := ""
		if t.Hook.AppID != 0 { // an App has a token for each
			owner = ownerOf(t.repos[i].FullName)
		}
		byToken[owner] = append(byToken[owner], t.repos[i].Repository)
	}
	for owner, repos := range byToken {
		switch err := t.pollEarly(ctx, owner, repos); {
		case errors.Is(err, poll.ErrLater):
			return nil // the import still gets a page
		case err != nil && !skippable(ctx, err):
			return err
		}
	}
	return nil
}

// pollFrom returns from when on pollDuringImport lists the issues of a repository.
func (t *turn) pollFrom(id int64) time.Time {
	return duration.Later(t.polledUntil[id], t.place(id).At)
}

func (t *turn) notePolled(id int64, until time.Time) {
	t.polledUntil[id] = duration.Later(t.polledUntil[id], until)
}

// pollEarly reads each changed repository, beginning with the one that is furthest behind.
func (t *turn) pollEarly(ctx context.Context, owner string, repos []githubapi.Repository) error {
	c, err := t.client(ctx, owner)
	if err != nil {
		return err
	}
	slices.SortStableFunc(repos, func(a, b githubapi.Repository) int { return t.pollFrom(a.ID).Compare(t.pollFrom(b.ID)) })
	changed, err := c.Changed(ctx, repos, t.Hook.PullRequests, t.pollFrom(repos[0].ID))
	if err != nil {
		return err
	}
	to := t.settled(t.Began)
	for _, r := range repos {
		if !slices.ContainsFunc(changed, func(other githubapi.Repository) bool { return other.ID == r.ID }) {
			t.notePolled(r.ID, to.Add(-window.GitHubOverlap))
			continue
		}
		if err := t.readEarly(ctx, c, t.repository(r.ID), to); err != nil && !skippable(ctx, err) {
			return err
		}
		if err := t.Pause(ctx); err != nil {
			return err
		}
	}
	return nil
}

// readEarly applies the changed issues of a repository. Its position moves only after a page is applied.
func (t *turn) readEarly(ctx context.Context, c *githubapi.Client, r *repository, to time.Time) error {
	q := githubapi.IssueQuery{Since: t.pollFrom(r.ID)}
	for {
		at := t.Store.Now()
		page, next, err := listIssues(ctx, c, r.FullName, q)
		if err != nil && !disabled(err) {
			return err
		}
		if err := t.applyEarly(ctx, r, page, at, to); err != nil {
			return err
		}
		if next == "" {
			t.notePolled(r.ID, to.Add(-window.GitHubOverlap))
			return nil
		}
		q.Next = next
		t.notePolled(r.ID, page[len(page)-1].UpdatedAt)
		if err := t.pauseAt(ctx, q.Since, t.pollFrom(r.ID)); err != nil {
			return err
		}
	}
}

// applyEarly applies the changes up to a time from a page that was listed at another.
func (t *turn) applyEarly(ctx context.Context, r *repository, page []githubsync.Issue, at, to time.Time) error {
	var found []*githubsync.Found
	for i := range page {
		f := t.changedIssue(r, &page[i], at, to)
		u := t.updateOf(f)
		applied := u != nil && u.explained
		if !applied && !f.Issue.UpdatedAt.Before(f.Since) {
			found = append(found, f)
		}
	}
	if err := t.importEarly(ctx, r, found); err != nil {
		return err
	}
	behind, err := t.behind(ctx, found)
	if err != nil {
		return err
	}
	for some := range slices.Chunk(behind, githubapi.RecentMax) {
		if err := t.catchUp(ctx, r, some); err != nil {
			return err
		}
	}
	return nil
}

// importEarly imports some changed issues before the import reaches them, so that their earlier history fires nothing.
func (t *turn) importEarly(ctx context.Context, r *repository, changed []*githubsync.Found) error {
	if t.imported(r) && !t.awaitsPulls(r) {
		return nil
	}
	var found []*githubsync.Found
	for _, c := range changed {
		f := &githubsync.Found{Repository: r.Repository, Issue: c.Issue, Item: t.items[r.ID][c.Number()], At: c.At, Since: c.At}
		if r.imports(f) && t.getsCard(f) {
			found = append(found, f)
		}
	}
	progress := t.Import // the import counts them when it reaches them
	err := t.create(ctx, found)
	t.Import = progress
	return err
}
