package server

import (
	"cmp"
	"context"
	"strings"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ReadPlanning asks the tracker for the fields that a card lacks, for the engine. It stores them, and returns the card.
func (o *outward) ReadPlanning(ctx context.Context, card *tracker.Card) (*tracker.Card, error) {
	hook, err := o.readerOf(ctx, card)
	if hook == nil {
		return card, err
	}
	read := o.readIssue
	if hook.IsGitHub() {
		read = o.readGitHubIssue
	}
	issue, err := read(ctx, hook, card.External)
	if err != nil {
		return nil, err
	}
	changed, err := o.board.Change(ctx, card.TenantID, card.ID, mirror.LearnPlanning(issue))
	if err == nil && changed.Card.Incarnation != card.Incarnation {
		err = tracker.ErrNotFound
	}
	return changed.Card, err
}

// readIssue returns the snapshot of an issue on another tracker than GitHub, or tracker.ErrNotFound.
func (o *outward) readIssue(ctx context.Context, hook *trigger.Hook, x *tracker.External) (*provider.Issue, error) {
	client, err := o.webhooks.Client(hook)
	if err != nil {
		return nil, err
	}
	report, err := client.Read(ctx, x, o.p.Store.Now())
	if report == nil || report.Partial {
		return nil, cmp.Or(err, tracker.ErrNotFound)
	}
	return &report.Issue, nil // an error is about an optional part
}

func (o *outward) readGitHubIssue(ctx context.Context, hook *trigger.Hook, x *tracker.External) (*provider.Issue, error) {
	owner, _, _ := strings.Cut(x.Repo, "/")
	client, err := o.access.Client(ctx, hook, owner)
	if err != nil {
		return nil, err
	}
	issue, err := githubapi.Issue[githubsync.Issue](ctx, client, x.Repo, x.Number)
	if err != nil {
		return nil, err
	}
	snapshot := githubsync.IssueDelivery{Issue: &issue, Repository: &githubsync.Repository{FullName: x.Repo}}
	return &snapshot.Change("").Issue, nil
}
