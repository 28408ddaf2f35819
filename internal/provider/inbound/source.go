package inbound

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// compare continues the comparison of a provider.Tracker's cards with all open issues.
func (h *Handler) compare(ctx context.Context, t *Turn) error {
	c := Comparison{
		Cards: h.Cards, Hook: t.Hook, Mapping: mirror.NewMapping(t.Hook, providers.Of(&t.Hook.HookSpec).Info(), t.Follow),
		Source: trackerSource{t.client, t, h}, Progress: &t.Memory.comparison, Began: t.began, Interval: t.Interval, Note: t.Note,
		ImportBegan: t.Follow.Import.BeganAt,
	}
	c.Locks, _ = t.client.(provider.LockChecker)
	c.Grouper, _ = t.client.(provider.LabelGrouper)
	again, err := c.Run(ctx)
	t.Again = Sooner(again, t.Again)
	return err
}

// trackerSource is the Source of a provider.Tracker.
type trackerSource struct {
	provider.Inventory
	*Turn
	handler *Handler
}

func (s trackerSource) Repositories() []string { return s.Hook.Repositories }

func (s trackerSource) RepositoryOf(card *tracker.Card) string {
	if card.External.PullRequest && !s.Hook.PullRequests {
		return ""
	}
	return s.cursorOf(card.External.Repo).Repository
}

// cursorOf returns the cursor of a repository; the zero value if the hook does not follow it.
func (s trackerSource) cursorOf(repo string) trigger.HookCursor {
	for _, c := range s.Follow.Cursors {
		if strings.EqualFold(c.Repository, repo) {
			return c
		}
	}
	return trigger.HookCursor{}
}

func (s trackerSource) OpenIssues(ctx context.Context, repo, page string) (snapshots []Snapshot, next string, _ error) {
	asked := s.handler.Store.Now()
	reports, next, err := s.client.OpenIssues(ctx, repo, page)
	for i := range reports {
		snapshots = append(snapshots, s.snapshot(&reports[i], asked))
	}
	return snapshots, next, err
}

func (s trackerSource) Locate(ctx context.Context, card *tracker.Card) (Snapshot, error) {
	asked := s.handler.Store.Now()
	report, err := s.client.Locate(ctx, card)
	if err != nil {
		return Snapshot{}, err
	}
	if !s.Hook.Follows(report.Issue.Repo) { // it has moved to another team, and no poll lists it
		return Snapshot{}, provider.ErrIssueHidden
	}
	found := s.snapshot(report, asked)
	found.Import = func(ctx context.Context) error { return s.importIssue(ctx, &report.Issue.External) }
	return found, nil
}

// importIssue gives an issue a card. Nothing that has happened until now is news.
func (s trackerSource) importIssue(ctx context.Context, issue *tracker.External) error {
	asked := s.handler.Store.Now()
	report, err := s.client.Read(ctx, issue, connectedAt(s.Hook, s.Follow, issue.Repo).Truncate(time.Second))
	if report == nil || err != nil {
		return cmp.Or(err, error(&trigger.LaunchError{Message: "the issue is listed, but can't be read"}))
	}
	s.applying.Lock()
	defer s.applying.Unlock()
	a := s.handler.polledApplier(s.Turn, ownPart(report))
	a.news = &provider.Period{Since: asked, CommentsSince: asked}
	return a.apply(ctx, func(now *mirror.Change, card *tracker.Card, _ time.Time) []*mirror.Change {
		if card != nil {
			return nil
		}
		now.Asked = asked.Add(-a.clockLag())
		return []*mirror.Change{now}
	})
}

func (s trackerSource) snapshot(r *provider.Report, asked time.Time) Snapshot {
	out := Snapshot{CardID: provider.CardID(s.Hook, r.Issue.ID)}
	r.Issue.Provider = s.Hook.Provider
	change, err := mirror.SnapshotOf(r)
	if err != nil || !s.Hook.IsOn(r.Issue.URL) {
		return out
	}
	change.Asked = asked
	out.Change = change
	if !isUnread(s.Follow, &r.Issue.External) {
		out.PolledUntil = s.polledUntil(&r.Issue)
	}
	return out
}

// polledUntil returns Snapshot.PolledUntil. The cursor of a quiet repository stays at its newest change, although polls
// have since found that an earlier issue is unchanged.
func (s trackerSource) polledUntil(issue *provider.Issue) time.Time {
	cursor := s.cursorOf(issue.Repo)
	until := s.client.PolledUntil(cursor.Cursor)
	if issue.UpdatedAt.Before(until) {
		return duration.Later(until, cursor.ReadAt.Add(-window.Late))
	}
	return until
}
