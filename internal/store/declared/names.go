package declared

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Names is the tracker.NameSource of a store, for one request or attempt. It reads a board or a list when a name first
// needs it. After a failed read it returns ids, so a caller that stores or sends a text must check Err first.
// It is not safe for concurrent use.
type Names struct {
	ctx      context.Context
	table    trigger.Table[tracker.Board]
	store    trigger.Tables
	tenantID string

	// boards has nil for a board that is missing. hasAll says that no other board exists.
	boards map[string]*tracker.Board
	hasAll bool
	// anywhere has the results of the searches through all boards.
	anywhere map[entryKey]foundName
	err      error
}

type entryKey struct {
	kind Kind
	id   string
}

type foundName struct {
	name string
	ok   bool
}

// NewNames returns a tenant's names. It reads boards from a table, and their lists from a store, which may be nil.
func NewNames(ctx context.Context, boards trigger.Table[tracker.Board], store trigger.Tables, tenantID string) *Names {
	return &Names{ctx: ctx, table: boards, store: store, tenantID: tenantID}
}

// NamesOf is NewNames for a caller that has read all of the tenant's boards, by id.
func NamesOf(ctx context.Context, store trigger.Tables, tenantID string, boards map[string]*tracker.Board) *Names {
	return &Names{ctx: ctx, store: store, tenantID: tenantID, boards: boards, hasAll: true}
}

// Err returns the first error of a read.
func (n *Names) Err() error { return n.err }

// Board implements tracker.NameSource.
func (n *Names) Board(id string) *tracker.Board {
	board, known := n.boards[id]
	switch {
	case known || id == "" || n.err != nil:
		return board
	case n.hasAll:
		for _, board := range n.boards {
			if board != nil && board.Name() == id {
				return board
			}
		}
		return nil
	}
	board, err := n.table.Get(n.ctx, n.tenantID, id)
	if err != nil && !errors.Is(err, tracker.ErrNotFound) {
		n.err = err
		return nil
	}
	if n.boards == nil {
		n.boards = make(map[string]*tracker.Board)
	}
	n.boards[id] = board
	return board
}

// PersonName implements tracker.NameSource.
func (n *Names) PersonName(boardID, id string) (name string, ok bool) {
	return n.name(OfPeople, boardID, id)
}

// LabelName implements tracker.NameSource.
func (n *Names) LabelName(boardID, id string) (name string, ok bool) {
	return n.name(OfLabels, boardID, id)
}

// LabelGroup implements tracker.NameSource. It reads only the list of a board on which the label has a group.
func (n *Names) LabelGroup(boardID, id string) string {
	boards := []*tracker.Board{n.Board(boardID)}
	if boardID == "" {
		boards = n.all()
	}
	for _, board := range boards {
		if board.GroupOf(id) == nil {
			continue
		}
		if list := n.list(OfLabels, board); list != nil {
			entry, _ := list.Find(id)
			return entry.Group
		}
	}
	return ""
}

// HasDeclaredBoard reports whether any name can differ from its id.
func (n *Names) HasDeclaredBoard() bool {
	return slices.ContainsFunc(n.all(), (*tracker.Board).IsDeclared)
}

func (n *Names) name(kind Kind, boardID, id string) (name string, ok bool) {
	if boardID != "" {
		return nameIn(n.list(kind, n.Board(boardID)), id)
	}
	found, known := n.anywhere[entryKey{kind, id}]
	if !known {
		found.name, found.ok = n.onAnyBoard(kind, id)
		if n.anywhere == nil {
			n.anywhere = make(map[entryKey]foundName)
		}
		n.anywhere[entryKey{kind, id}] = found
	}
	return found.name, found.ok
}

// list returns a board's list; nil if the board has none, or if that can't be read.
func (n *Names) list(kind Kind, board *tracker.Board) *List {
	if kind.Ref(board).ID == "" || n.store == nil || n.err != nil {
		return nil
	}
	list, err := Read(n.ctx, n.store, board, kind)
	if errors.Is(err, ErrListMissing) { // no retry would find it
		return &List{kind: kind}
	}
	n.err = err
	return list
}

func nameIn(list *List, id string) (name string, ok bool) {
	if list == nil {
		return id, true
	}
	entry, ok := list.Find(id)
	return entry.Name, ok
}

// searchedBytesMax limits the lists that a search through all boards reads, so that they stay cached.
const searchedBytesMax = cacheBytes / 2

// onAnyBoard takes an id that it doesn't find for a name, if a board may allow the id and the id looks like a name.
func (n *Names) onAnyBoard(kind Kind, id string) (name string, ok bool) {
	searched := make(map[string]bool) // by digest
	bytes := 0
	mayAllow := false
	for _, board := range n.all() {
		switch ref := kind.Ref(board); {
		case ref.ID == "", bytes > searchedBytesMax:
			mayAllow = mayAllow || !board.IsRetired()
		case !searched[ref.Digest]:
			searched[ref.Digest] = true
			list := n.list(kind, board)
			if name, ok := nameIn(list, id); ok {
				return name, true
			}
			bytes += list.bytes()
		}
	}
	if len(searched) == 0 || (mayAllow && !display.IsOpaque(id)) {
		return id, true
	}
	return "", false
}

// all returns the tenant's boards in the order of their ids, so that the same board always wins.
func (n *Names) all() (boards []*tracker.Board) {
	if !n.hasAll && n.err == nil {
		var list []tracker.Board
		list, n.err = n.table.List(n.ctx, n.tenantID)
		n.hasAll = true
		n.boards = make(map[string]*tracker.Board, len(list))
		for i := range list {
			n.boards[list[i].ID] = &list[i]
		}
	}
	for _, id := range slices.Sorted(maps.Keys(n.boards)) {
		if n.boards[id] != nil {
			boards = append(boards, n.boards[id])
		}
	}
	return boards
}
