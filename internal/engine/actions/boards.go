package actions

import (
	"cmp"
	"context"
	"errors"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A trigger's columns are those of its board. This file keeps an action from moving a card that is on another board
// by now, whether or not that board has a column with the same id (A3, people win).

// leftOwnBoard reports whether the card was on the subscription's board at the row's event, and no longer is.
// sub may be nil.
func leftOwnBoard(row *trigger.Effect, sub *trigger.Subscription, card *tracker.Card) bool {
	if sub == nil || sub.On.BoardID == "" || sub.On.BoardID == card.BoardID {
		return false
	}
	return sub.On.BoardID == row.Event.BoardID || sub.On.BoardID == row.Event.FromBoardID()
}

// skipOffBoard returns why an evaluated action doesn't move a card that has left the subscription's board, or nil.
func (x *Executor) skipOffBoard(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, action *trigger.CardAction, card *tracker.Card) (*trigger.SkippedMove, error) {
	if action.Move == "" || !leftOwnBoard(row, sub, card) {
		return nil, nil
	}
	board, err := x.board(ctx, row.TenantID, card.BoardID)
	if err != nil {
		return nil, err
	}
	to, err := x.columnTitle(ctx, row.TenantID, sub.On.BoardID, action.Move)
	if err != nil {
		return nil, err
	}
	skipped := &trigger.SkippedMove{To: to, Reason: trigger.SkipOtherBoard, Column: display.Of(board).Column(card.ColumnID)}
	if overriding := sub.OverridingMove(row, card, board); overriding != nil {
		if skipped, err = x.skippedFor(ctx, overriding, to, board); err != nil {
			return nil, err
		}
	} else if n := len(card.Moves); n > 0 {
		skipped.By = card.Moves[n-1].Actor
	}
	skipped.Board = cmp.Or(skipped.Board, board.Name())
	return skipped, nil
}

// skippedFor describes a move to the column with the title to, which an earlier move overrides. board is the card's.
func (x *Executor) skippedFor(ctx context.Context, m *tracker.Move, to string, board *tracker.Board) (_ *trigger.SkippedMove, err error) {
	skipped := &trigger.SkippedMove{To: to, Reason: trigger.SkipFinished, By: m.Actor, Column: display.Of(board).Column(m.Column)}
	if m.ByPerson {
		skipped.Reason = trigger.SkipPersonMoved
	}
	if m.BoardID != "" && m.BoardID != board.ID {
		skipped.Board = tracker.NameOf(m.BoardID)
		skipped.Column, err = x.columnTitle(ctx, board.TenantID, m.BoardID, m.Column)
	}
	return skipped, err
}

// columnTitle returns the title of a column, or its id if the column or its board was deleted.
func (x *Executor) columnTitle(ctx context.Context, tenantID, boardID, columnID string) (string, error) {
	board, err := x.Config.Boards().Get(ctx, tenantID, boardID)
	if err != nil && !errors.Is(err, tracker.ErrNotFound) {
		return "", rows.Lookup(err)
	}
	return display.Of(board).Column(columnID), nil
}
