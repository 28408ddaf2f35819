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
	// forMoves has the connections with their boards and statuses, by the hook's id.
	forMoves map[string]Connection
}

// NewReader returns a Reader that has read nothing yet.
func NewReader(store trigger.Tables, tenantID string) *Reader {
	return &Reader{store: store, tenantID: tenantID, forMoves: make(map[string]Connection)}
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

// connection returns a hook's Connection, with what a change needs of it.
func (r *Reader) connection(ctx context.Context, hook *trigger.Hook, c *Change) (Connection, error) {
	n, found := r.forMoves[hook.ID]
	n.Hook = hook
	if found || !slices.Contains(c.Parts, Move) {
		return n, nil
	}
	state, err := trigger.HookStateOf(ctx, r.store, r.tenantID, trigger.HookFollowID(hook.ID))
	if err != nil {
		return n, fmt.Errorf("read the statuses of connection %s: %w", hook.Name(), err)
	}
	if state.Follow != nil {
		n.Statuses = state.Follow.Statuses
	}
	if n.Board, err = r.store.Boards().Get(ctx, r.tenantID, hook.BoardID); err != nil && !errors.Is(err, tracker.ErrNotFound) {
		return n, fmt.Errorf("read the board of connection %s: %w", hook.Name(), err)
	}
	r.forMoves[hook.ID] = n
	return n, nil
}
