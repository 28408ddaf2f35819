// Package writestate says what becomes of the changes of connected cards: they are written to the tracker, stay only
// on the board, or fail. It reads what package editplan needs, compares the plan with write-back rows, and stores nothing.
package writestate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/model/trackercap"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Reader fills a planner for one request. It reads each document once, and only when the answer depends on it.
type Reader struct {
	store    trigger.Tables
	tenantID string
	listed   bool
	planner  editplan.Planner
}

// NewReader returns a Reader that has read nothing yet.
func NewReader(store trigger.Tables, tenantID string) *Reader {
	return &Reader{store: store, tenantID: tenantID, planner: editplan.Planner{
		Boards: make(map[string]*tracker.Board), Follows: make(map[string]*trigger.HookFollow), Locks: make(map[string]*trigger.HookLocks),
	}}
}

// UseBoard saves the read of a board that the request has read already.
func (r *Reader) UseBoard(board *tracker.Board) { r.planner.Boards[board.ID] = board }

// LabelsAsMove returns the edit with a move in place of the labels that stand for columns on the card's tracker.
func LabelsAsMove(ctx context.Context, tables trigger.Tables, card *tracker.Card, edit tracker.Edit) (tracker.Edit, error) {
	planner, err := NewReader(tables, card.TenantID).PlannerFor(ctx, card, edit)
	if err != nil {
		return edit, err
	}
	return planner.LabelsAsMove(card, edit)
}

// ReadPlanner returns a planner for all cards of a board, or for "" of any board. boards has the tenant's, by id.
func ReadPlanner(ctx context.Context, store trigger.Tables, tenantID, boardID string, boards map[string]*tracker.Board) (*editplan.Planner, error) {
	r := NewReader(store, tenantID)
	r.planner.Boards = boards
	if _, err := r.Hooks(ctx); err != nil {
		return nil, err
	}
	for _, n := range r.planner.Connections(boardID) {
		if err := cmp.Or(r.readStatuses(ctx, n.Hook), r.readLocks(ctx, n.Hook)); err != nil {
			return nil, err
		}
	}
	return &r.planner, nil
}

// PlannerFor returns a planner that knows enough for the effective edit. It reads nothing for an edit without a scoped label.
func (r *Reader) PlannerFor(ctx context.Context, card *tracker.Card, edit tracker.Edit) (*editplan.Planner, error) {
	if !editplan.MayStandForColumn(card, edit) {
		return &r.planner, nil
	}
	_, err := r.LabelConnection(ctx, card)
	return &r.planner, err
}

// LabelConnection returns the connection whose status labels stand for a card's columns. It is zero if there is none.
func (r *Reader) LabelConnection(ctx context.Context, card *tracker.Card) (editplan.Connection, error) {
	hooks, err := r.Hooks(ctx)
	hook := editplan.LabelHook(hooks, card)
	if hook == nil || err != nil {
		return editplan.Connection{}, err
	}
	return r.Connection(ctx, hook)
}

// Connection returns a hook with its board and its statuses.
func (r *Reader) Connection(ctx context.Context, hook *trigger.Hook) (editplan.Connection, error) {
	err := cmp.Or(r.readBoard(ctx, hook), r.readStatuses(ctx, hook))
	return r.planner.Connection(hook), err
}

// Notes returns a clause for each part of a new event that the tracker won't show. card is the card after the event.
func (r *Reader) Notes(ctx context.Context, card *tracker.Card, e *tracker.BoardEvent) ([]string, error) {
	change := editplan.ChangeOf(e)
	if len(change.Parts) == 0 {
		return nil, nil
	}
	n, moves, err := r.plan(ctx, e.After, &change, func(editplan.Connection) []*tracker.Card { return []*tracker.Card{card} })
	if err != nil {
		return nil, err
	}
	return n.Notes(&change, moves), nil
}

// plan returns a card's connection with what a change needs of it, and the plan of the change's move for each of some cards.
func (r *Reader) plan(ctx context.Context, card *tracker.Snapshot, c *editplan.Change, cards func(editplan.Connection) []*tracker.Card) (n editplan.Connection, _ []editplan.MovePlan, _ error) {
	hooks, err := r.Hooks(ctx)
	hook := editplan.HookOf(hooks, card)
	if hook == nil || err != nil {
		return n, nil, err
	}
	if slices.Contains(c.Parts, editplan.Lock) {
		if err := r.readLocks(ctx, hook); err != nil {
			return n, nil, err
		}
	}
	if n = r.planner.Connection(hook); !slices.Contains(c.Parts, editplan.Move) || n.WhyNotWritten(editplan.Move) != "" {
		return n, nil, nil
	}
	if err := r.readBoard(ctx, hook); err != nil {
		return n, nil, err
	}
	n = r.planner.Connection(hook)
	moves := n.PlanMoves(c, cards(n)...)
	// An existing status label can make a move visible, but never hides one.
	if !editplan.HasFixedStatuses(hook) && !slices.ContainsFunc(moves, editplan.MovePlan.IsHidden) {
		return n, moves, nil
	}
	n, err = r.Connection(ctx, hook)
	return n, n.PlanMoves(c, cards(n)...), err
}

// Hooks returns the tenant's hooks.
func (r *Reader) Hooks(ctx context.Context) (_ []trigger.Hook, err error) {
	if !r.listed {
		if r.planner.Hooks, err = r.store.Hooks().List(ctx, r.tenantID); err != nil {
			return nil, fmt.Errorf("list the connections: %w", err)
		}
		r.listed = true
	}
	return r.planner.Hooks, nil
}

// readBoard records nil if the hook's board is not stored.
func (r *Reader) readBoard(ctx context.Context, hook *trigger.Hook) error {
	if _, found := r.planner.Boards[hook.BoardID]; found {
		return nil
	}
	board, err := r.store.Boards().Get(ctx, r.tenantID, hook.BoardID)
	if err != nil && !errors.Is(err, tracker.ErrNotFound) {
		return fmt.Errorf("read the board of connection %s: %w", hook.Name(), err)
	}
	r.planner.Boards[hook.BoardID] = board
	return nil
}

func (r *Reader) readStatuses(ctx context.Context, hook *trigger.Hook) error {
	if _, found := r.planner.Follows[hook.ID]; found || !editplan.HasStatuses(hook) {
		return nil
	}
	state, err := trigger.HookStateOf(ctx, r.store, r.tenantID, trigger.HookFollowID(hook.ID))
	if err != nil {
		return fmt.Errorf("read the statuses of connection %s: %w", hook.Name(), err)
	}
	r.planner.Follows[hook.ID] = state.Follow
	return nil
}

func (r *Reader) readLocks(ctx context.Context, hook *trigger.Hook) error {
	if _, found := r.planner.Locks[hook.ID]; found || !trackercap.Of(hook.Provider).ChecksLocks {
		return nil
	}
	state, err := trigger.HookStateOf(ctx, r.store, r.tenantID, trigger.HookComparisonID(hook.ID))
	if err != nil {
		return fmt.Errorf("read whether connection %s can lock: %w", hook.Name(), err)
	}
	r.planner.Locks[hook.ID] = cmp.Or(state.Comparison, &trigger.HookComparison{}).Locks
	return nil
}
