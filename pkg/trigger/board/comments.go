package board

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Comments returns the card's comments, oldest first.
func (b *Board) Comments(ctx context.Context, card *tracker.Card) ([]tracker.Comment, error) {
	stored, err := b.Cards.CardComments(ctx, card.TenantID, card.ID)
	return card.Comments(stored), err
}

// TrackerComment is a comment on an external tracker.
type TrackerComment struct {
	// Comment needs an ID that is the same whenever the tracker shows it, of letters, digits and
	// hyphens, and the URL and the time that it has there. Its Body may have any length.
	tracker.Comment
	// Quiet comments, such as imported and edited ones, make no event.
	Quiet bool
	// Cause is the cause of a bot's comment.
	Cause tracker.Cause
	// Trust, if set, is asked about the author. If that fails, nothing is added.
	Trust trigger.TrustChecker
	// Commands is set if the comment's connection takes commands to triggerd.
	Commands bool
	// BeforeEdit is set if the card has a text that the author may not have seen. An edit with the same time
	// then counts as later than a command.
	BeforeEdit bool
	// OccurredAt is when the comment was written, if At is only when it arrived.
	OccurredAt time.Time
	// Unrelayed leaves the event on the card, as Board.Change does.
	Unrelayed bool
	// Complete, if set, can change the comment's event within the card's write.
	Complete func(card *tracker.Card, event *tracker.BoardEvent) error
}

// AddTrackerComment adds a comment from an external tracker to the card, unless the card has it or
// it is blank. It returns tracker.ErrNotFound if there is no such card.
func (b *Board) AddTrackerComment(ctx context.Context, tenantID, cardID string, c TrackerComment) (tracker.Changed, error) {
	c.Body = strings.ToValidUTF8(c.Body, "\ufffd")
	c.At = c.At.Truncate(time.Millisecond)
	word, addressed := tracker.OwnCommand(c.Body)
	c.Command = c.Commands && addressed
	write := b.Edit
	if c.Unrelayed {
		write = b.Change
	}
	return write(ctx, tenantID, cardID, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil {
			return nil, nil, tracker.ErrNotFound
		}
		// Read between the card and its conditional write, so that a concurrent copy is noticed.
		stored, err := b.Cards.CardComments(ctx, tenantID, cardID)
		if err != nil || card.HasComment(stored, &c.Comment) || strings.TrimSpace(c.Body) == "" {
			return nil, nil, err
		}
		if c.Trust != nil && !c.Account.IsZero() {
			trust, err := c.Trust.Trust(ctx, tenantID, c.Account)
			if err != nil {
				return nil, nil, fmt.Errorf("look up the access of %s: %w", c.Account.Login, err)
			}
			c.Account.Presumed = trust
			c.KnownOutsider = c.ByOutsider()
			c.Trust = nil // a conflict needs no second look-up
		}
		if c.ByOutsider() && card.Dropped.Outsiders.Covers(c.At) {
			return nil, nil, nil
		}
		event := card.TakeComment(c.Comment)
		event.TrackerAt = c.At
		event.OccurredAt = cmp.Or(c.OccurredAt, c.At)
		event.Cause = c.Cause
		switch {
		case c.Quiet, c.Command && (c.ByOutsider() || c.Actor.Kind != tracker.ActorHuman):
			event = &tracker.BoardEvent{NewComment: event.NewComment}
		case c.Command:
			event.Kind = tracker.KindCommand
			event.Comment = nil
			event.Notice = &tracker.Notice{Name: word, URL: c.URL}
			if c.BeforeEdit {
				event.TrackerAt = c.At.Add(-time.Millisecond)
			}
		}
		if c.Complete != nil {
			err = c.Complete(card, event)
		}
		return card, event, err
	})
}
