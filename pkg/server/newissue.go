package server

import (
	"context"
	"errors"
	"strings"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/github"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/outbound"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// openIssue executes the row of an action with create.issue.
func (o *outward) openIssue(ctx context.Context, row *trigger.Effect) (trigger.Outcome, error) {
	hook, err := o.p.Store.Hooks().Get(ctx, row.TenantID, row.Posted.Issue.HookID)
	if errors.Is(err, tracker.ErrNotFound) || (err == nil && !hook.HasToken()) {
		return trigger.OutcomeHookChanged, nil
	}
	if err != nil {
		return "", err
	}
	opener, err := o.opener(ctx, hook, row.Posted.Issue.Repository)
	if err != nil {
		return "", err
	}
	follow := func(ctx context.Context, draft *trigger.NewIssue) (string, error) {
		if hook.IsGitHub() {
			return o.receiver.FollowOpened(ctx, hook, draft)
		}
		return provider.CardID(hook, draft.Opened.ID), o.webhooks.CatchUp(ctx, hook, draft.Opened)
	}
	return trigger.OutcomeWritten, (&outbound.Opening{Store: o.p.Store, Row: row, Opener: opener, Follow: follow}).Run(ctx)
}

func (o *outward) opener(ctx context.Context, hook *trigger.Hook, repository string) (provider.Opener, error) {
	if hook.IsGitHub() {
		owner, _, _ := strings.Cut(repository, "/")
		client, err := o.access.Client(ctx, hook, owner)
		return gitHubOpener{client}, err
	}
	client, err := o.webhooks.Client(hook)
	if opener, ok := client.(provider.Opener); ok || err != nil {
		return opener, err
	}
	return nil, &trigger.LaunchError{Message: "create.issue is not supported on " + hook.Title(), Permanent: true, Definite: true}
}

// gitHubOpener implements provider.Opener.
type gitHubOpener struct{ client *githubapi.Client }

func (g gitHubOpener) OpenIssue(ctx context.Context, draft *trigger.NewIssue) (*tracker.External, error) {
	issue := githubapi.NewIssue{Title: draft.Title, Body: provider.MarkedBody(draft), Labels: draft.Labels, Assignees: draft.Assignees}
	opened, err := g.client.OpenIssue(ctx, draft.Repository, issue)
	if err != nil {
		return nil, err
	}
	external := &tracker.External{Provider: github.Name, Repo: draft.Repository, Number: opened.Number}
	return external, provider.CheckOpened(draft, opened.Number, opened.Labels, opened.Assignees)
}

func (g gitHubOpener) FindIssue(ctx context.Context, draft *trigger.NewIssue) (*tracker.External, error) {
	number, err := g.client.FindIssue(ctx, draft.Repository, provider.Marker(draft.Key), draft.Began)
	if number == 0 {
		return nil, err
	}
	return &tracker.External{Provider: github.Name, Repo: draft.Repository, Number: number}, nil
}
