package board

import (
	"context"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// hookStore is the part of a trigger.Store that has the hooks.
type hookStore interface {
	Hooks() trigger.Table[trigger.Hook]
}

// readHooks returns a tenant's hooks; none if the store has only cards.
func readHooks(ctx context.Context, store tracker.CardReader, tenantID string) ([]trigger.Hook, error) {
	if tables, ok := store.(hookStore); ok {
		return tables.Hooks().List(ctx, tenantID)
	}
	return nil, nil
}

// isNotPlanned reports whether a column is the columns.not_planned of one of the hooks.
func isNotPlanned(hooks []trigger.Hook, boardID, columnID string) bool {
	return columnID != "" && slices.ContainsFunc(hooks, func(h trigger.Hook) bool { return h.BoardID == boardID && h.Columns.NotPlanned == columnID })
}

// NotPlanned reports whether one of a card's blockers has ended in a column for issues that are not planned.
func (b *Blockers) NotPlanned(card *tracker.Card) bool {
	return slices.ContainsFunc(b.Of(card), func(c *tracker.Card) bool { return isNotPlanned(b.hooks, c.BoardID, c.ColumnID) })
}

// requireNotPlanned keeps older replicas from the events of one tenant that move an issue's card into or out of such a column.
func (r *Relay) requireNotPlanned(ctx context.Context, events []trigger.Event) error {
	movesIssue := func(e trigger.Event) bool { return e.Moved() && e.After.External != nil }
	if !slices.ContainsFunc(events, movesIssue) {
		return nil
	}
	hooks, err := readHooks(ctx, r.Cards, events[0].TenantID)
	if err != nil {
		return fmt.Errorf("read the connections of moved cards: %w", err)
	}
	there := func(s *tracker.Snapshot) bool { return isNotPlanned(hooks, s.BoardID, s.ColumnID) }
	for i := range events {
		if e := &events[i]; movesIssue(*e) && (there(e.Before) || there(e.After)) {
			e.Requires = append(e.Requires, trigger.FeatureNotPlanned)
		}
	}
	return nil
}
