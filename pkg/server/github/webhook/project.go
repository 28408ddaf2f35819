package webhook

import (
	"context"
	"errors"
	"net/http"
	"strings"

	"github.com/triggerd/triggerd/internal/githubapi"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/pkg/server/github"
	"github.com/triggerd/triggerd/pkg/server/github/access"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// item moves a card as its item was moved on the hook's project. The delivery names the item only, so
// GitHub is asked which issue it is.
func (h *Handler) item(ctx context.Context, d *delivery) (*inbound.Answer, error) {
	change, err := github.ParseItem(d.Body)
	if err != nil {
		return unusable(err)
	}
	m, err := h.mapping(ctx, d.Hook)
	switch {
	case err != nil:
		return nil, d.NotStored(err)
	case d.Hook.Project == "":
		return inbound.Ignored("the connection follows no project: set its project if the board should")
	case m.Project == nil:
		return inbound.Ignored("the connection's project has not been read yet: its items become cards after that")
	case !change.Concerns(m.Project):
		return inbound.Ignored("it is not about a status on the connection's project")
	case h.callsLater(d):
		return h.Defer(ctx, d.Request, "")
	}
	item, err := h.itemOf(ctx, d.Hook, change)
	if err != nil {
		return nil, unanswered(err)
	}
	if item == nil {
		return inbound.Ignored("the item is gone, or it is a draft")
	}
	issue, noCard := change.For(item, d.Hook.ServerURL()), ""
	switch {
	case item.PullRequest && !d.Hook.PullRequests:
		noCard = noPullRequests
	case !d.Hook.Owns(item.Repository) && !m.Project.Lists(&d.Hook.HookSpec, item.RepositoryID, item.Repository):
		noCard = "the issue does not belong to the project's owner: add " + item.Repository + " to the connection's repositories if it should have a card"
	}
	m.OnlyExisting = noCard != ""
	d.Repository = issue.Repository
	return h.change(ctx, d, m, issue, noCard)
}

// errLookUp says that GitHub has to be asked before the delivery can be applied.
var errLookUp = errors.New("the delivery needs a look-up")

// callsLater reports whether a request to GitHub has to be left to a row.
func (h *Handler) callsLater(d *delivery) bool {
	return !d.MayCall && h.GitHub != nil && d.Hook.HasToken()
}

// unanswered rejects a delivery because GitHub did not answer a question about it.
func unanswered(err error) error {
	return &inbound.Rejection{Status: http.StatusServiceUnavailable, Why: "the issue could not be fetched from GitHub: " + err.Error() + ". Redeliver it, or wait: the next poll finds the change", Cause: err}
}

func (h *Handler) client(ctx context.Context, hook *trigger.Hook, owner string) (*githubapi.Client, error) {
	if h.GitHub == nil {
		return nil, access.ErrNone
	}
	return h.GitHub(ctx, hook, owner)
}

// itemOf asks for the item of a delivery, or for its issue if the item is gone. It returns nil if there
// is no issue.
func (h *Handler) itemOf(ctx context.Context, hook *trigger.Hook, change *github.ItemDelivery) (*githubapi.Item, error) {
	client, err := h.client(ctx, hook, hook.ProjectOwner())
	if err != nil {
		return nil, err
	}
	item, err := client.ProjectItem(ctx, change.ItemID)
	if err != nil || item != nil || change.ContentID == "" {
		return item, err
	}
	return client.Content(ctx, change.ContentID)
}

// merge applies the change to its card. If the delivery alone is not enough for that, it asks GitHub.
func (h *Handler) merge(ctx context.Context, d *delivery, m github.Mapping, change *github.IssueDelivery) (tracker.Changed, error) {
	tenantID := d.Hook.TenantID
	changed, err := h.apply(ctx, tenantID, m, d.ID, change)
	if errors.Is(err, github.ErrNoCard) && h.callsLater(d) {
		return changed, errLookUp
	}
	if errors.Is(err, github.ErrNewStatus) && h.Columns != nil {
		follow, err := h.Columns(ctx, d.Hook)
		if err != nil {
			return changed, unanswered(err)
		}
		m.Project = follow
		if changed, err = h.apply(ctx, tenantID, m, d.ID, change); !errors.Is(err, github.ErrNoCard) {
			return changed, err
		}
	} else if !errors.Is(err, github.ErrNoCard) {
		return changed, err
	}
	found, err := h.find(ctx, d.Hook, m, change)
	if errors.Is(err, inbound.ErrGone) {
		return changed, err
	}
	if err != nil {
		return changed, unanswered(err)
	}
	missed, err := github.Missed(m, nil, found)
	if err != nil {
		return changed, err
	}
	for _, before := range missed {
		if changed, err = h.apply(ctx, tenantID, m, "", before); err != nil {
			return changed, err
		}
	}
	return h.apply(ctx, tenantID, m, d.ID, change)
}

// find asks GitHub for an issue that has no card yet.
func (h *Handler) find(ctx context.Context, hook *trigger.Hook, m github.Mapping, d *github.IssueDelivery) (f *github.Found, err error) {
	f = &github.Found{At: h.Store.Now()}
	repository, number := d.Repository.FullName, d.Issue.Number
	owner, _, _ := strings.Cut(repository, "/")
	client, err := h.client(ctx, hook, owner)
	if err != nil {
		return nil, err
	}
	if f.Repository, err = client.Repository(ctx, repository); err != nil {
		return nil, err
	}
	if f.Issue, err = githubapi.Issue[*github.Issue](ctx, client, repository, number); err != nil {
		return nil, err
	}
	deleted, err := inbound.DeletedSince(ctx, h.Store, hook.TenantID, f.CardID(hook.TenantID))
	if err != nil {
		return nil, err
	}
	since := f.At
	if at := d.Issue.UpdatedAt; !at.IsZero() && at.Before(since) {
		since = at // a webhook that tells what has happened after this one may be lost
	}
	if f.Since = github.SinceNew(f.Issue, since); f.Since.Before(deleted) {
		f.Since = deleted
	}
	projectID := ""
	if m.Project != nil {
		projectID = m.Project.ProjectID
	}
	recent, err := client.Recent(ctx, []string{f.Issue.NodeID}, projectID, f.Since)
	if err != nil {
		return nil, err
	}
	if recent[0] == nil {
		return nil, inbound.ErrGone
	}
	f.Item, f.History = recent[0].Item, recent[0].History
	return f, nil
}
