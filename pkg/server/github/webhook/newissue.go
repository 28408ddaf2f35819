package webhook

import (
	"context"
	"errors"
	"strings"

	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/pkg/server/github"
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
	found, err := h.find(ctx, hook, m, &github.IssueDelivery{
		Repository: &github.Repository{FullName: draft.Repository}, Issue: &github.Issue{Number: draft.Opened.Number, UpdatedAt: draft.Began},
	})
	if errors.Is(err, inbound.ErrGone) {
		return "", &trigger.LaunchError{Message: "the issue was opened, but GitHub does not show it yet"}
	}
	if err != nil {
		return "", err
	}
	cardID = found.CardID(hook.TenantID)
	if _, err := tracker.CardGet(ctx, h.Store, hook.TenantID, cardID); !errors.Is(err, tracker.ErrNotFound) {
		return cardID, err
	}
	if found.Since.After(found.Issue.CreatedAt) { // a person has deleted the card since an earlier attempt
		return cardID, nil
	}
	missed, err := github.Missed(m, nil, found)
	if err != nil {
		return "", &trigger.LaunchError{Message: "the issue was opened, but does not fit on a card: " + err.Error(), Permanent: true}
	}
	for _, change := range missed {
		if _, err := h.apply(ctx, hook.TenantID, m, "", change); err != nil {
			return "", err
		}
	}
	_, _ = h.Board.Relay.Card(ctx, hook.TenantID, cardID) // after an error, the sweeper relays the events
	return cardID, nil
}

// addToProject adds an issue to the hook's project if polls would not follow it otherwise. It may be repeated.
func (h *Handler) addToProject(ctx context.Context, hook *trigger.Hook, m github.Mapping, issue *tracker.External) error {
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
