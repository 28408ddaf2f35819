package inbound

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/service/history"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// loggedFor is how long the log is relied on to tell that an entry has had its event. An older entry is news only if
// the card has had no activity since.
const loggedFor = 24 * time.Hour

// minorActivity returns the report's entries that may be minor activity. card and deleted are as in a plan.
func (a *applier) minorActivity(card *tracker.Card, deleted time.Time) []entry {
	if a.report.Partial {
		return nil
	}
	found := mirror.MinorEntries(a.m, card, a.report, duration.Later(deleted, a.activitySince(card)))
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
	edits := slices.DeleteFunc(reviser.EditEntries(card.Comments(stored), a.activitySince(card)), func(edit provider.Action) bool {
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
	account, counts, err := a.activeAccount(ctx, card, action.By)
	if !counts {
		return card, err
	}
	moment := a.momentAfter(tracker.Entry{At: action.At, Seq: action.Seq})
	if action.Kind == provider.Labeled { // adding a warning is no answer to it
		moment.Entry = tracker.Entry{At: action.At}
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

// activeAccount returns a person's account, and whether that is the card's author or a trusted person (W15, outsiders).
func (a *applier) activeAccount(ctx context.Context, card *tracker.Card, by provider.Person) (_ tracker.Account, counts bool, _ error) {
	account := by.Account(a.Hook.ID, a.report.Issue.Repo)
	switch {
	case by.Login == card.Author.Login:
		return card.Author, true, nil
	case account.Presumed != tracker.Outsider:
		return account, true, nil
	}
	outsider, err := a.isOutsider(ctx, account)
	if errors.Is(err, ErrLookUp) {
		return account, false, err
	}
	unknown := err != nil // the entry then counts as an outsider's, rather than holding up the issue's changes
	if !unknown && !outsider {
		account.Presumed = tracker.Trusted
	}
	return account, unknown || !outsider, nil //nolint:nilerr // see unknown
}

// isReopenedByBot reports whether a webhook with one change is also minor activity.
func isReopenedByBot(r *provider.Report) bool {
	return r.Actions[0].Kind == provider.Reopened && r.Actions[0].By.Bot
}
