package actions

import (
	"context"
	"errors"
	"slices"

	"github.com/triggerd/triggerd/internal/engine/rows"
	"github.com/triggerd/triggerd/internal/engine/writestate"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// An application owns the columns, people and labels of a declared board. This file keeps actions to those.

// allowedAction is an evaluated action without what its card's board doesn't declare.
type allowedAction struct {
	editplan.Allowed
	declared editplan.Declared
	// board is the card's. It is nil if the action doesn't depend on it, or if it was deleted.
	board *tracker.Board
}

// allowed evaluates the row's action for a card. It reads the board anew, so that no write follows an outdated one.
func (x *Executor) allowed(ctx context.Context, row *trigger.Effect, sub *trigger.Subscription, saved *trigger.CardAction, card *tracker.Card) (a allowedAction, err error) {
	if a.CardAction, err = x.render(row, sub, saved, card); err != nil || !editplan.DependsOnDeclaration(card, a.CardAction) {
		return a, err
	}
	if a.board, err = x.boardOf(ctx, card); err != nil {
		return a, err
	}
	if a.declared, err = writestate.ReadDeclared(ctx, x.Store, a.board, card, a.CardAction); err != nil {
		return a, rows.Lookup(err)
	}
	move := a.Move
	a.Allowed = a.declared.Allow(card, saved, a.CardAction, row.Event.Actor)
	if leftOwnBoard(row, sub, card) { // the column is another board's, and skipOffBoard reports that
		a.Move = move
		a.Skipped = nil
	}
	return a, nil
}

// boardOf returns a card's board, or nil if that was deleted.
func (x *Executor) boardOf(ctx context.Context, card *tracker.Card) (*tracker.Board, error) {
	board, err := x.Config.Boards().Get(ctx, card.TenantID, card.BoardID)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil, nil
	}
	return board, rows.Lookup(err)
}

// mayOpposeByGroup reports whether two actions may give a card different labels of one group, or different sole
// assignees. Either may be nil.
func mayOpposeByGroup(card *tracker.Card, a, b *trigger.CardAction) bool {
	if card.AppKey == "" || a == nil || b == nil {
		return false
	}
	return mayAddOthers(a.AddLabels, b.AddLabels) || mayAddOthers(a.Assign, b.Assign)
}

// mayAddOthers reports whether two lists of actions both add something, and may not add the same.
func mayAddOthers(a, b []string) bool {
	return len(a) > 0 && len(b) > 0 && (!slices.Equal(a, b) || isComputed(a))
}

func isComputed(list []string) bool { return slices.ContainsFunc(list, match.HasExpression) }

// opposeByGroup is oppose for the groups of a card's board (A2, in order).
func (x *Executor) opposeByGroup(ctx context.Context, card *tracker.Card, a, b *trigger.CardAction) (bool, error) {
	board, err := x.boardOf(ctx, card)
	if board.HasOneAssignee() && mayAddOthers(a.Assign, b.Assign) {
		return true, nil
	}
	if err != nil || !board.IsDeclared() || len(board.Declared.LabelGroups) == 0 {
		return false, err
	}
	bothComputed := isComputed(a.AddLabels) && isComputed(b.AddLabels)
	return bothComputed || oppose(editplan.WithGroups(board, a), editplan.WithGroups(board, b)), nil
}
