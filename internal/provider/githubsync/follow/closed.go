package follow

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/provider/poll"
)

// importClosed continues the import of closed items, with what polls and people leave of the rate limit.
func (t *turn) importClosed(ctx context.Context) error {
	s := closedSource{source{turn: t, byName: make(map[string]*repository)}}
	for i := range t.repos {
		if r := &t.repos[i]; r.listed && !r.Archived {
			s.byName[r.FullName] = r
		}
	}
	c := inbound.ClosedImport{Feed: t.feed(), Source: s, Interval: t.Interval(), Note: t.Note}
	again, err := c.Run(ctx)
	t.Again = inbound.Sooner(again, t.Again)
	return poll.Classify(err)
}

// closedSource is GitHub's inbound.ClosedSource.
type closedSource struct{ source }

func (s closedSource) SettledUntil(repo string) time.Time {
	r := s.byName[repo]
	polled := r != nil && s.imported(r) && !s.failed[r.ID]
	if !polled || !s.mayReadBacklog() {
		return time.Time{}
	}
	return s.place(r.ID).Since
}

func (s closedSource) ClosedItems(ctx context.Context, repo, cursor string) (items []provider.ClosedItem, next string, _ error) {
	r := s.byName[repo]
	c, err := s.client(ctx, repo)
	if err != nil {
		return nil, "", err
	}
	asked := s.Store.Now()
	page, next, err := listIssues(ctx, c, repo, githubapi.IssueQuery{State: stateClosed, Next: cursor})
	if err != nil && !disabled(err) {
		return nil, "", err
	}
	var found []*githubsync.Found
	for i := range page {
		if f := (&githubsync.Found{Repository: r.Repository, Issue: &page[i], At: asked, Since: asked}); s.wants(f) {
			found = append(found, f)
		}
	}
	if _, err := s.cardIDs(ctx, found...); err != nil {
		return nil, "", err
	}
	if err := s.readOwnPulls(ctx, found); err != nil {
		return nil, "", err
	}
	for _, f := range found {
		report := f.Report(s.Hook.TenantID, s.mapping(r, f), githubapi.Details{})
		items = append(items, provider.ClosedItem{Report: report, ClosedAt: f.Issue.ClosedAt})
	}
	return items, next, nil
}

// wants leaves the project's items and the skipped issues to the polls, which give them ordinary cards.
func (s closedSource) wants(f *githubsync.Found) bool {
	locked := f.Issue.Locked != nil && *f.Issue.Locked
	if locked || f.Issue.State != stateClosed || !s.getsCard(f) {
		return false
	}
	return s.items[f.Repository.ID][f.Number()] == nil && !s.skips(f.Repository.ID, f.Number())
}
