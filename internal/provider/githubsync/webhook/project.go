package webhook

import (
	"context"
	"net/http"

	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/githubsync/access"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// item moves a card as its item was moved on the hook's project. The delivery names the item only, so
// GitHub is asked which issue it is.
func (h *Handler) item(ctx context.Context, d *delivery) (*inbound.Answer, error) {
	change, err := githubsync.ParseItem(d.Body)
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
	d.Repository = issue.Repository
	return h.deliver(ctx, d, m.Project, issue, noCard)
}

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
func (h *Handler) itemOf(ctx context.Context, hook *trigger.Hook, change *githubsync.ItemDelivery) (*githubapi.Item, error) {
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
