package inbound

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/triggerd/triggerd/internal/engine/oldpaths"
	"github.com/triggerd/triggerd/internal/model/window"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ownPull applies a pull request to the card that it is.
type ownPull struct {
	*applier
	// reader is nil if the tracker can't be asked.
	reader provider.OwnPullReader
	// change has no OwnPull while nothing is known.
	change mirror.PullChange
	// unread is the error of a request, or ErrLookUp in its place. All that does not need the response is still applied.
	unread error
}

// ownPullReader returns nil if the tracker can't be asked.
func (f Feed) ownPullReader() provider.OwnPullReader {
	reader, _ := f.Reader.(provider.OwnPullReader)
	return reader
}

// applyOwnPull is applyIssue for the card of a pull request.
func (a *applier) applyOwnPull(ctx context.Context, changes plan) error {
	card, _, err := a.card(ctx)
	if err != nil {
		return err
	}
	o := &ownPull{applier: a, reader: a.ownPullReader()}
	if err := o.prepare(ctx, card); err != nil {
		return err
	}
	if a.news != nil {
		if card != nil && o.change.OwnPull != nil {
			o.readFiles(ctx, card) // not between two changes
		}
		a.pullEntries = o.entries(card)
		err := a.applyIssue(ctx, changes)
		return cmp.Or(err, o.unread)
	}
	// A webhook is one change of the issue. It has no history that could order the rest.
	earlier := slices.DeleteFunc(o.entries(card), func(e entry) bool { return !e.At.IsZero() && !e.beforeClose })
	if err := applyEntries(ctx, card, earlier); err != nil {
		return err
	}
	if err := a.applyIssue(ctx, changes); err != nil {
		return err
	}
	if card, _, err = a.card(ctx); card == nil {
		return err
	}
	if o.change.Yields && o.change.Contradicts(card) { // a concurrent webhook has changed the card
		if err := o.prepare(ctx, card); err != nil {
			return err
		}
	}
	err = applyEntries(ctx, card, o.entries(card))
	return cmp.Or(err, o.unread)
}

// prepare completes the change, apart from its files. card may be nil.
func (o *ownPull) prepare(ctx context.Context, card *tracker.Card) error {
	issue := &o.report.Issue
	o.change = mirror.PullChange{
		OwnPull: issue.Pull, Mapping: o.m, Links: o.Hook.LinkPullRequests, Author: issue.Author.Actor(o.Hook.ID),
		Asked: o.asked, Since: issue.UpdatedAt.Add(-window.Skew),
	}
	if o.news != nil {
		o.change.Since = o.news.Since
		o.change.HasHistory = true
		o.change.History = o.report.Others
	}
	if o.needsReading(card) {
		o.readWhole(ctx, card)
	} else {
		o.change.Yields = o.reader != nil && o.news == nil && issue.Pull != nil
	}
	failure, failed := errors.AsType[*trigger.LaunchError](o.unread)
	if card == nil && failed && !failure.Permanent {
		return o.unread // conditions on the creation need the fields
	}
	if o.change.OwnPull == nil {
		return nil
	}
	o.change.ListsBases = o.report.ListsBases && !o.change.UpdatedAt.After(issue.UpdatedAt) // the history was read first
	if o.news == nil && o.reader != nil {                                                   // a chosen base has a webhook of its own, or else a poll finds its entry
		o.change.ListsBases = issue.Pull.Push != tracker.PushRetargeted
	}
	subs, err := pullTriggersOf(ctx, o.Store, o.Hook)
	if err != nil {
		return err
	}
	o.change.Wanted = subs.want
	o.change.AwaitsFiles = o.reader != nil && subs.readFiles()
	o.change.WantsOldFiles = len(subs.wantingOldFiles()) > 0
	return o.clean(ctx)
}

// needsReading reports whether the tracker has to be asked for the pull request.
func (o *ownPull) needsReading(card *tracker.Card) bool {
	pull := o.change.OwnPull
	switch {
	case o.reader == nil, card == nil && o.m.OnlyExisting:
		return false
	case pull == nil:
		return o.news != nil
	case o.news != nil:
		return false
	}
	// The webhook of a review lacks its inline comments.
	return len(pull.Feedback.Reviews) > 0 || (card != nil && o.change.IsUnordered(card))
}

// readWhole replaces the report's pull request. If the token can't see that, a webhook's own stays.
func (o *ownPull) readWhole(ctx context.Context, card *tracker.Card) {
	var pull *provider.OwnPull
	asked := o.Store.Now()
	o.request(ctx, func(ctx context.Context) (err error) {
		pull, err = o.reader.ReadOwnPull(ctx, &o.report.Issue.External)
		return err
	})
	switch {
	case o.unread != nil:
		o.change.OwnPull = nil
	case pull != nil:
		o.change.OwnPull = pull
		o.change.Asked = asked
		if card == nil {
			o.report.Issue.Pull = pull
		}
	}
}

// request calls the tracker, unless a webhook awaits its response.
func (o *ownPull) request(ctx context.Context, call func(context.Context) error) {
	if o.Defers {
		o.unread = ErrLookUp
		return
	}
	part, cancel := provider.Share(ctx)
	defer cancel()
	o.unread = call(part)
}

// clean replaces the pull request by a copy that has only the latest reviews of trusted people.
func (o *ownPull) clean(ctx context.Context) error {
	from := PullSource{Hook: o.Hook, Trust: o.Trust}
	pull, f := *o.change.OwnPull, *o.change.Feedback
	all := f.Reviews
	reviews, err := from.trustedReviews(ctx, f.Reviews)
	slices.SortStableFunc(reviews, func(a, b tracker.Review) int { return a.At.Compare(b.At) })
	o.change.Reply = latestReply(f.Reviews, reviews, from.actor(o.change.Author))
	f.Reviews = reviews[max(0, len(reviews)-tracker.ReviewsMax):]
	f.ClosedBy = from.actor(f.ClosedBy)
	pull.Feedback = &f
	pull.Title = oneLine(pull.Title)
	pull.MergedBy = from.actor(pull.MergedBy)
	o.change.OwnPull = &pull
	o.remarks = o.change.OtherRemarks(o.Hook, all)
	return err
}

// latestReply returns mirror.PullChange.Reply. An outside author who answers a review is still at work.
func latestReply(all, trusted []tracker.Review, author tracker.Actor) (latest tracker.Remark) {
	consider := func(r *tracker.Remark, counts bool) {
		if counts && r.At.After(latest.At) {
			latest = *r
		}
	}
	byAuthor := func(r *tracker.Remark) bool {
		return author.Kind == tracker.ActorHuman && r.Actor.ID == author.ID && !provider.IsOwnComment(r.Text)
	}
	for i := range trusted {
		for j := range trusted[i].Comments {
			consider(&trusted[i].Comments[j].Remark, true)
		}
	}
	for i := range all {
		consider(&all[i].Remark, byAuthor(&all[i].Remark))
		for j := range all[i].Comments {
			comment := &all[i].Comments[j].Remark
			consider(comment, byAuthor(comment))
		}
	}
	return latest
}

// entries returns the parts of the change, oldest first. card may be nil.
func (o *ownPull) entries(card *tracker.Card) (entries []entry) {
	if o.change.OwnPull == nil {
		return nil
	}
	for _, part := range o.change.Entries(card) {
		apply := func(ctx context.Context, card *tracker.Card) (*tracker.Card, error) { return o.track(ctx, card, part) }
		entries = append(entries, entry{Entry: part.Entry, apply: apply, beforeClose: part.BeforeClose, needsClose: part.IsEnd && !part.BeforeClose})
	}
	return inOrder(entries)
}

// track applies a part of the change to a card. It first reads the files that the card lacks.
func (o *ownPull) track(ctx context.Context, card *tracker.Card, part mirror.PullEntry) (*tracker.Card, error) {
	o.readFiles(ctx, card)
	if !o.change.Asked.IsZero() {
		ctx = InLookUp(ctx)
	}
	var moment mirror.Moment
	if !part.IsEnd {
		moment = o.momentAfter(part.Entry)
	}
	for {
		if next, _, err := part.Apply(card.Clone(), o.Store.Now()); next == nil { // which saves reading the card
			return card, err
		}
		changed, err := o.writeEntry(ctx, card.ID, moment, part.Apply)
		if err != nil || changed.Event == nil {
			return changed.Card, err
		}
		card = changed.Card
		if changed.Event.Kind != tracker.KindImported {
			o.Events++
			o.Kind = cmp.Or(o.Kind, changed.Event.Kind)
		}
	}
}

// pullTriggers are the enabled triggers that can see the pull requests of a hook.
type pullTriggers []trigger.Subscription

func pullTriggersOf(ctx context.Context, store trigger.Tables, hook *trigger.Hook) (pullTriggers, error) {
	subs, err := store.Subscriptions().List(ctx, hook.TenantID)
	return slices.DeleteFunc(subs, func(s trigger.Subscription) bool {
		otherBoard := s.On.BoardID != "" && s.On.BoardID != hook.BoardID
		return s.Disabled || otherBoard || s.CardsSeen() == trigger.CardsIssues
	}), err
}

// want reports whether a trigger asks for a kind of event on a pull request's own card.
func (subs pullTriggers) want(kind tracker.Kind) bool {
	return slices.ContainsFunc(subs, func(s trigger.Subscription) bool {
		return slices.Contains(s.On.Kinds, kind) && (kind == tracker.KindPushed || s.On.Cards.NamesPulls())
	})
}

// readFiles reports whether a trigger reads the changed paths.
func (subs pullTriggers) readFiles() bool {
	return slices.ContainsFunc(subs, func(s trigger.Subscription) bool { return s.ReadsFiles() })
}

// wantingOldFiles returns the revisions of the triggers that need the paths even without a push, by their ids.
func (subs pullTriggers) wantingOldFiles() map[string]int64 {
	revisions := make(map[string]int64)
	for i := range subs {
		if oldpaths.WantedBy(&subs[i]) {
			revisions[subs[i].ID] = subs[i].Revision
		}
	}
	return revisions
}
