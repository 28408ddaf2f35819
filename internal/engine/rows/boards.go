package rows

import (
	"context"
	"errors"
	"slices"
	"sync"

	"github.com/triggerd/triggerd/internal/base/batch"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// ReadBoardsOf returns the boards whose cards can match a subscription, by id. For one without a board, it lists all.
// So no path of a card's change may call it.
func ReadBoardsOf(ctx context.Context, table trigger.Table[tracker.Board], sub *trigger.Subscription) (map[string]*tracker.Board, error) {
	if sub.On.BoardID != "" {
		return declared.ReadBoards(ctx, table, sub.TenantID, sub.On.BoardID)
	}
	list, err := table.List(ctx, sub.TenantID)
	return BoardsByID(list), err
}

// BoardsByID indexes a list of boards.
func BoardsByID(list []tracker.Board) map[string]*tracker.Board {
	boards := make(map[string]*tracker.Board, len(list))
	for i := range list {
		boards[list[i].ID] = &list[i]
	}
	return boards
}

// BoardIDs returns the boards of a row's event and of its card, which may be nil.
func BoardIDs(row *trigger.Effect, card *tracker.Card) []string {
	ids := AddBoardIDs(nil, &row.Event.BoardEvent)
	if card != nil {
		ids = addID(ids, card.BoardID)
	}
	return ids
}

// AddBoardIDs adds the boards on which an event shows its card, unless the list has them.
func AddBoardIDs(ids []string, e *tracker.BoardEvent) []string {
	for _, s := range []*tracker.Snapshot{e.Before, e.After, e.Earlier} {
		if s != nil {
			ids = addID(ids, s.BoardID)
		}
	}
	return ids
}

// BoardIDsOfCards returns the boards of some cards, each once.
func BoardIDsOfCards(cards []*tracker.Card) (ids []string) {
	for _, card := range cards {
		ids = addID(ids, card.BoardID)
	}
	return ids
}

func addID(ids []string, id string) []string {
	if id == "" || slices.Contains(ids, id) {
		return ids
	}
	return append(ids, id)
}

// BoardCache keeps the boards of one tenant for the rows of a claim. The zero value is ready.
type BoardCache struct {
	mu   sync.Mutex
	byID map[string]*tracker.Board // nil for a board that does not exist
}

// Read is declared.ReadBoards, but reads each board once. The caller must not change the boards.
func (c *BoardCache) Read(ctx context.Context, table trigger.Table[tracker.Board], tenantID string, ids []string) (map[string]*tracker.Board, error) {
	batch.Lock(ctx, &c.mu)
	defer c.mu.Unlock()
	if c.byID == nil {
		c.byID = make(map[string]*tracker.Board)
	}
	unread := slices.DeleteFunc(slices.Clone(ids), func(id string) bool {
		_, known := c.byID[id]
		return known
	})
	read, err := declared.ReadBoards(ctx, table, tenantID, unread...)
	if err != nil {
		return nil, err
	}
	for _, id := range unread {
		c.byID[id] = read[id]
	}
	boards := make(map[string]*tracker.Board, len(ids))
	for _, id := range ids {
		boards[id] = c.byID[id]
	}
	return boards, nil
}

// ReadColumnNames gives the row's event its board, if the subscription reads card.column_name. sub may be nil.
func ReadColumnNames(ctx context.Context, boards trigger.Table[tracker.Board], row *trigger.Effect, sub *trigger.Subscription) error {
	if sub == nil || !sub.ReadsColumnName() || row.Event.BoardID == "" {
		return nil
	}
	board, err := boards.Get(ctx, row.TenantID, row.Event.BoardID)
	if errors.Is(err, tracker.ErrNotFound) { // the expression yields the column's id
		return nil
	}
	row.Event.CurrentBoard = board
	return Lookup(err)
}
