package declared

import (
	"context"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/store/storeports"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// retiredColumnsMax limits RetiredColumns, because an application may use any number of unknown ids.
const retiredColumnsMax = 100

// ReadBoards returns some boards by id, without the missing ones. ids may repeat, or be empty. A tenant can have a thousand
// boards, so the work on a card's change uses this instead of a list.
func ReadBoards(ctx context.Context, table trigger.Table[tracker.Board], tenantID string, ids ...string) (map[string]*tracker.Board, error) {
	found, err := storeports.GetMany(ctx, table, tenantID, ids)
	boards := make(map[string]*tracker.Board, len(found))
	for i := range found {
		boards[found[i].ID] = &found[i]
	}
	return boards, err
}

// RetiredColumns returns the retired columns that still have cards, by id. It reads one card of each column in use, and
// nothing for a board that is not declared.
func RetiredColumns(ctx context.Context, cards tracker.CardStore, board *tracker.Board) (retired []tracker.Column, _ error) {
	if !board.IsDeclared() {
		return nil, nil
	}
	p := tracker.CardListParams{TenantID: board.TenantID, BoardID: board.ID, Limit: 1}
	for len(retired) < retiredColumnsMax {
		page, err := cards.CardList(ctx, p)
		if err != nil {
			return nil, fmt.Errorf("find the retired columns of board %s: %w", board.Name(), err)
		}
		if len(page.Cards) == 0 {
			if p.After = page.Next; page.Next == nil {
				break
			}
			continue
		}
		id := page.Cards[0].ColumnID
		if board.Column(id) == nil {
			retired = append(retired, columnOf(board, id))
		}
		p.After = &tracker.CardKey{BoardID: board.ID, ColumnID: id, Position: tracker.PositionLast}
	}
	return slices.Clip(retired), nil
}

func columnOf(board *tracker.Board, id string) tracker.Column {
	if former := board.AnyColumn(id); former != nil {
		return *former
	}
	return tracker.Column{ID: id}
}
