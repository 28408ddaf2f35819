package webhook

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// FollowOpened creates the card of an issue that an action has opened, unless it has one, and returns the card's
// id.
func (h *Handler) FollowOpened(ctx context.Context, hook *trigger.Hook, draft *trigger.NewIssue) (cardID string, _ error) {
	m, err := h.mapping(ctx, hook)
	if err != nil {
		return "", err
	}
	if err := h.addToProject(ctx, hook, m, draft.Opened); err != nil {
		return "", err
	}
	withoutComments := *hook // they would cost a request, and webhooks and polls report them
	withoutComments.Comments = nil
	withoutComments.Commands = nil
	asked := h.Store.Now()
	report, err := h.reader(&withoutComments, draft.Began).Read(ctx, &tracker.External{Repo: draft.Repository, Number: draft.Opened.Number}, draft.Began)
	if report == nil {
		return "", cmp.Or(err, error(&trigger.LaunchError{Message: "the issue was opened, but GitHub does not show it yet"}))
	}
	report.Card.OnlyExisting = false // its item may not be listed yet
	_, err = inbound.Feed{Cards: h.Handler.Cards, Hook: hook, Follow: m.Project, Trust: h.Trust}.Found(ctx, report, asked)
	if errors.As(err, new(*tracker.FieldError)) {
		return "", &trigger.LaunchError{Message: "the issue was opened, but does not fit on a card: " + err.Error(), Permanent: true}
	}
	return report.Card.ID, err
}

// addToProject adds an issue to the hook's project if polls would not follow it otherwise. It may be repeated.
func (h *Handler) addToProject(ctx context.Context, hook *trigger.Hook, m githubsync.Mapping, issue *tracker.External) error {
	if hook.Project == "" || hook.Follows(issue.Repo) {
		return nil
	}
	if m.Project == nil {
		return &trigger.LaunchError{Message: "the issue was opened, but the connection's project has not been read yet"}
	}
	owner, _, _ := strings.Cut(issue.Repo, "/")
	client, err := h.client(ctx, hook, owner)
	if err == nil {
		_, err = client.AddToProject(ctx, m.Project.ProjectID, issue.Repo, issue.Number)
	}
	return err
}
