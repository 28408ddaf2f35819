package board

import (
	"context"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// readAbandoned returns each columns.not_planned of a tenant, and the columns of its trackers' statuses for abandoned issues.
// Each columns.closed has the value false.
func readAbandoned(ctx context.Context, store trigger.Tables, tenantID string) (map[columnKey]bool, error) {
	hooks, err := store.Hooks().List(ctx, tenantID)
	if err != nil {
		return nil, err
	}
	columns := make(map[columnKey]bool)
	for i := range hooks {
		hook := &hooks[i]
		if hook.BoardID == "" {
			continue
		}
		if closed := (columnKey{tenantID, hook.BoardID, hook.Columns.Closed}); !columns[closed] {
			columns[closed] = false
		}
		if hook.Columns.NotPlanned != "" {
			columns[columnKey{tenantID, hook.BoardID, hook.Columns.NotPlanned}] = true
		}
		state, err := trigger.HookStateOf(ctx, store, tenantID, trigger.HookFollowID(hook.ID))
		if err != nil {
			return nil, err
		}
		if state.Follow == nil {
			continue
		}
		for _, s := range state.Follow.Statuses {
			if s.Abandoned {
				columns[columnKey{tenantID, hook.BoardID, s.Column}] = true
			}
		}
	}
	return columns, nil
}

// NotPlanned reports whether one of a card's blockers has ended as not planned.
func (b *Blockers) NotPlanned(card *tracker.Card) bool {
	return slices.ContainsFunc(b.Of(card), b.isAbandoned)
}

// isAbandoned follows a card's moves back through the terminal columns that keep its reason, such as an archive.
func (b *Blockers) isAbandoned(c *tracker.Card) bool {
	if c.Upstream.NotPlanned {
		return true
	}
	columns := []string{c.ColumnID}
	for i := range slices.Backward(c.Moves) {
		columns = append(columns, c.Moves[i].Column)
	}
	for _, id := range columns {
		abandoned, givesReason := b.abandoned[columnKey{c.TenantID, c.BoardID, id}]
		if givesReason || !b.boards[c.BoardID].IsTerminal(id) {
			return abandoned
		}
	}
	return false
}
