package message

import (
	"context"
	"errors"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Sources is what the additions are taken from. Card is nil if the launch has none.
type Sources struct {
	Row      *trigger.Effect
	Trigger  *trigger.Subscription
	Card     *tracker.Card
	Boards   trigger.Table[tracker.Board]
	Triggers trigger.Table[trigger.Subscription]
}

// Complete adds what only the wording of a message needs: the card's link, the time that the trigger has waited,
// the titles of triggers, and the names of the event's columns.
func Complete(ctx context.Context, body *trigger.LaunchBody, from Sources) error {
	event := &body.Event
	if from.Card != nil && !from.Card.Deleted {
		body.Card.URL = from.Card.URL(event.PagesURL)
	}
	if event.Kind != trigger.KindSubscriptionRun {
		body.Subscription.Idle = from.Trigger.Idle
		if from.Row.Timer != "" { // a run for all cards does not wait for `for`
			body.Subscription.For = from.Trigger.For
		}
	}
	if err := addTitles(ctx, event, from); err != nil {
		return err
	}
	if event.ToColumn == "" {
		return nil
	}
	board, err := from.Boards.Get(ctx, from.Row.TenantID, event.BoardID)
	if err != nil && !errors.Is(err, tracker.ErrNotFound) {
		return err
	}
	event.ColumnNames = map[string]string{event.ToColumn: board.ColumnTitle(event.ToColumn)}
	if event.FromColumn == "" || event.FromColumn == event.ToColumn {
		return nil
	}
	if left := event.FromBoardID(); left != "" {
		if board, err = from.Boards.Get(ctx, from.Row.TenantID, left); err != nil && !errors.Is(err, tracker.ErrNotFound) {
			return err
		}
	}
	event.ColumnNames[event.FromColumn] = board.ColumnTitle(event.FromColumn)
	return nil
}
