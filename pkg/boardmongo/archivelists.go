package boardmongo

import (
	"context"
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"
)

// dumpedLists has the _id of each document of board_lists that a dump has passed on.
//
// A board change stores a new list, updates the board, and removes the former list. So without a snapshot, no order of
// the two collections finds each board's lists: the dump reads the newer ones together with their board.
type dumpedLists map[string]bool

// missingOf returns the _id of a board's lists that the dump lacks.
func (l dumpedLists) missingOf(board bson.Raw) (keys []string) {
	for _, kind := range []string{"people", "labels"} {
		id, ok := board.Lookup("declared", kind, "id").StringValueOK()
		if key := docKey(textOf(board, "tenant_id"), id); ok && !l[key] {
			keys = append(keys, key)
		}
	}
	return keys
}

// withLists returns a put that precedes each board with those of its lists that it has not had yet.
func (d *dump) withLists(ctx context.Context, put func(string, []byte) error) func(string, []byte) error {
	lists := make(dumpedLists)
	var putAny func(string, []byte) error
	putAny = func(coll string, doc []byte) (err error) {
		switch coll {
		case collBoardLists:
			lists[textOf(doc, "_id")] = true
		case collBoards:
			if doc, err = d.completeBoard(ctx, doc, lists, putAny); err != nil {
				return err
			}
		}
		return put(coll, doc)
	}
	return putAny
}

// completeBoard puts a board's missing lists. If a change has replaced one, it returns the newer board.
func (d *dump) completeBoard(ctx context.Context, board bson.Raw, lists dumpedLists, put func(string, []byte) error) (bson.Raw, error) {
	for missing := lists.missingOf(board); len(missing) > 0 && !d.snapshot; missing = lists.missingOf(board) {
		found, err := d.page(ctx, collBoardLists, bson.D{{Key: "_id", Value: in(missing)}}, 1)
		if err != nil {
			return nil, err
		}
		for _, list := range found {
			if err := put(collBoardLists, list); err != nil {
				return nil, err
			}
		}
		if len(found) == len(missing) {
			break
		}
		current, err := d.page(ctx, collBoards, bson.D{{Key: "_id", Value: board.Lookup("_id")}}, 1)
		if err != nil {
			return nil, err
		}
		if len(current) == 0 || slices.Equal(current[0], board) { // the database lacks the list too
			break
		}
		board = current[0]
	}
	return board, nil
}
