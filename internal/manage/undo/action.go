package undo

import (
	"context"
	"time"

	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Action returns the change that undoes the event of one `do`, in the name of its trigger. Values that were changed
// since stay, unless a rule has merely archived the card. It may be repeated.
func Action(ctx context.Context, log trigger.EventLog, on *tracker.Board, action *trigger.Event) tracker.Changer {
	u := new(Undo)
	u.Trigger = action.Actor.Name
	u.ID = action.EID
	u.By = action.Actor
	u.Since = action.At
	return func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil {
			return nil, nil, nil
		}
		changes, err := history.Read(ctx, log, card)
		if err != nil {
			return nil, nil, err
		}
		_, later := changes.Split(action.CardRev) // the log may no longer have the action's own event
		undone := newEdit(card, newLedger(withArchiving(*action, later, on)), on, u.isOwn)
		return undone.write(card, u)
	}
}

// withArchiving returns an action's event and the later ones. Rules' moves between terminal columns count as its own.
func withArchiving(action trigger.Event, later []trigger.Event, on *tracker.Board) []trigger.Event {
	finished := func(s *tracker.Snapshot) bool { return on.IsTerminal(s.ColumnID) }
	events := []trigger.Event{action}
	for _, e := range later {
		movedByRule := e.Action != nil && e.Moved()
		if movedByRule && finished(e.Before) && finished(e.After) {
			e.Actor = action.Actor
		}
		events = append(events, e)
	}
	return events
}
