package follow

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/githubapi"
	"github.com/triggerd/triggerd/internal/provider/githubsync"
	"github.com/triggerd/triggerd/internal/provider/githubsync/internal/lookup"
	"github.com/triggerd/triggerd/internal/provider/inbound"
	"github.com/triggerd/triggerd/internal/provider/poll"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (t *turn) feed() inbound.Feed {
	reader := lookup.Reader{Store: t.Store, Hook: t.Hook, Client: t.Client, GitHubNow: t.gitHubNow}
	return inbound.Feed{Cards: *t.shared(), Hook: t.Hook, Follow: t.HookFollow, Trust: t.Trust, Reader: reader, Interrupted: &t.files}
}

// apply hands an issue to package inbound. Comments before since fire nothing, and those after until are left to
// their webhooks. narrow, if set, edits the report. The error is nil if the turn continues.
func (t *turn) apply(ctx context.Context, f *githubsync.Found, details githubapi.Details, since, until time.Time, narrow func(*provider.Report)) error {
	if err := t.findFormerBlockers(ctx, details.Blockers); err != nil {
		return err
	}
	report := f.Report(t.Hook.TenantID, t.mapping(t.repository(f.Repository.ID), f), details)
	report.News.CommentsSince = since
	withheld := func(c provider.Comment) bool { return c.At.After(until) }
	if first := slices.IndexFunc(report.Comments, withheld); first >= 0 {
		report.News.Withheld = report.Comments[first].At
	}
	report.Comments = slices.DeleteFunc(report.Comments, withheld)
	if narrow != nil {
		narrow(report)
	}
	feed := t.feed()
	result, err := feed.Found(ctx, report, f.At)
	for range result.Events {
		t.CountMissed()
	}
	if field, ok := errors.AsType[*tracker.FieldError](err); ok {
		t.Note(nameOf(f), field)
		return nil
	}
	if err == nil || errors.As(err, new(*trigger.LaunchError)) { // of the look-up of an author or a pull request
		return err
	}
	return &poll.StoreError{Err: err}
}

// onlyDetails reduces a report to its comments and blockers.
func onlyDetails(r *provider.Report) {
	r.Partial = true
	r.Project = nil
	r.Actions = nil
}

// importAgain applies what has happened to an issue with a card before its repository was connected again. Later
// changes are left to the comparison.
func (t *turn) importAgain(ctx context.Context, f githubsync.Found, card *tracker.Card) error {
	f.Since = t.place(f.Repository.ID).Since
	if card == nil || !f.Issue.UpdatedAt.After(card.Upstream.Seen) || !f.Issue.UpdatedAt.Before(f.Since) {
		return nil
	}
	return t.skip(ctx, "the issue", t.apply(ctx, &f, githubapi.Details{}, f.Since, f.Since, nil), &f)
}
