package writestate

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// HookFor returns the usable hook of a card's board that is for the card's issue, or nil. Of several, it is always the same one.
func HookFor(hooks []trigger.Hook, card *tracker.Snapshot, usable func(*trigger.Hook) bool) (found *trigger.Hook) {
	for i := range hooks {
		h := &hooks[i]
		switch {
		case h.BoardID != card.BoardID || !usable(h) || !h.Hosts(card.External):
		case h.Follows(card.External.Repo):
			return h
		case found == nil: // the issue may be on its project, or the repository has another name now
			found = h
		}
	}
	return found
}

// Reader reads a tenant's connections for one request: each document once, and only when it is needed.
type Reader struct {
	store    trigger.Tables
	tenantID string
	hooks    []trigger.Hook
	listed   bool
	boards   map[string]*tracker.Board
	// statuses and locks are by the hook's id.
	statuses map[string][]trigger.HookStatus
	locks    map[string]*trigger.HookLocks
}

// NewReader returns a Reader that has read nothing yet.
func NewReader(store trigger.Tables, tenantID string) *Reader {
	return &Reader{
		store: store, tenantID: tenantID, boards: make(map[string]*tracker.Board),
		statuses: make(map[string][]trigger.HookStatus), locks: make(map[string]*trigger.HookLocks),
	}
}

// Notes returns a clause for each part of a new event that stays on the board.
func (r *Reader) Notes(ctx context.Context, e *tracker.BoardEvent) ([]string, error) {
	change := ChangeOf(e)
	if len(change.Parts) == 0 {
		return nil, nil
	}
	n, err := r.connectionOf(ctx, e.After, &change)
	if err != nil {
		return nil, err
	}
	return n.Notes(&change), nil
}

func (r *Reader) listHooks(ctx context.Context) (err error) {
	if r.listed {
		return nil
	}
	if r.hooks, err = r.store.Hooks().List(ctx, r.tenantID); err != nil {
		return fmt.Errorf("list the connections: %w", err)
	}
	r.listed = true
	return nil
}

func (r *Reader) connectionOf(ctx context.Context, card *tracker.Snapshot, c *Change) (Connection, error) {
	if err := r.listHooks(ctx); err != nil {
		return Connection{}, err
	}
	hook := HookFor(r.hooks, card, (*trigger.Hook).HasToken)
	if hook == nil {
		return Connection{Hook: HookFor(r.hooks, card, func(*trigger.Hook) bool { return true })}, nil
	}
	return r.connection(ctx, hook, c)
}

// UseBoard saves the read of a board that the request has read already.
func (r *Reader) UseBoard(board *tracker.Board) { r.boards[board.ID] = board }

// connection returns a hook's Connection, with what a change needs of it.
func (r *Reader) connection(ctx context.Context, hook *trigger.Hook, c *Change) (n Connection, err error) {
	n.Hook = hook
	if slices.Contains(c.Parts, Lock) {
		if n.Locks, err = r.locksOf(ctx, hook); err != nil {
			return n, err
		}
	}
	if !slices.Contains(c.Parts, Move) || n.WhyOnlyOnBoard(c, Move) != "" {
		return n, nil
	}
	if n.Board, err = r.boardOf(ctx, hook); err != nil {
		return n, err
	}
	if n.WhyOnlyOnBoard(c, Move) != "" { // a status can make a move visible, but never hides one
		n.Statuses, err = r.statusesOf(ctx, hook)
	}
	return n, err
}

// boardOf returns nil if the hook's board is not stored.
func (r *Reader) boardOf(ctx context.Context, hook *trigger.Hook) (*tracker.Board, error) {
	if board, found := r.boards[hook.BoardID]; found {
		return board, nil
	}
	board, err := r.store.Boards().Get(ctx, r.tenantID, hook.BoardID)
	if err != nil && !errors.Is(err, tracker.ErrNotFound) {
		return nil, fmt.Errorf("read the board of connection %s: %w", hook.Name(), err)
	}
	r.boards[hook.BoardID] = board
	return board, nil
}

func (r *Reader) statusesOf(ctx context.Context, hook *trigger.Hook) ([]trigger.HookStatus, error) {
	statuses, found := r.statuses[hook.ID]
	if found {
		return statuses, nil
	}
	state, err := trigger.HookStateOf(ctx, r.store, r.tenantID, trigger.HookFollowID(hook.ID))
	if err != nil {
		return nil, fmt.Errorf("read the statuses of connection %s: %w", hook.Name(), err)
	}
	if state.Follow != nil {
		statuses = state.Follow.Statuses
	}
	r.statuses[hook.ID] = statuses
	return statuses, nil
}
