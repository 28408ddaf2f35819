package server

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/githubapi"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/server/github"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ReadPlanning asks the tracker for the fields that a card lacks, for the engine. It stores them, and returns the card.
func (o *outward) ReadPlanning(ctx context.Context, card *tracker.Card) (*tracker.Card, error) {
	hooks, err := o.p.Store.Hooks().List(ctx, card.TenantID)
	hooks = slices.DeleteFunc(hooks, func(h trigger.Hook) bool { return h.BoardID != card.BoardID || !h.Hosts(card.External) })
	// If no hook lists the repository, it may have been renamed.
	if own := slices.DeleteFunc(slices.Clone(hooks), func(h trigger.Hook) bool { return !h.Serves(card.External) }); len(own) > 0 {
		hooks = own
	}
	at := slices.IndexFunc(hooks, func(h trigger.Hook) bool { return h.HasToken() })
	switch {
	case err != nil || at < 0:
		return card, err
	case o.access == nil:
		return nil, errors.New("this replica is not configured to call trackers")
	}
	read := o.readIssue
	if hooks[at].IsGitHub() {
		read = o.readGitHubIssue
	}
	issue, err := read(ctx, &hooks[at], card.External)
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
	issue, err := githubapi.Issue[github.Issue](ctx, client, x.Repo, x.Number)
	if err != nil {
		return nil, err
	}
	snapshot := github.IssueDelivery{Issue: &issue, Repository: &github.Repository{FullName: x.Repo}}
	return &snapshot.Change("").Issue, nil
}
