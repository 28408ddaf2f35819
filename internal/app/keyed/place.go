package keyed

import (
	"context"
	"errors"
	"slices"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// readBoard returns a board, or nil if there is none.
func (a *Applier) readBoard(ctx context.Context, name string) (*tracker.Board, error) {
	board, err := a.store.Boards().Get(ctx, a.tenantID, name)
	if errors.Is(err, tracker.ErrNotFound) {
		return nil, nil
	}
	return board, err
}

// boardOf returns a card's board, or nil. The tombstone of an unknown key has none.
func (a *Applier) boardOf(ctx context.Context, card *tracker.Card) (*tracker.Board, error) {
	if card.BoardID == "" {
		return nil, nil
	}
	return a.boards.get(ctx, tracker.NameOf(card.BoardID))
}

// place puts the card into a column of a board.
func (x *application) place(ctx context.Context, card *tracker.Card, boardName, columnField, columnName string) error {
	board, err := x.boards.get(ctx, boardName)
	switch {
	case err != nil:
		return err
	case board == nil:
		return tracker.FieldNotFound("board", "board")
	case board.ID != card.BoardID && !board.IsDeclared(): // a declared board has no connection
		if err := x.checkUnconnected(ctx, board); err != nil {
			return err
		}
	}
	columnID, err := findColumn(board, columnField, columnName)
	if err != nil {
		return err
	}
	card.BoardID = board.ID
	card.ColumnID = columnID
	return nil
}

func (x *application) checkUnconnected(ctx context.Context, board *tracker.Board) error {
	hooks, err := x.hooks.get(ctx, x.tenantID)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(hooks, func(h trigger.Hook) bool { return h.Provider != trigger.ProviderWebhook && h.BoardID == board.ID }) {
		return tracker.Fieldf("board", "is connected to a tracker, so it can't have keyed cards")
	}
	return nil
}

// findColumn returns the id of the column that a change names. On a declared board, every id is that of a column, which
// may be retired. On another board, the change can wait for a missing column.
func findColumn(board *tracker.Board, field, text string) (string, error) {
	if board.IsDeclared() {
		if !tracker.ValidID(text) {
			return "", tracker.Fieldf(field, "must be a column's id on a declared board: up to 64 letters, digits, underscores and hyphens")
		}
		return text, nil
	}
	column, err := board.FindColumn(field, text)
	if err != nil {
		if missing, ok := errors.AsType[*tracker.FieldError](err); ok {
			missing.Code = tracker.CodeNotFound
		}
		return "", err
	}
	return column.ID, nil
}
