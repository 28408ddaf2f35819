package actions

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/model/ruletype"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Conditions see an issue's changes in the tracker's order, so a row can belong to an issue that is closed by now.
// This file keeps such a row from reopening the issue (A3, people win).

// finishes reports whether a change has brought its card into the terminal columns.
func finishes(board *tracker.Board, e *trigger.Event) bool {
	finished := func(s *tracker.Snapshot) bool {
		return s != nil && s.BoardID == board.ID && board.IsTerminal(s.ColumnID)
	}
	return !finished(e.Before) && finished(e.After)
}

// laterClose returns the move that has finished a card, if that was made after the row's event; otherwise nil.
func (x *Executor) laterClose(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, card *tracker.Card, board *tracker.Board) (*tracker.Move, error) {
	if !board.IsTerminal(card.ColumnID) {
		return nil, nil
	}
	closing := &row.Event
	if !x.revealedByClose(row, sub, board) {
		recent, err := x.changes(ctx, row, card)
		changes := recent.Changes
		i := slices.IndexFunc(changes, func(e trigger.Event) bool {
			return finishes(board, &e) && e.Actor.ID != sub.ID && madeAfter(row, &e)
		})
		if i < 0 {
			return nil, err
		}
		closing = &changes[i]
	}
	return &tracker.Move{Column: closing.After.ColumnID, Actor: closing.Actor, ByPerson: closing.ByPerson()}, nil
}

// revealedByClose reports whether the row's event is the report of a close, and has fired the trigger for an earlier
// change whose own report was late.
func (x *Executor) revealedByClose(row *trigger.Effect, sub *trigger.Subscription, board *tracker.Board) bool {
	event := &row.Event
	if event.Entry.At.IsZero() || !countsFromEvent(row) || !finishes(board, event) {
		return false
	}
	firedByMove := event.Kind == tracker.KindMoved || event.Kind == tracker.KindActivity || sub.On.To != ""
	if firedByMove && sub.Type() != ruletype.State {
		return false
	}
	open := *event.After
	open.ColumnID = event.FromColumn
	holds, _ := x.Evaluator.Matcher(sub).HoldsFor(event, &open) // a failed evaluation counts as false
	return holds
}
