package outbound

import (
	"context"
	"errors"

	"github.com/triggerd/triggerd/internal/provider/mirror"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// readTerminals gives a mapping the board's terminal columns, if writing the card's column could reopen its issue, or
// lose the row's closing. card may be nil.
func (a *Attempt) readTerminals(ctx context.Context, m *mirror.Mapping, card *tracker.Card) error {
	if card == nil || m.Terminals != nil {
		return nil
	}
	if card.BoardID != m.BoardID || m.Closes(card.ColumnID) {
		return nil
	}
	if mirror.IsOpen(card) {
		e := &a.Row.Event
		if !e.Moved() || e.Actor.Via != "" || !m.Closes(e.After.ColumnID) {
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
	for _, column := range board.Columns {
		if column.Terminal {
			m.Terminals = append(m.Terminals, column.ID)
		}
	}
	return nil
}
