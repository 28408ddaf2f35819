package board

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/triggerd/triggerd/internal/loop"
	"github.com/triggerd/triggerd/internal/service/capability"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// isNotPlanned reports whether a column is the columns.not_planned of one of the hooks.
func isNotPlanned(hooks []trigger.Hook, boardID, columnID string) bool {
	return columnID != "" && slices.ContainsFunc(hooks, func(h trigger.Hook) bool { return h.BoardID == boardID && h.Columns.NotPlanned == columnID })
}

// readAbandoned returns each columns.not_planned of a tenant, and the columns of those hooks' other statuses for abandoned issues.
// Their columns.closed have the value false.
func readAbandoned(ctx context.Context, store capability.Whole, tenantID string) (map[columnKey]bool, error) {
	hooks, err := store.Hooks(ctx, tenantID)
	if err != nil {
		return nil, err
	}
	columns := make(map[columnKey]bool)
	for i := range hooks {
		hook := &hooks[i]
		if hook.Columns.NotPlanned == "" {
			continue
		}
		if closed := (columnKey{tenantID, hook.BoardID, hook.Columns.Closed}); !columns[closed] {
			columns[closed] = false
		}
		columns[columnKey{tenantID, hook.BoardID, hook.Columns.NotPlanned}] = true
		statuses, err := store.Statuses(ctx, hook)
		if err != nil {
			return nil, err
		}
		for _, s := range statuses {
			if s.Abandoned {
				columns[columnKey{tenantID, hook.BoardID, s.Column}] = true
			}
		}
	}
	return columns, nil
}

// NotPlanned reports whether one of a card's blockers has ended in a column for issues that are not planned.
func (b *Blockers) NotPlanned(card *tracker.Card) bool {
	return slices.ContainsFunc(b.Of(card), b.isAbandoned)
}

// isAbandoned follows a card's moves back through the terminal columns that keep its reason, such as an archive.
func (b *Blockers) isAbandoned(c *tracker.Card) bool {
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

// plainFor is how long a relay remembers that a column is no columns.not_planned.
const plainFor = time.Minute

// requireNotPlanned keeps older replicas from the events of one tenant that move an issue's card into or out of such a
// column. It reads the hooks only for a column that it has not checked lately.
func (r *Relay) requireNotPlanned(ctx context.Context, events []trigger.Event) error {
	var hooks []trigger.Hook
	read := false
	now := loop.WallTime()
	for i := range events {
		e := &events[i]
		if !e.Moved() || e.After.External == nil {
			continue
		}
		for _, s := range []*tracker.Snapshot{e.Before, e.After} {
			column := columnKey{e.TenantID, s.BoardID, s.ColumnID}
			if until, _ := r.plainUntil.Get(column); now.Before(until) {
				continue
			}
			if !read {
				var err error
				if hooks, err = r.store().Hooks(ctx, e.TenantID); err != nil {
					return fmt.Errorf("read the connections of moved cards: %w", err)
				}
				read = true
			}
			if isNotPlanned(hooks, s.BoardID, s.ColumnID) {
				e.Requires = append(e.Requires, trigger.FeatureNotPlanned)
				break
			}
			r.plainUntil.Put(column, now.Add(plainFor), rememberedMax)
		}
	}
	return nil
}

// store returns the store behind the relay's ports.
func (r *Relay) store() capability.Whole {
	r.wholeOnce.Do(func() {
		r.whole = capability.Behind(r.Cards, r.Heads, r.Log)
		if !r.whole.HasHooks() {
			capability.Warn(&r.Logger, "trigger.Tables behind the relay's ports", "keeping older replicas from the moves of columns.not_planned")
		}
	})
	return r.whole
}
