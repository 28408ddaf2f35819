package inbound

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// A webhook that arrives in order is applied without a request. For any other, the issue's history is applied first,
// and then the webhook, which is often no news by then. Don't add a special case for an order: add a doubt.

// doubt is the reason to read an issue before its webhook is applied.
type doubt int

const (
	noDoubt doubt = iota
	// doubtCard: the webhook calls for a card, but does not tell enough to create one.
	doubtCard
	// doubtChange: it is unknown what the webhook's change makes of the card.
	doubtChange
	// doubtNeighbours: other changes may have overtaken the webhook, or it may have overtaken them.
	doubtNeighbours
)

// doubtOf says what a webhook leaves open. card and deleted are as in a plan.
func (a *applier) doubtOf(now *mirror.Change, card *tracker.Card, deleted time.Time) doubt {
	r := a.report
	changes, commented := a.delivered(now, card, deleted), slices.ContainsFunc(r.Comments, a.takes)
	switch {
	case deletion(r) != nil, a.m.OnlyExisting && (card == nil || r.Card == nil):
		return noDoubt
	case card == nil:
		return a.doubtWithoutCard(changes, commented, deleted)
	case slices.ContainsFunc(changes, func(d *mirror.Change) bool { return mirror.Unordered(a.m, card, d) }):
		return doubtChange
	case a.mayHaveNeighbours(now, card, commented):
		return doubtNeighbours
	}
	return noDoubt
}

func (a *applier) doubtWithoutCard(changes []*mirror.Change, commented bool, deleted time.Time) doubt {
	if len(changes) > 0 {
		m := a.m
		m.DeletedSince = deleted
		if _, _, err := mirror.Merge(m, changes[0])(nil, a.Store.Now()); errors.Is(err, mirror.ErrNoCard) {
			return doubtCard
		}
		return noDoubt
	}
	issue := &a.report.Issue
	mayBeNew := a.report.Partial || (deleted.IsZero() && issue.UpdatedAt.Sub(issue.CreatedAt) <= window.NewFor)
	if commented && mayBeNew {
		return doubtChange
	}
	return noDoubt
}

func (a *applier) mayHaveNeighbours(now *mirror.Change, card *tracker.Card, commented bool) bool {
	r := a.report
	switch {
	case r.Partial: // without a snapshot, nothing tells what came before a comment
		return commented
	case !r.Single && a.Hook.SyncsBlockers() && len(mirror.TrackerBlockers(card)) > 0: // the removal of a blocker has no webhook
		return true
	case a.Hook.Payload, changesBlocker(r): // the other changes would lose their payloads
		return false
	case commented && card.Upstream.Seen.Truncate(time.Second).After(r.Comments[0].At):
		return true
	}
	isCreation := r.Issue.UpdatedAt.Sub(r.Issue.CreatedAt) <= window.Skew && !commented // a form sets several values
	return !isCreation && mirror.ShowsOthers(a.m, card, now, r.Actions)
}

var errDoubt = errors.New("the webhook is in doubt")

// applyUnlessInDoubt applies a webhook that is one change, or returns errDoubt. It tests for doubt within the card's
// write, which saves a read for the usual webhook.
func (a *applier) applyUnlessInDoubt(ctx context.Context, now *mirror.Change) error {
	d := mirror.Single(a.deliveryID, now, a.report.Actions)
	d.Veto = func(card *tracker.Card) error {
		if a.Reader != nil && a.doubtOf(now, card, time.Time{}) != noDoubt {
			return errDoubt
		}
		return nil
	}
	card, err := a.change(ctx, nil, []*mirror.Change{d})
	if card != nil {
		a.CardID = card.ID
	}
	if errors.Is(a.Refusal, mirror.ErrNoCard) {
		a.Refusal = nil
		return errDoubt
	}
	return err
}

// origin returns who caused the report's webhook, and when.
func (a *applier) origin() (provider.Person, time.Time) {
	switch r := a.report; {
	case len(r.Comments) > 0:
		return r.Comments[0].By, r.Comments[0].At
	case len(r.Actions) > 0:
		return r.Actions[0].By, cmp.Or(r.Actions[0].At, r.Issue.UpdatedAt)
	}
	return provider.Person{}, a.report.Issue.UpdatedAt
}

// resolveDoubt applies the issue's history if the webhook is in doubt, and returns the card as it is then. If the
// tracker keeps failing, a card gets the webhook as it would without a token, and a poll finds the rest.
func (a *applier) resolveDoubt(ctx context.Context, now *mirror.Change, card *tracker.Card, deleted time.Time) (*tracker.Card, error) {
	why := a.doubtOf(now, card, deleted)
	if why == noDoubt {
		return card, nil
	}
	if a.Defers {
		return nil, ErrLookUp
	}
	part, cancel := provider.Share(ctx)
	defer cancel()
	issue, err := a.lookUpWithRetries(part, card)
	switch {
	case issue == nil && card == nil:
		return nil, err
	case issue == nil:
		return card, nil
	}
	sender, at := a.origin()
	issue.report = ownPart(issue.report)
	read := issue.report
	read.Comments = slices.DeleteFunc(read.Comments, func(c provider.Comment) bool { return !c.At.Before(at) })
	if card != nil { // an entry can be late, and only the webhook names its sender then
		read.Actions = mirror.WithActions(read.Actions, a.report.Actions, at)
	}
	changes := issue.found(issue.asked)
	issue.m.OnlyExisting = issue.m.OnlyExisting && why != doubtCard
	issue.wanted = why == doubtCard
	if why == doubtNeighbours {
		issue.news.Until = at.Add(-time.Millisecond)
		issue.news.Withheld = at
	}
	lookUp := tracker.EditWebhook(InLookUp(ctx), func(w *tracker.Webhook) {
		w.Sender = tracker.Clip(sender.Login, tracker.AssigneeMaxBytes)
		if !now.Partial {
			w.Text = cmp.Or(w.Text, textOf(&now.Issue))
		}
	})
	if err := issue.apply(lookUp, changes); err != nil {
		return nil, err
	}
	a.Kind = issue.Kind
	a.history = read.Actions
	card, _, err = a.card(ctx)
	return card, err
}

// These bound the delay of a webhook in doubt while the tracker is down.
const (
	doubtRetries    = 3
	doubtRetryPause = 100 * time.Millisecond
)

// lookUpWithRetries is lookUp for a webhook in doubt, so that one failed request doesn't fire triggers on an incomplete
// card. If card is nil, a failure applies nothing, and the webhook's row is retried instead.
func (a *applier) lookUpWithRetries(ctx context.Context, card *tracker.Card) (*applier, error) {
	issue, err := a.lookUp(ctx, &a.report.Issue.External)
	for range doubtRetries {
		mayBeBrief := issue == nil && err != nil && !provider.EndsPoll(ctx, err)
		if card == nil || !mayBeBrief || retry.Sleep(ctx, doubtRetryPause) != nil {
			break
		}
		issue, err = a.lookUp(ctx, &a.report.Issue.External)
	}
	return issue, err
}
