package inbound

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/triggerd/triggerd/internal/provider"
	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/service/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger/board"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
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
		if comment.Cause, err = engine.InheritedCause(ctx, c.Store, card.TenantID, card.BoardID, card.ID, c.Store.Now()); err != nil {
			return tracker.Changed{}, fmt.Errorf("look up the cause: %w", err)
		}
	}
	if _, ok := tracker.OwnCommand(comment.Body); ok {
		hook, err := c.Store.Hooks().Get(ctx, card.TenantID, strings.TrimPrefix(comment.Actor.Via, "hook:"))
		if err != nil {
			return tracker.Changed{}, fmt.Errorf("read the connection of a command: %w", err)
		}
		comment.Commands = hook.Commands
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
		return c.rewind(ctx, card, event, &comment)
	}
	return c.Board.AddTrackerComment(ctx, card.TenantID, card.ID, comment.TrackerComment)
}

// rewind gives a comment's event the card as it was when the comment was written (T12, comments in order).
func (c *Cards) rewind(ctx context.Context, card *tracker.Card, event *tracker.BoardEvent, comment *Comment) error {
	moment := mirror.Moment{Entry: tracker.Entry{At: comment.At, Seq: comment.Seq}, Sender: comment.Sender, History: comment.History, Mapping: comment.Mapping}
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
