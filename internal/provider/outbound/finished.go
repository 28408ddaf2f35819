package outbound

import (
	"context"
	"errors"
	"slices"

	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/internal/rule/editplan"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// completeMapping adds to a mapping what depends on the row and its card. card may be nil.
func (a *Attempt) completeMapping(ctx context.Context, m *mirror.Mapping, card *tracker.Card) error {
	if err := a.readTerminals(ctx, m, card); err != nil || card == nil {
		return err
	}
	m.ClosesPulls = a.mayChangePull(m, card)
	return nil
}

// mayChangePull reports whether the row may close or reopen its pull request. A row writes the column that the card
// has by now, so it must not lend its right to a later move in the other direction.
func (a *Attempt) mayChangePull(m *mirror.Mapping, card *tracker.Card) bool {
	change := editplan.ChangeOf(&a.Row.Event.BoardEvent)
	if change.Pull == nil || change.Pull.WhyStateStays(a.Hook) != "" {
		return false
	}
	finished := func(columnID string) bool { return m.Plan().Closes(columnID) || slices.Contains(m.Terminals, columnID) }
	return finished(change.To) == finished(card.ColumnID)
}

// readTerminals gives a mapping the board's terminal columns, if writing the card's column could reopen its issue, or
// lose the row's closing. card may be nil.
func (a *Attempt) readTerminals(ctx context.Context, m *mirror.Mapping, card *tracker.Card) error {
	if card == nil || m.Terminals != nil {
		return nil
	}
	if card.BoardID != m.BoardID || m.Plan().Closes(card.ColumnID) {
		return nil
	}
	if mirror.IsOpen(card) {
		e := &a.Row.Event
		if !e.Moved() || e.Actor.Via != "" || !m.Plan().Closes(e.After.ColumnID) {
			return nil
		}
		m.ClosingColumn = e.After.ColumnID
	}
	board, err := a.Store.Boards().Get(ctx, card.TenantID, card.BoardID)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	m.Terminals = editplan.Terminals(board)
	return nil
}
