package engine

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/internal/rule/ruletype"
	"github.com/triggerd/triggerd/internal/service/history"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine/internal/rows"
)

// Conditions see an issue's changes in the tracker's order, so a row can belong to an issue that is closed by now.
// This file keeps such a row from reopening the issue, and from starting work on it (A3, people win).

func isTerminal(board *tracker.Board, columnID string) bool {
	column := board.Column(columnID)
	return column != nil && column.Terminal
}

// finishes reports whether a change has brought its card into the terminal columns.
func finishes(board *tracker.Board, e *trigger.Event) bool {
	wasFinished := e.Before != nil && isTerminal(board, e.Before.ColumnID)
	return !wasFinished && e.After != nil && isTerminal(board, e.After.ColumnID)
}

// laterClose returns the move that has finished a card, if that was made after the row's event; otherwise nil.
func (v *Evaluator) laterClose(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, card *tracker.Card, board *tracker.Board) (*tracker.Move, error) {
	if !isTerminal(board, card.ColumnID) {
		return nil, nil
	}
	closing := &row.Event
	if !v.revealedByClose(row, sub, board) {
		changes, err := history.Read(ctx, v.Board.Log, card)
		i := slices.IndexFunc(changes, func(e trigger.Event) bool {
			return finishes(board, &e) && e.Actor.ID != sub.ID && madeAfter(row, &e)
		})
		if i < 0 {
			return nil, rows.Lookup(err)
		}
		closing = &changes[i]
	}
	return &tracker.Move{Column: closing.After.ColumnID, Actor: closing.Actor, ByPerson: closing.ByPerson()}, nil
}

// revealedByClose reports whether the row's event is the report of a close, and has fired the trigger for an earlier
// change whose own report was late.
func (v *Evaluator) revealedByClose(row *trigger.Effect, sub *trigger.Subscription, board *tracker.Board) bool {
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
	holds, _ := v.matcher(sub).HoldsFor(event, &open) // a failed evaluation counts as false
	return holds
}

// checkClosed ends a launch whose issue was closed on the tracker since, if its trigger fails on the finished card.
// A comment is a request of its own.
func (c *candidate) checkClosed(ctx context.Context) (*Obstacle, error) {
	row := c.row
	byChange := row.Event.Source == trigger.SourceBoard && row.Event.Comment == nil && row.Event.After != nil
	if c.foreseen || !byChange || !row.Job().ForBot() {
		return nil, nil
	}
	if !yetToBegin(row) || !movedOnTrackerSince(row, c.card) {
		return nil, nil
	}
	holds, _, failed := c.m.StillHolds(row, c.card)
	inColumn := c.sub.On.To == "" || c.sub.On.To == c.card.ColumnID
	if mayHold := holds || failed != nil; mayHold && inColumn {
		return nil, nil
	}
	boards, err := c.v.boards(ctx, row.TenantID)
	board := boards[c.card.BoardID]
	if board == nil || !isTerminal(board, c.card.ColumnID) || isTerminal(board, row.Event.After.ColumnID) {
		return nil, rows.Lookup(err)
	}
	return endAs(trigger.OutcomeNoLongerMatches), nil
}

// movedOnTrackerSince reports whether a tracker has moved the card after the row's event. card may be nil.
func movedOnTrackerSince(row *trigger.Effect, card *tracker.Card) bool {
	return card != nil && slices.ContainsFunc(card.Moves, func(m tracker.Move) bool { return m.Rev > row.CardRev && m.Actor.Via != "" })
}
