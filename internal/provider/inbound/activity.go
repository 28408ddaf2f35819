package inbound

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// loggedFor is how long the log is relied on to tell that an entry has had its event. An older entry is news only if
// the card has had no activity since.
const loggedFor = 24 * time.Hour

// minorActivity returns the report's entries that may be minor activity. card and deleted are as in a plan.
func (a *applier) minorActivity(card *tracker.Card, deleted time.Time) []entry {
	report := *a.report
	report.Others = slices.Concat(report.Others, a.remarks)
	if report.Partial { // such as the webhook of a comment, which does not name the issue's author
		if card == nil || len(report.Comments) == 0 || report.Comments[0].By.Login != card.OpenedBy {
			return nil
		}
		report = provider.Report{Issue: provider.Issue{Author: report.Comments[0].By}, Comments: report.Comments}
	}
	found := mirror.MinorEntries(a.m, card, &report, duration.Later(deleted, a.activitySince(card)))
	return a.activityEntries(slices.DeleteFunc(found, func(action provider.Action) bool { return action.At.Before(a.idleFrom) }))
}

// activitySince returns the time before which entries are no news. card may be nil.
func (a *applier) activitySince(card *tracker.Card) (since time.Time) {
	if a.news != nil {
		since = duration.Later(a.news.Since.Truncate(time.Second), a.readsActivitySince())
	}
	if card == nil {
		return since
	}
	if a.news != nil && a.report.News == nil { // the history also has what earlier polls and releases have read
		since = duration.Later(since, card.Upstream.Seen)
	}
	forgotten := a.Store.Now().Add(-loggedFor)
	if active := card.LastActive(); active.Before(forgotten) {
		forgotten = active
	}
	return duration.Later(duration.Later(since, card.Upstream.Since), forgotten)
}

// readsActivitySince returns since when the hook reads minor activity. An upgrade fires nothing.
func (a *applier) readsActivitySince() time.Time {
	if a.Follow.ActivitySince.IsZero() && !a.Follow.AskedAt.IsZero() { // an earlier version has made the last poll
		return a.Store.Now()
	}
	return a.Follow.ActivitySince
}

// editsOfComments returns the edits that revise is about to apply. card may be nil.
func (a *applier) editsOfComments(ctx context.Context, card *tracker.Card) ([]entry, error) {
	if card == nil || !a.Hook.ReadsComments() || !a.report.Revisions.HasEdits() {
		return nil, nil
	}
	stored, err := a.Store.CardComments(ctx, card.TenantID, card.ID)
	reviser := mirror.Reviser{Hook: a.Hook, Report: a.report}
	edits := slices.DeleteFunc(reviser.EditEntries(card.Comments(stored), card.OpenedBy, a.activitySince(card)), func(edit provider.Action) bool {
		return edit.At.Before(a.oldUntil)
	})
	return a.activityEntries(edits), err
}

func (a *applier) activityEntries(actions []provider.Action) (entries []entry) {
	for _, action := range actions {
		apply := func(ctx context.Context, card *tracker.Card) (*tracker.Card, error) {
			return a.noteActivity(ctx, card, &action)
		}
		entries = append(entries, entry{Entry: a.placeOfMinor(&action), apply: apply, beforeSnapshot: true})
	}
	return entries
}

// placeOfMinor puts minor activity after its author's last comment, which then stands for both. Otherwise a rule
// would respond to the minor activity first, and that response could launch no bot.
func (a *applier) placeOfMinor(action *provider.Action) tracker.Entry {
	place := tracker.Entry{At: action.At, Seq: action.Seq}
	for i := range a.report.Comments {
		if c := &a.report.Comments[i]; c.By.Login == action.By.Login && !c.At.Before(place.At) {
			place = tracker.Entry{At: c.At}
		}
	}
	return place
}

// noteActivity gives the card an event of minor activity, unless another event has reported or superseded the entry.
func (a *applier) noteActivity(ctx context.Context, card *tracker.Card, action *provider.Action) (*tracker.Card, error) {
	account, err := a.activeAccount(ctx, card, action.By)
	if err != nil {
		return card, err
	}
	moment := a.momentAfter(tracker.Entry{At: action.At, Seq: action.Seq})
	if action.Kind == provider.Labeled { // adding a warning is no answer to it
		moment.Entry = tracker.Entry{At: action.At}
	}
	if action.By.Bot && action.Kind != provider.Reopened && action.Kind != provider.Moved { // nor is the rest of that edit
		moment.Entry = tracker.Entry{At: action.At.Add(-window.Skew)}
	}
	what := string(action.Kind)
	if action.Kind == provider.Touched {
		what = tracker.Clip(mirror.Clean(cmp.Or(action.Value.Name, what)), tracker.AssigneeMaxBytes)
	}
	changed, err := a.writeEntry(ctx, card.ID, moment, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil {
			return nil, nil, nil
		}
		changes, err := history.Read(ctx, a.Store, card)
		if err != nil || mirror.IsReported(action, changes) {
			return nil, nil, err
		}
		if mirror.IsSuperseded(action, card, changes) {
			return nil, nil, nil
		}
		return card, &tracker.BoardEvent{
			Kind: tracker.KindPlanningChanged, Notice: &tracker.Notice{Name: what, Result: tracker.MinorActivity},
			Actor: action.By.Actor(a.Hook.ID), Account: account, OccurredAt: action.At,
		}, nil
	})
	return changed.Card, err // it is not counted as a missed change, because few such entries have a webhook
}

// activeAccount returns a person's account, with its verified trust (W15, outsiders).
func (a *applier) activeAccount(ctx context.Context, card *tracker.Card, by provider.Person) (tracker.Account, error) {
	account := by.Account(a.Hook.ID, a.report.Issue.Repo)
	switch {
	case by.Login == card.Author.Login:
		return card.Author, nil
	case account.Presumed != tracker.Outsider:
		return account, nil
	}
	outsider, err := a.isOutsider(ctx, account)
	if errors.Is(err, ErrLookUp) {
		return account, err
	}
	if err == nil && !outsider { // after an error, the entry is an outsider's, rather than holding up the issue's changes
		account.Presumed = tracker.Trusted
	}
	return account, nil
}

// isBotsActivity reports whether a webhook with one change is also minor activity.
func isBotsActivity(r *provider.Report) bool {
	change := &r.Actions[0]
	if mirror.IsBotAuthor(&r.Issue, change.By) {
		return change.Kind != provider.Opened && change.Kind != provider.Deleted
	}
	return change.Kind == provider.Reopened && change.By.Bot
}
