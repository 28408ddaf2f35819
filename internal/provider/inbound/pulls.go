package inbound

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"time"

	enginelinks "github.com/triggerd/triggerd/internal/engine/links"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

func (a *applier) links() enginelinks.Links {
	return enginelinks.Links{Store: a.Store, Board: a.Board, Hook: a.Hook}
}

// applyOwnAndLinked applies a pull request to its own card, and then to the linked ones. Neither holds up the other.
func (a *applier) applyOwnAndLinked(ctx context.Context) error {
	own := a.applier(ownPart(a.report))
	own.deliveryID = a.deliveryID
	own.polled = a.polled
	changes := own.delivered
	if a.news != nil {
		changes = own.found(a.asked)
	}
	err := own.apply(ctx, changes)
	a.Result = own.Result
	a.created = own.created
	a.imported = own.imported
	return cmp.Or(err, a.applyLinked(ctx))
}

// ownPart returns a report without what is only for linked cards.
func ownPart(r *provider.Report) *provider.Report {
	if !r.OwnCard {
		return r
	}
	own := *r
	own.Pull = nil
	own.OwnCard = false
	return &own
}

func (a *applier) applyLinked(ctx context.Context) error {
	if err := a.reviseLinked(ctx); err != nil || a.onlyRevises() {
		return err
	}
	return a.applyPull(ctx)
}

// applyPull applies a pull request and people's comments on it to the cards that it is linked to. Its feedback is
// stored first, so that a command finds the reviews before it. If that can't be read, only commands wait.
func (a *applier) applyPull(ctx context.Context) error {
	if !a.Hook.LinkPullRequests || a.m.OnlyExisting {
		return nil
	}
	comments := a.linkedComments()
	if a.report.Single && len(comments) == 0 { // a bot's comment stays with the pull request
		return nil
	}
	if _, readsPulls := a.Reader.(provider.PullReader); readsPulls && a.Defers && slices.ContainsFunc(comments, a.needsTrust) {
		return ErrLookUp // even without a linked card: the comment may have overtaken the webhook that links one
	}
	a.otherText = a.news == nil // a webhook has the pull request's text, which no approval of a card covers
	ordered := history.WithEarlier(ctx, a.earlierComments(ctx))
	var unread error
	err := RereadOnOverlap(func() error {
		asked := a.Store.Now()
		var read *tracker.PullRequest
		read, unread = a.readPull(ctx)
		a.read = read
		if read != nil && read.Feedback.AllReviews {
			a.reviewed = append(a.reviewed, tracker.LinkKey(read.URL))
		}
		switch {
		case cmp.Or(read, a.report.Pull).State == "":
			return nil
		case read == nil:
			return a.trackPull(ctx, *a.report.Pull, time.Time{})
		}
		return a.trackPull(InLookUp(ordered), *read, asked)
	})
	if err != nil {
		return err
	}
	cards, err := a.links().Cards(ctx, a.Hook.TenantID, a.report.Pull.URL)
	for i := 0; err == nil && i < len(cards); i++ {
		a.CardID = cards[i].ID
		err = a.addComments(ctx, cards[i], comments)
	}
	if a.news == nil { // a webhook's comment must not hold up later ones, and polls read the feedback again
		return err
	}
	return cmp.Or(err, unread)
}

// linkedComments returns the comments that linked cards get.
func (a *applier) linkedComments() []provider.Comment {
	return slices.DeleteFunc(slices.Clone(a.report.Comments), func(c provider.Comment) bool { return c.By.Bot || provider.IsReviewBot(a.Hook, c.By.Login) })
}

// EarlierComments is for a poll that applies the reviews of the pull request at url before it passes the report to Found.
func (f Feed) EarlierComments(ctx context.Context, url string, r *provider.Report) history.Earlier {
	a := f.applier(r)
	a.news = r.News
	a.reviewed = []string{tracker.LinkKey(url)}
	return a.earlierComments(ctx)
}

func (a *applier) earlierComments(ctx context.Context) history.Earlier {
	return func(card *tracker.Card, before time.Time) {
		earlier := slices.DeleteFunc(a.linkedComments(), func(c provider.Comment) bool { return !c.At.Before(before) })
		_ = a.addComments(ctx, card, earlier) // no comment holds up a review, and applyPull repeats this
	}
}

// needsTrust reports whether a comment has to wait for a look-up of its author's access.
func (a *applier) needsTrust(c provider.Comment) bool { return c.By.Presumed != "" && a.takes(c) }

// readPull reads the report's pull request with its feedback; nil if it can't. A poll leaves out those that no
// card links, because it reads them once one does.
func (a *applier) readPull(ctx context.Context) (*tracker.PullRequest, error) {
	reader, ok := a.Reader.(provider.PullReader)
	if !ok || a.Defers {
		return nil, nil //nolint:nilnil // as documented
	}
	r, tenantID := a.report, a.Hook.TenantID
	if a.polled && len(r.Pull.Closes) == 0 {
		if cards, err := a.links().Cards(ctx, tenantID, r.Pull.URL); len(cards) == 0 {
			return nil, err
		}
	}
	known, err := a.links().Feedback(ctx, tenantID, r.Pull.URL)
	if err != nil {
		return nil, err
	}
	part, cancel := provider.Share(ctx)
	defer cancel()
	return reader.ReadPull(part, r.Issue.Repo, r.Issue.Number, cmp.Or(known, &tracker.PullRequest{Feedback: &tracker.PullFeedback{}}).Feedback)
}

func (a *applier) trackPull(ctx context.Context, pull tracker.PullRequest, asked time.Time) (err error) {
	pull.Title = tracker.ClipWithin(redact.OneLine(pull.Title), tracker.LabelMaxBytes)
	pull.Old = a.news != nil && pull.Predates(a.news.Since)
	if tracker.ContainsFold(a.Hook.BotAccounts, pull.Author.Login) {
		pull.Author = tracker.Account{}
	}
	if tracker.ContainsFold(a.Hook.BotAccounts, pull.MergedBy.ID) {
		pull.MergedBy.Kind = tracker.ActorBot
	}
	var changes []tracker.Changed
	if pull.Feedback == nil {
		changes, err = a.links().TrackPull(ctx, a.Hook.TenantID, &pull)
	} else {
		from := PullSource{Hook: a.Hook, Follow: a.Follow, Trust: a.Trust, Asked: asked, Connected: connectedAt(a.Hook, a.Follow, a.report.Issue.Repo)}
		from.Recheck, _ = json.Marshal(deferred{LookUp: []tracker.External{pullReport(pull.URL).Issue.External}}) // it has only plain values
		changes, err = a.TrackFeedback(ctx, from, &pull)
	}
	for _, changed := range changes {
		if changed.Event == nil || changed.Event.Kind != tracker.KindConflicted { // that has no webhook to miss
			a.count(changed.Event)
		}
	}
	return err
}

// pullReport returns a report that only names a pull request.
func pullReport(url string) *provider.Report {
	repo, number := provider.ParsePull(url)
	issue := provider.Issue{External: tracker.External{Repo: repo, Number: number, URL: url, PullRequest: true}}
	return &provider.Report{Issue: issue, Partial: true, Pull: &tracker.PullRequest{URL: url}}
}

// readCommit reads the pull requests whose head is a commit.
func (h *Handler) readCommit(ctx context.Context, hook *trigger.Hook, commit provider.Commit) error {
	client, err := h.Client(hook)
	reader, ok := client.(provider.PullReader)
	if !ok {
		return err
	}
	urls, err := reader.PullsAt(ctx, commit)
	for i := 0; err == nil && i < len(urls); i++ {
		err = h.read(ctx, hook, &pullReport(urls[i]).Issue.External, false)
	}
	return err
}
