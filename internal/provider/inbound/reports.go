package inbound

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/provider/providers"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// applier applies one report. It may be repeated.
type applier struct {
	*Handler
	hook   *trigger.Hook
	follow *trigger.HookFollow
	report *provider.Report
	m      mirror.Mapping
	// since is when the news of a report that was asked for begins; zero for a webhook.
	since time.Time
	// client is set if the tracker may be called, and polled if a poll has found the report.
	client provider.Reader
	polled bool
	// blocked has the ids of the issues whose reports wait for this one, because its issue blocks them.
	blocked []string

	// cardID is the card that the report concerns, kind that of its last event, and events their number.
	cardID string
	kind   tracker.Kind
	events int64
	// created is set if the card is new, and imported if an event says that it was imported.
	created, imported bool
	// otherText is set if the card may have another text than the authors of the report's comments saw.
	otherText bool
	// read is the report's pull request with its feedback, if that was read.
	read *tracker.PullRequest
}

func (h *Handler) newApplier(hook *trigger.Hook, follow *trigger.HookFollow, client provider.Reader, r *provider.Report) *applier {
	a := &applier{Handler: h, hook: hook, follow: follow, client: client, report: r, m: mirror.NewMapping(hook, providers.Of(&hook.HookSpec).Info(), follow)}
	a.m.OnlyExisting = !hook.Follows(r.Issue.Repo)
	r.Issue.Provider = hook.Provider
	markBot := func(p *provider.Person) { p.Bot = p.Bot || tracker.ContainsFold(hook.BotAccounts, p.Login) }
	markBot(&r.Issue.Author)
	for i := range r.Actions {
		markBot(&r.Actions[i].By)
	}
	for i := range r.Comments {
		markBot(&r.Comments[i].By)
	}
	return a
}

// connectedAt returns when a hook began to follow a repository.
func connectedAt(hook *trigger.Hook, follow *trigger.HookFollow, repository string) time.Time {
	for _, c := range follow.Cursors {
		if entry := (trigger.HookSpec{Repositories: []string{c.Repository}}); entry.Follows(repository) {
			return c.Since
		}
	}
	return hook.UpdatedAt
}

// plan returns the changes for an issue's card. card is nil if there is none, and deleted is then since when.
type plan func(now *mirror.Change, card *tracker.Card, deleted time.Time) []*mirror.Change

// deletion returns the change for an issue that was deleted; nil if it was not.
func deletion(r *provider.Report) []*mirror.Change {
	if i := slices.IndexFunc(r.Actions, func(x provider.Action) bool { return x.Kind == provider.Deleted }); i >= 0 {
		return []*mirror.Change{{Action: provider.Deleted, Sender: r.Actions[i].By}}
	}
	return nil
}

// delivered returns the plan for a webhook.
func (a *applier) delivered(deliveryID string) plan {
	return func(now *mirror.Change, card *tracker.Card, deleted time.Time) []*mirror.Change {
		actions := a.report.Actions
		if gone := deletion(a.report); gone != nil {
			return gone
		}
		// Anybody can comment, so that brings back no closed issue and no deleted card.
		if a.report.Partial || card == nil && len(actions) == 0 && (now.Issue.Closed || !deleted.IsZero()) {
			return nil
		}
		return mirror.Delivered(deliveryID, now, actions, card != nil)
	}
}

// found returns the plan for a report that was asked for at a time.
func (a *applier) found(asked time.Time) plan {
	issue := &a.report.Issue
	if a.since = connectedAt(a.hook, a.follow, issue.Repo); issue.UpdatedAt.Nanosecond() == 0 {
		a.since = a.since.Truncate(time.Second) // the tracker's times have no fractions
	}
	return func(now *mirror.Change, card *tracker.Card, deleted time.Time) []*mirror.Change {
		if gone := deletion(a.report); gone != nil {
			return gone
		}
		since := duration.Later(a.since, deleted)
		if a.report.Partial || card == nil && issue.UpdatedAt.Before(since) && (issue.Closed || !deleted.IsZero()) {
			return nil
		}
		now.Asked = asked
		history := slices.DeleteFunc(slices.Clone(a.report.Actions), func(x provider.Action) bool { return x.At.Before(since) })
		m := a.m
		m.DeletedSince = deleted
		return mirror.Missed(m, card, &mirror.Found{Now: now, Since: since, History: history})
	}
}

func (a *applier) apply(ctx context.Context, changes plan) error {
	r, tenantID := a.report, a.hook.TenantID
	switch {
	case r.Issue.URL != "" && !a.hook.IsOn(r.Issue.URL): // a server tells nothing about others
		return nil
	case r.Pull != nil:
		return a.applyPull(ctx)
	case r.Issue.ID == "":
		return tracker.Fieldf("id", "is missing")
	}
	now, err := mirror.NewSnapshot(r.Issue)
	if err != nil && !r.Partial {
		return err
	}
	if r.NoStatus {
		now.Status = nil
	}
	cardID := provider.CardID(a.hook, r.Issue.ID)
	var deleted time.Time
	card, err := tracker.CardGet(ctx, a.Store, tenantID, cardID)
	if errors.Is(err, tracker.ErrNotFound) || err == nil && card.Deleted {
		card = nil
		deleted, err = DeletedSince(ctx, a.Store, tenantID, cardID)
	}
	if err != nil {
		return err
	}
	// Blockers come before any event is relayed, so that a launch waits for them.
	if err := a.addBlockerCards(ctx, card); err != nil {
		return err
	}
	if card != nil {
		a.cardID = cardID
		if err := a.setBlockers(ctx, a.hook, card, r.Blockers); err != nil {
			return err
		}
	}
	isNew := card == nil
	before := cmp.Or(card, &tracker.Card{}).AuthorEdit
	if card, err = a.change(ctx, cardID, card, changes(now, card, deleted)); err == nil && isNew && card != nil {
		a.created = true
		err = a.setBlockers(ctx, a.hook, card, r.Blockers) // a concurrent report may have created the card
	}
	if a.kind != "" {
		_, _ = a.Board.Relay.Card(ctx, tenantID, cardID) // after an error, the sweeper relays the events
	}
	if err != nil || card == nil {
		return err
	}
	a.cardID = cardID
	if !a.since.IsZero() {
		a.otherText = card.AuthorEdit != before
	} else if !r.Partial { // a webhook has the text of its moment
		a.otherText = card.AuthorEdit != before || card.Title != now.Issue.Title || card.Body != now.Issue.Body
	}
	return a.addComments(ctx, card, r.Comments)
}

// change applies the changes in order, and returns the card; nil if there is none.
func (a *applier) change(ctx context.Context, cardID string, card *tracker.Card, changes []*mirror.Change) (*tracker.Card, error) {
	for _, d := range changes {
		d.FirstBlockers = blockerCardIDs(a.hook, a.report.Blockers)
		changed, err := a.Apply(ctx, a.hook.TenantID, cardID, a.m, d)
		switch {
		case errors.Is(err, mirror.ErrNewStatus): // a later report has the status as its issue's
			continue
		case errors.Is(err, ErrGone), errors.Is(err, mirror.ErrDeleted), errors.Is(err, mirror.ErrNoCard):
			return nil, nil //nolint:nilnil // as documented
		case err != nil:
			return nil, err
		}
		card = changed.Card
		a.count(changed.Event)
	}
	return card, nil
}

func (a *applier) count(e *tracker.BoardEvent) {
	if e == nil || e.Kind == "" {
		return
	}
	if a.kind = e.Kind; e.Kind == tracker.KindImported {
		a.imported = true
	} else {
		a.events++
	}
}

// setBlockers gives a card the blockers that the tracker lists, unless they are unknown.
func (c *Cards) setBlockers(ctx context.Context, hook *trigger.Hook, card *tracker.Card, issueIDs []string) error {
	if !hook.Blockers || issueIDs == nil {
		return nil
	}
	ids := blockerCardIDs(hook, issueIDs)
	set := func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil {
			return nil, nil, nil
		}
		event, err := mirror.SetBlockers(card, ids, tracker.Actor{Kind: tracker.ActorSystem, ID: "import", Via: "hook:" + hook.ID})
		if event == nil {
			return nil, nil, err
		}
		return card, event, nil
	}
	if next, _, _ := set(card.Clone(), time.Time{}); next == nil {
		return nil
	}
	_, err := c.Board.Edit(ctx, card.TenantID, card.ID, set)
	return err
}

// addComments adds the comments that a card lacks.
func (a *applier) addComments(ctx context.Context, card *tracker.Card, comments []provider.Comment) error {
	if !a.hook.ReadsComments() || len(comments) == 0 {
		return nil
	}
	stored, err := a.Store.CardComments(ctx, card.TenantID, card.ID)
	for i := 0; err == nil && i < len(comments); i++ {
		c := &comments[i]
		c.By.Login = cmp.Or(tracker.Clip(c.By.Login, tracker.AssigneeMaxBytes), "unknown")
		if c.URL == "" || !tracker.IsWebURL(c.URL) || len(c.URL) > tracker.TextMaxBytes {
			c.URL = cmp.Or(a.report.Issue.URL, a.hook.ServerURL())
		}
		comment := board.TrackerComment{Comment: tracker.Comment{
			ID: a.hook.Provider + "-" + c.ID, At: c.At, Body: c.Body, URL: c.URL,
			Actor: c.By.Actor(a.hook.ID), Account: c.By.Account(a.hook.ID, a.report.Issue.Repo),
		}}
		if !a.hook.TakesComment(c.Body) || provider.IsOwnComment(c.Body) || card.HasComment(stored, &comment.Comment) {
			continue
		}
		comment.Quiet = !a.since.IsZero() && c.At.Before(duration.Later(a.since, a.follow.CommentsSince))
		comment.BeforeEdit = a.otherText
		if !comment.Quiet || !comment.ByOutsider() { // an import does not look up the whole public
			comment.Trust = a.Trust
		}
		var changed tracker.Changed
		changed, err = Comment{TrackerComment: comment, Edited: c.Edited, Seq: c.Seq, History: a.report.Actions, Mapping: a.m}.AddTo(ctx, &a.Cards, card)
		a.count(changed.Event)
	}
	if errors.Is(err, tracker.ErrNotFound) {
		return nil
	}
	return err
}
