package keyed

import (
	"errors"
	"slices"
	"sync"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// boardCache reads each board of an Applier's changes once. A tenant can have a thousand others.
type boardCache struct {
	read func(name string) (*tracker.Board, error)

	mu     sync.Mutex
	byName map[string]func() (*tracker.Board, error)
}

func newBoardCache(read func(name string) (*tracker.Board, error)) *boardCache {
	return &boardCache{read: read, byName: make(map[string]func() (*tracker.Board, error))}
}

// named returns a board, or nil if there is none.
func (c *boardCache) named(name string) (*tracker.Board, error) {
	c.mu.Lock()
	read := c.byName[name]
	if read == nil {
		read = sync.OnceValues(func() (*tracker.Board, error) { return c.read(name) })
		c.byName[name] = read
	}
	c.mu.Unlock()
	board, err := read()
	if errors.Is(err, tracker.ErrNotFound) {
		return nil, nil
	}
	return board, err
}

// of returns a card's board, or nil. The tombstone of an unknown key has none.
func (c *boardCache) of(card *tracker.Card) (*tracker.Board, error) {
	if card.BoardID == "" {
		return nil, nil
	}
	return c.named(tracker.NameOf(card.BoardID))
}

// place puts the card into a column of a board.
func (x *application) place(card *tracker.Card, boardName, columnField, columnName string) error {
	board, err := x.boards.named(boardName)
	switch {
	case err != nil:
		return err
	case board == nil:
		return tracker.FieldNotFound("board", "board")
	case board.ID != card.BoardID && !board.IsDeclared(): // a declared board has no connection
		if err := x.checkUnconnected(board); err != nil {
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

func (x *application) checkUnconnected(board *tracker.Board) error {
	hooks, err := x.hooks()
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
		if !tracker.ValidName(text) {
			return "", tracker.Fieldf(field, "must be a column's id on a declared board: up to 63 lower-case letters, digits and hyphens")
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
