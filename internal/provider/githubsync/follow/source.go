package follow

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/githubsync/internal/lookup"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// compareAll continues the comparison of the cards with all open issues.
func (t *turn) compareAll(ctx context.Context) error {
	if len(t.repos) == 0 && (len(t.Hook.Repositories) == 0 || t.Import.BeganAt.IsZero()) {
		return nil
	}
	s := source{turn: t, byName: make(map[string]*repository, len(t.repos))}
	for i := range t.repos {
		s.byName[t.repos[i].FullName] = &t.repos[i]
	}
	c := inbound.Comparison{
		Cards: *t.shared(), Hook: t.Hook, Mapping: mirror.Mapping(githubsync.NewMapping(t.Hook, t.HookFollow)),
		Source: s, Progress: &t.comparison, Began: t.Began, Interval: t.Interval(), Note: t.Note,
		ImportBegan: t.Import.BeganAt,
	}
	again, err := c.Run(ctx)
	t.Again = inbound.Sooner(again, t.Again)
	return poll.Classify(err)
}

// source is GitHub's inbound.Source.
type source struct {
	*turn
	byName map[string]*repository
}

// Repositories includes those that GitHub does not show now, so that their labels don't count as vanished.
func (s source) Repositories() []string {
	names := slices.Sorted(maps.Keys(s.byName))
	for _, named := range s.Named {
		if s.repository(named.ID) == nil {
			names = append(names, named.Name)
		}
	}
	return names
}

func (s source) RepositoryOf(card *tracker.Card) string {
	if s.byName[card.External.Repo] != nil {
		return card.External.Repo
	}
	for name, r := range s.byName { // it may have been renamed
		found := githubsync.Found{Repository: r.Repository, Issue: &githubsync.Issue{Number: card.External.Number}}
		if found.CardID(card.TenantID) == card.ID {
			return name
		}
	}
	return ""
}

func (s source) OpenIssues(ctx context.Context, repo, page string) (_ []inbound.Snapshot, next string, _ error) {
	r := s.byName[repo]
	if r == nil { // it was renamed or removed during the pass
		return nil, "", inbound.ErrNotFollowed
	}
	c, err := s.client(ctx, repo)
	if err != nil {
		return nil, "", err
	}
	asked := s.Store.Now()
	issues, next, err := githubapi.Issues[githubsync.Issue](ctx, c, repo, githubapi.IssueQuery{State: "open", Next: page})
	if err != nil {
		return nil, "", err
	}
	found := make([]*githubsync.Found, len(issues))
	for i := range issues {
		found[i] = &githubsync.Found{Repository: r.Repository, Issue: &issues[i]}
	}
	if _, err := s.cardIDs(ctx, found...); err != nil {
		return nil, "", err
	}
	snapshots := make([]inbound.Snapshot, len(found))
	for i, f := range found {
		snapshots[i] = s.snapshot(f, asked)
	}
	return snapshots, next, nil
}

func (s source) Locate(ctx context.Context, card *tracker.Card) (inbound.Snapshot, error) {
	c, err := s.client(ctx, card.External.Repo)
	if err != nil {
		return inbound.Snapshot{}, err
	}
	asked := s.Store.Now()
	found, err := lookup.Issue(ctx, c, githubsync.FormerCards{Cards: s.Store, Hook: s.Hook}, card)
	if err != nil {
		return inbound.Snapshot{}, err
	}
	out := s.snapshot(found, asked)
	out.Import = func(ctx context.Context) error { return s.importIssue(ctx, found, asked) }
	return out, nil
}

// importIssue gives an issue a card, if the hook still follows it.
func (s source) importIssue(ctx context.Context, f *githubsync.Found, asked time.Time) error {
	r := s.repository(f.Repository.ID)
	f.Item = s.items[f.Repository.ID][f.Number()]
	if r == nil || (!r.listed && f.Item == nil) {
		return nil
	}
	f.Repository = r.Repository
	f.At = asked
	f.Since = asked
	return s.create(ctx, []*githubsync.Found{f})
}

func (s source) Archived(ctx context.Context, repo string) (bool, error) {
	if r := s.byName[repo]; r != nil && r.listed && !s.failed[r.ID] {
		return r.Archived, nil
	}
	c, err := s.client(ctx, repo)
	if err != nil {
		return false, err
	}
	r, err := c.Repository(ctx, repo)
	return r.Archived, err
}

func (s source) Labels(ctx context.Context, repo string) ([]string, error) {
	return lookup.Labels(s.Client).RepositoryLabels(ctx, s.Hook, repo)
}

// snapshot translates an issue. Its status on the project is left to compareItems.
func (s source) snapshot(f *githubsync.Found, asked time.Time) inbound.Snapshot {
	r := &f.Repository
	out := inbound.Snapshot{CardID: f.CardID(s.Hook.TenantID)}
	change, err := mirror.SnapshotOf(f.Report(s.Hook.TenantID, githubsync.Mapping{}, githubapi.Details{}))
	if err != nil {
		return out
	}
	change.Asked = asked
	out.Change = change
	out.PolledUntil = s.since(r.ID, f.Number(), s.place(r.ID).Since).Add(-window.GitHubOverlap)
	return out
}
