package inbound

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/board"
)

// Comment is a comment that a tracker reports.
type Comment struct {
	board.TrackerComment
	// Edited is set if the comment was edited before it was read. It then counts only as activity.
	Edited bool
	// Seq, Sender, History and Mapping are as in mirror.Moment.
	Seq     int64
	Sender  string
	History []provider.Action
	Mapping mirror.Mapping
}

// commentEntries returns the report's comments. now is its snapshot, and before the card's last edit before the report.
func (a *applier) commentEntries(now *mirror.Change, before tracker.TextEdit, editsBody bool) (entries []entry) {
	for _, c := range a.report.Comments {
		apply := func(ctx context.Context, card *tracker.Card) (*tracker.Card, error) {
			a.otherText = card.AuthorEdit != before
			hasSnapshot := a.news == nil && !a.report.Partial // a webhook has the text of its moment
			if hasSnapshot || a.amidChanges {
				a.otherText = a.otherText || card.Title != now.Issue.Title || card.Body != now.Issue.Body
			}
			if a.commentErr == nil {
				a.commentErr = a.addComments(ctx, card, []provider.Comment{c})
			}
			return card, nil
		}
		entries = append(entries, entry{Entry: tracker.Entry{At: c.At, Seq: c.Seq}, apply: apply, needsSnapshot: editsBody})
	}
	return entries
}

// addComments adds the comments that a card lacks.
func (a *applier) addComments(ctx context.Context, card *tracker.Card, comments []provider.Comment) error {
	if !a.Hook.ReadsComments() || len(comments) == 0 {
		return nil
	}
	stored, err := a.storedComments(ctx, card)
	for i := 0; err == nil && i < len(comments); i++ {
		comment := a.comment(&comments[i])
		if !a.takes(comments[i]) || card.HasComment(stored, &comment.Comment) {
			continue
		}
		if a.Defers && !comment.Account.IsZero() {
			return ErrLookUp
		}
		comment.Edited = comment.Edited || (a.news != nil && mirror.IsEarlyEdit(card, &comment.Comment))
		if len(card.Links) > 0 && comment.isCommand() {
			err = a.addAfterReviews(ctx, card, comment)
		} else {
			err = a.addComment(ctx, card, comment)
		}
	}
	if errors.Is(err, tracker.ErrNotFound) {
		return nil
	}
	return err
}

func (a *applier) addComment(ctx context.Context, card *tracker.Card, comment Comment) error {
	changed, err := comment.AddTo(ctx, &a.Cards, card)
	a.Commented = a.Commented || changed.Written
	a.count(changed.Event)
	return err
}

// takes reports whether a comment belongs on a card.
func (a *applier) takes(c provider.Comment) bool {
	return a.Hook.ReadsComments() && a.Hook.TakesComment(c.Body) && !provider.IsOwnComment(c.Body)
}

// comment returns one of the report's comments, with its place in the issue's history.
func (a *applier) comment(c *provider.Comment) Comment {
	out := Comment{Edited: c.Edited, Seq: c.Seq, History: a.history, Mapping: a.m}
	out.Comment = c.OnCard(a.Hook.ID, &a.report.Issue.External)
	out.URL = cmp.Or(out.URL, a.Hook.ServerURL())
	out.Quiet = a.news != nil && c.At.Before(duration.Later(a.news.CommentsSince, a.Follow.CommentsSince))
	out.BeforeEdit = a.otherText
	out.Unrelayed = a.amidChanges
	if !out.Quiet || !out.ByOutsider() { // an import does not look up the whole public
		out.Trust = a.Trust
	}
	if a.report.Single {
		out.Seq = mirror.DeliveryOrder(a.deliveryID)
		out.Sender = out.Actor.ID
	}
	return out
}

// AddComment adds a comment from a tracker to a card, unless the card has it, and relays its event.
func (c *Cards) AddComment(ctx context.Context, card *tracker.Card, comment board.TrackerComment) (tracker.Changed, error) {
	return Comment{TrackerComment: comment}.AddTo(ctx, c, card)
}

// AddTo is Cards.AddComment with all that the tracker says about the comment.
func (comment Comment) AddTo(ctx context.Context, c *Cards, card *tracker.Card) (tracker.Changed, error) {
	comment.Quiet = comment.Quiet || comment.At.Before(card.Upstream.Since) // an earlier card of the issue had it
	activityOnly := comment.Edited && !comment.Quiet && comment.Actor.Kind == tracker.ActorHuman
	comment.Quiet = comment.Quiet || comment.Edited
	if comment.Actor.Kind == tracker.ActorBot && !comment.Quiet {
		var err error
		if comment.Cause, err = rows.InheritedCause(ctx, c.Store, card.TenantID, card.BoardID, card.ID, c.Store.Now()); err != nil {
			return tracker.Changed{}, fmt.Errorf("look up the cause: %w", err)
		}
	}
	if _, ok := tracker.OwnCommand(comment.Body); ok {
		hook, err := c.Store.Hooks().Get(ctx, card.TenantID, strings.TrimPrefix(comment.Actor.Via, "hook:"))
		if err != nil {
			return tracker.Changed{}, fmt.Errorf("read the connection of a command: %w", err)
		}
		comment.Commands = hook.TakesCommands()
	}
	if comment.BeforeEdit {
		ctx = tracker.EditWebhook(ctx, func(w *tracker.Webhook) { w.Text = cmp.Or(w.Text, unknownText) })
	}
	comment.Complete = func(card *tracker.Card, event *tracker.BoardEvent) error {
		if activityOnly {
			event.Kind = tracker.KindActivity
			event.Actor = comment.Actor
			event.Account = event.NewComment.Account
			event.OccurredAt = comment.At
		}
		mirror.ApplyEarlyEdit(card, event.NewComment)
		moment := mirror.Moment{Entry: tracker.Entry{At: comment.At, Seq: comment.Seq}, Sender: comment.Sender, History: comment.History, Mapping: comment.Mapping}
		return c.rewind(ctx, card, event, moment)
	}
	return c.Board.AddTrackerComment(ctx, card.TenantID, card.ID, comment.TrackerComment)
}

// rewind gives an entry's event the card as it was at the entry's moment (T12, comments in order).
func (c *Cards) rewind(ctx context.Context, card *tracker.Card, event *tracker.BoardEvent, moment mirror.Moment) error {
	if event.Kind == "" || !moment.MayBeOvertaken(card) {
		return nil
	}
	changes, err := history.Read(ctx, c.Store, card)
	if err != nil {
		return err
	}
	event.Earlier, event.OvertakenBy = moment.Rewind(card, changes)
	return nil
}
