package lookup

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// Reader is GitHub's provider.IssueReader.
type Reader struct {
	Store  trigger.Store
	Hook   *trigger.Hook
	Client func(ctx context.Context, hook *trigger.Hook, owner string) (*githubapi.Client, error)
	// Delivered, if set, is the time of a webhook. Of an old issue without a card, nothing earlier is news.
	Delivered time.Time
	// GitHubNow, if set, returns the time on the clock of a hook's GitHub.
	GitHubNow func(hook *trigger.Hook) time.Time
}

// TrackerNow implements provider.TrackerClock.
func (r Reader) TrackerNow() time.Time {
	if r.GitHubNow == nil {
		return time.Time{}
	}
	return r.GitHubNow(r.Hook)
}

func (r Reader) client(ctx context.Context, issue *tracker.External) (*githubapi.Client, error) {
	owner, _, _ := strings.Cut(issue.Repo, "/")
	return r.Client(ctx, r.Hook, owner)
}

// Read implements provider.IssueReader. Once there was a poll, the news begins where the next poll's would.
func (r Reader) Read(ctx context.Context, issue *tracker.External, since time.Time) (*provider.Report, error) {
	s, err := r.begin(ctx, issue, since)
	if err != nil {
		return nil, err
	}
	if found, err := s.readTimeline(ctx, s.from); !found {
		return nil, err
	}
	if s.found.Issue.UpdatedAt.Before(s.from) { // a new comment would have updated the issue
		return s.report(githubapi.Details{}), nil
	}
	details, err := s.readDetails(ctx, githubapi.DetailsQuery{Comments: r.Hook.ReadsComments(), Since: s.from})
	report := s.report(details)
	if err == nil {
		report.News.CommentsSince = s.from
	}
	return report, err
}

// reading is one issue that is being read.
type reading struct {
	hook    *trigger.Hook
	follow  *trigger.HookFollow
	client  *githubapi.Client
	mapping githubsync.Mapping
	found   *githubsync.Found
	// from is the time from which a poll would read the issue's history.
	from time.Time
}

// begin reads an issue without its history. since is as in Read.
func (r Reader) begin(ctx context.Context, issue *tracker.External, since time.Time) (*reading, error) {
	state, err := trigger.HookStateOf(ctx, r.Store, r.Hook.TenantID, trigger.HookFollowID(r.Hook.ID))
	if err != nil {
		return nil, err
	}
	s := &reading{hook: r.Hook, follow: cmp.Or(state.Follow, &trigger.HookFollow{SeenAt: since})}
	if s.client, err = r.client(ctx, issue); err != nil {
		return nil, err
	}
	if s.found, err = r.find(ctx, s.client, s.follow, issue); err != nil {
		return nil, err
	}
	s.mapping = githubsync.NewMapping(s.hook, s.follow)
	s.from = s.found.Since.Add(-window.GitHubOverlap)
	return s, nil
}

// readTimeline adds the history since a time, and the issue's item on the project.
func (s *reading) readTimeline(ctx context.Context, since time.Time) (found bool, _ error) {
	f := s.found
	recent, err := s.client.Recent(ctx, []string{f.Issue.NodeID}, cmp.Or(s.mapping.Project, &trigger.HookFollow{}).ProjectID, since)
	if err != nil || recent[0] == nil {
		return false, err
	}
	f.Item = recent[0].Item
	f.History = recent[0].History
	followed := f.Item != nil || s.follow.Lists(&s.hook.HookSpec, f.Repository.ID, f.Repository.FullName)
	unwanted := f.Issue.PullRequest != nil && !s.hook.PullRequests
	s.mapping.OnlyExisting = !followed || unwanted || IsTakenOver(s.follow, f.Repository.ID, f.Repository.FullName)
	return true, nil
}

func (s *reading) readDetails(ctx context.Context, q githubapi.DetailsQuery) (githubapi.Details, error) {
	details, err := s.client.Details(ctx, []string{s.found.Issue.NodeID}, q)
	if err != nil {
		return githubapi.Details{}, err
	}
	return details[0], nil
}

func (s *reading) report(details githubapi.Details) *provider.Report {
	return s.found.Report(s.hook.TenantID, s.mapping, details)
}

// find reads an issue without its history.
func (r Reader) find(ctx context.Context, client *githubapi.Client, follow *trigger.HookFollow, issue *tracker.External) (_ *githubsync.Found, err error) {
	f := &githubsync.Found{At: r.Store.Now(), Issue: new(githubsync.Issue)}
	if f.Repository, err = client.Repository(ctx, issue.Repo); err != nil {
		return nil, err
	}
	if *f.Issue, err = githubapi.Issue[githubsync.Issue](ctx, client, f.Repository.FullName, issue.Number); err != nil {
		return nil, err
	}
	if err := (githubsync.FormerCards{Cards: r.Store, Hook: r.Hook}).OfFound(ctx, f); err != nil {
		return nil, err
	}
	polled := follow.SeenAt
	if at := slices.IndexFunc(follow.Places, func(p trigger.HookPlace) bool { return p.Repository == f.Repository.ID }); at >= 0 {
		polled = follow.Places[at].Since
	}
	f.Since = NewsSince(follow, f.Repository.ID, issue.Number, polled, f.At)
	cards, err := board.ReadCards(ctx, r.Store, r.Hook.TenantID, []string{f.CardID(r.Hook.TenantID)})
	if len(cards) == 0 && !r.Delivered.IsZero() {
		f.Since = githubsync.SinceNew(f.Issue, r.Delivered)
	}
	return f, err
}

// NewsSince returns from when on the changes of an issue fire, if polls have read those of others up to a time.
func NewsSince(follow *trigger.HookFollow, repository, number int64, polled, now time.Time) time.Time {
	for _, i := range follow.Skipped {
		concerns := i.Repository == repository && (i.Number == number || i.Number == 0)
		if concerns && i.Since.Before(polled) {
			polled = i.Since
		}
	}
	return duration.Later(polled, now.Add(-window.Oldest).Truncate(time.Second))
}

// IsTakenOver reports whether a repository has a name on the hook's list that was another repository's.
func IsTakenOver(follow *trigger.HookFollow, id int64, name string) bool {
	return slices.ContainsFunc(follow.Named, func(r trigger.HookRepository) bool { return r.ID != id && strings.EqualFold(r.Name, name) })
}

// BlockersOf implements provider.IssueReader.
func (r Reader) BlockersOf(ctx context.Context, issue *tracker.External) ([]provider.Blocker, error) {
	client, err := r.client(ctx, issue)
	if err != nil {
		return nil, err
	}
	listed, err := client.BlockersOf(ctx, issue.Repo, issue.Number)
	if listed == nil {
		return nil, err
	}
	blockers := make([]provider.Blocker, len(listed))
	for i, b := range listed {
		repository := githubapi.Repository{ID: b.Repository.DatabaseID, FullName: b.Repository.NameWithOwner, HTMLURL: issue.URL}
		found := &githubsync.Found{Repository: repository, Issue: &githubsync.Issue{Number: b.Number}}
		if err := (githubsync.FormerCards{Cards: r.Store, Hook: r.Hook}).OfFound(ctx, found); err != nil {
			return nil, err
		}
		blockers[i].CardID = found.CardID(r.Hook.TenantID)
		if b.State == "OPEN" {
			blockers[i].Open = &tracker.External{Provider: githubsync.Provider, Repo: repository.FullName, Number: b.Number}
		}
	}
	return blockers, nil
}
