// Package editplan decides what an edit does to a card and to its issue. Execution, forecasts, warnings, notices, logs
// and the check before closing all call it, so they can't disagree (W32, no silent difference). It does no I/O.
//
// A plan has two steps:
//
//  1. Planner.EditOf returns the effective edit, in which a status label has become a move.
//  2. Connection.PlanMove repeats Mapping.UnsentMove, from which write-back takes each request, on a copy of the card.
//
// A caller without a card uses Connection.Rewrite for the first step, and Connection.Examples for the second.
package editplan

import (
	"cmp"

	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Planner has the configuration of a tenant, or the part that a caller needs. writestate.Reader reads it.
type Planner struct {
	// Boards is indexed by id.
	Boards map[string]*tracker.Board
	Hooks  []trigger.Hook
	// Follows and Locks are indexed by the hook's id. A missing entry is unknown.
	Follows map[string]*trigger.HookFollow
	Locks   map[string]*trigger.HookLocks
}

// Plan is what an action does.
type Plan struct {
	// Edit is the effective edit, and After a copy of the card to which it was applied.
	Edit  tracker.Edit
	After *tracker.Card
	// Move is zero unless the card of an issue changes its column.
	Move MovePlan
	// Locks is set if the issue gets locked.
	Locks bool
}

// Plan returns what an evaluated action does to a card. cards is the on.cards of its trigger. Plan doesn't know the
// card's history, because of which the engine may skip a part of the action (A3, people win).
func (p *Planner) Plan(card *tracker.Card, action *trigger.CardAction, cards trigger.Cards) (*Plan, error) {
	edit, err := p.EditOf(card, action)
	if err != nil {
		return nil, err
	}
	plan := &Plan{Edit: edit, After: card.Clone()}
	if _, err := edit.Apply(plan.After); err != nil {
		return nil, err
	}
	n := p.Connection(HookOf(p.Hooks, card.Snapshot()))
	if n.Hook == nil {
		return plan, nil
	}
	if plan.After.ColumnID != card.ColumnID {
		plan.Move = n.PlanMove(card, edit.Column, cards.NamesPulls())
	}
	if !n.Hook.Serves(card.External) { // the move is written only if the repository turns out to be renamed
		plan.Move = MovePlan{MayClose: plan.Move.MayClose}
	}
	plan.Locks = !card.Locked && plan.After.Locked && n.WritesLock(card)
	return plan, nil
}

// EditOf returns the effective edit of an evaluated action, without its comment. Its Column is an id, unless the
// planner lacks the card's board.
func (p *Planner) EditOf(card *tracker.Card, action *trigger.CardAction) (tracker.Edit, error) {
	edit, err := p.LabelsAsMove(card, actionfield.EditOf(action))
	edit.Column = cmp.Or(action.Move, edit.Column)
	board := p.Boards[card.BoardID]
	if err != nil || edit.Column == "" || board == nil {
		return edit, err
	}
	column, err := board.FindColumn("move", edit.Column)
	if err != nil {
		return edit, err
	}
	edit.Column = column.ID
	return edit, nil
}

// Connection returns what the planner knows of a hook, which may be nil.
func (p *Planner) Connection(hook *trigger.Hook) Connection {
	if hook == nil {
		return Connection{}
	}
	return Connection{Hook: hook, Board: p.Boards[hook.BoardID], Follow: p.Follows[hook.ID], Locks: p.Locks[hook.ID]}
}

// Connections returns the connections that fill a board, or for "" any board.
func (p *Planner) Connections(boardID string) (all []Connection) {
	for i := range p.Hooks {
		if hook := &p.Hooks[i]; hook.BoardID != "" && cmp.Or(boardID, hook.BoardID) == hook.BoardID {
			all = append(all, p.Connection(hook))
		}
	}
	return all
}
