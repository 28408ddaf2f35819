package lookup

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

var _ provider.OwnPullReader = Reader{}

// ReadOwnPull implements provider.OwnPullReader.
func (r Reader) ReadOwnPull(ctx context.Context, x *tracker.External) (*provider.OwnPull, error) {
	client, err := r.client(ctx, x)
	if err != nil {
		return nil, err
	}
	p, err := client.PullDetails(ctx, x.Repo, x.Number)
	if githubapi.Denied(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return OwnPull(ctx, client, r.Hook, p, time.Time{})
}

// OwnPull translates a pull request for its own card. It reads the reviews only if one was submitted after since.
func OwnPull(ctx context.Context, client *githubapi.Client, hook *trigger.Hook, p *githubapi.PullDetails, since time.Time) (_ *provider.OwnPull, err error) {
	var said githubapi.Discussion
	if p.ReviewedAt.After(since) {
		if said, err = client.Discussion(ctx, p.Repository.FullName, p.Number); err != nil {
			return nil, err
		}
	}
	return &provider.OwnPull{
		PullRequest: *githubsync.ReadReport(hook, p, said.Reviews),
		Fields: tracker.PullFields{
			Draft: p.Draft, Merged: !p.MergedAt.IsZero(), Base: p.Base, Head: p.Branch, Additions: p.Additions, Deletions: p.Deletions,
		},
	}, nil
}

// PullFiles implements provider.OwnPullReader.
func (r Reader) PullFiles(ctx context.Context, x *tracker.External, pull *provider.OwnPull) (*tracker.PullFiles, error) {
	client, err := r.client(ctx, x)
	if err != nil {
		return nil, err
	}
	return client.PullFiles(ctx, githubapi.Diff{Repo: x.Repo, Number: x.Number, Head: pull.Feedback.Head, Base: pull.Fields.Base}, &pull.Pages)
}
