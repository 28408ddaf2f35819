package lookup

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/base/window"
	"github.com/triggerd/triggerd/internal/githubapi"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/server/github"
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
}

func (r Reader) client(ctx context.Context, issue *tracker.External) (*githubapi.Client, error) {
	owner, _, _ := strings.Cut(issue.Repo, "/")
	return r.Client(ctx, r.Hook, owner)
}

// Read implements provider.IssueReader. Once there was a poll, the news begins where the next poll's would.
func (r Reader) Read(ctx context.Context, issue *tracker.External, since time.Time) (*provider.Report, error) {
	hook := r.Hook
	state, err := trigger.HookStateOf(ctx, r.Store, hook.TenantID, trigger.HookFollowID(hook.ID))
	if err != nil {
		return nil, err
	}
	follow := cmp.Or(state.Follow, &trigger.HookFollow{SeenAt: since})
	client, err := r.client(ctx, issue)
	if err != nil {
		return nil, err
	}
	f, err := r.find(ctx, client, follow, issue)
	if err != nil {
		return nil, err
	}
	m, ids, from := github.NewMapping(hook, follow), []string{f.Issue.NodeID}, f.Since.Add(-window.GitHubOverlap)
	recent, err := client.Recent(ctx, ids, cmp.Or(m.Project, &trigger.HookFollow{}).ProjectID, from)
	if err != nil || recent[0] == nil {
		return nil, err
	}
	f.Item = recent[0].Item
	f.History = recent[0].History
	followed := f.Item != nil || follow.Lists(&hook.HookSpec, f.Repository.ID, f.Repository.FullName)
	unwanted := f.Issue.PullRequest != nil && !hook.PullRequests
	m.OnlyExisting = !followed || unwanted || IsTakenOver(follow, f.Repository.ID, f.Repository.FullName)
	if f.Issue.UpdatedAt.Before(from) { // a new comment would have updated the issue
		return f.Report(hook.TenantID, m, githubapi.Details{}), nil
	}
	details, err := client.Details(ctx, ids, githubapi.DetailsQuery{Comments: hook.ReadsComments(), Since: from})
	if err != nil {
		return f.Report(hook.TenantID, m, githubapi.Details{}), err
	}
	report := f.Report(hook.TenantID, m, details[0])
	report.News.CommentsSince = from
	return report, nil
}

// find reads an issue without its history.
func (r Reader) find(ctx context.Context, client *githubapi.Client, follow *trigger.HookFollow, issue *tracker.External) (_ *github.Found, err error) {
	f := &github.Found{At: r.Store.Now(), Issue: new(github.Issue)}
	if f.Repository, err = client.Repository(ctx, issue.Repo); err != nil {
		return nil, err
	}
	if *f.Issue, err = githubapi.Issue[github.Issue](ctx, client, f.Repository.FullName, issue.Number); err != nil {
		return nil, err
	}
	if err := (github.FormerCards{Cards: r.Store, Hook: r.Hook}).OfFound(ctx, f); err != nil {
		return nil, err
	}
	polled := follow.SeenAt
	if at := slices.IndexFunc(follow.Places, func(p trigger.HookPlace) bool { return p.Repository == f.Repository.ID }); at >= 0 {
		polled = follow.Places[at].Since
	}
	f.Since = NewsSince(follow, f.Repository.ID, issue.Number, polled, f.At)
	cards, err := board.ReadCards(ctx, r.Store, r.Hook.TenantID, []string{f.CardID(r.Hook.TenantID)})
	if len(cards) == 0 && !r.Delivered.IsZero() {
		f.Since = github.SinceNew(f.Issue, r.Delivered)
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
		found := &github.Found{Repository: repository, Issue: &github.Issue{Number: b.Number}}
		if err := (github.FormerCards{Cards: r.Store, Hook: r.Hook}).OfFound(ctx, found); err != nil {
			return nil, err
		}
		blockers[i].CardID = found.CardID(r.Hook.TenantID)
		if b.State == "OPEN" {
			blockers[i].Open = &tracker.External{Provider: github.Provider, Repo: repository.FullName, Number: b.Number}
		}
	}
	return blockers, nil
}
