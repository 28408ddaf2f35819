package keyed

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// A board's lists are written before the board that refers to them, and removed after it. Versions only grow, and a
// list's id has its version. So a list that the board has passed is never needed again, and any call may remove it.

// storeLists stores the change's lists that differ from the board's, and makes next refer to them. was may be nil.
func (x *boardApplication) storeLists(ctx context.Context, was, next *tracker.Board) (err error) {
	var people []declared.Entry
	if x.change.People != nil {
		people = make([]declared.Entry, len(x.change.People))
	}
	for i, person := range x.change.People {
		people[i] = declared.Entry{ID: person.ID, Name: person.Name}
	}
	if next.Declared.People, err = x.storeList(ctx, was, declared.OfPeople, people); err != nil {
		return err
	}
	next.Declared.Labels, err = x.storeList(ctx, was, declared.OfLabels, x.change.Labels)
	return err
}

func (x *boardApplication) storeList(ctx context.Context, was *tracker.Board, kind declared.Kind, entries []declared.Entry) (tracker.ListRef, error) {
	mayBeDefault := len(entries) == 0 && x.fromOutbox && kind.Ref(was).ID == ""
	if entries == nil || mayBeDefault || x.change.Delete {
		return tracker.ListRef{}, nil
	}
	ref := tracker.ListRef{Digest: digestOf(entries)}
	if have := kind.Ref(was); have.Digest == ref.Digest {
		// A restore may have lost the list, which the next snapshot has to repair.
		if _, err := x.store.BoardLists().Get(ctx, x.tenantID, have.ID); !errors.Is(err, tracker.ErrNotFound) {
			return have, err
		}
	}
	ref.ID = fmt.Sprintf("%s%016d-%s", listPrefix(x.change.Board, kind), x.change.Version, ref.Digest)
	x.storedLists = true
	err := x.store.BoardLists().Save(ctx, &trigger.BoardList{TenantID: x.tenantID, ID: ref.ID, Revision: 1, Version: x.change.Version, Entries: entries})
	if errors.Is(err, tracker.ErrConflict) { // an earlier attempt has stored it
		return ref, nil
	}
	return ref, err
}

// listPrefix begins the ids of a board's lists of a kind. Their versions follow, so they sort by age.
func listPrefix(boardName string, kind declared.Kind) string {
	return boardName + ":" + string(kind) + ":"
}

// removeUnusedLists removes the lists that the board has passed, including those that an interrupted call has left.
func (x *boardApplication) removeUnusedLists(ctx context.Context, changed BoardChanged) error {
	for _, kind := range []declared.Kind{declared.OfPeople, declared.OfLabels} {
		keepsList := changed.Written && kind.Ref(changed.Before) == kind.Ref(changed.Board)
		if keepsList && !x.storedLists {
			continue
		}
		if err := x.removePassed(ctx, changed.Board, kind); err != nil {
			return fmt.Errorf("remove the former %s of board %s: %w", kind, changed.Board.Name(), err)
		}
	}
	return nil
}

// removePassed reads one list at a time, because each may have megabytes.
func (x *boardApplication) removePassed(ctx context.Context, board *tracker.Board, kind declared.Kind) error {
	table := x.store.BoardLists()
	prefix := listPrefix(board.Name(), kind)
	for after := prefix; ; {
		page, err := table.Page(ctx, x.tenantID, after, 1)
		if err != nil || len(page) == 0 {
			return err
		}
		list := &page[0]
		if !strings.HasPrefix(list.ID, prefix) || list.Version > board.Declared.Version {
			return nil
		}
		if after = list.ID; list.ID == kind.Ref(board).ID {
			continue
		}
		if err := table.Delete(ctx, x.tenantID, list.ID, list.Revision); err != nil && !errors.Is(err, tracker.ErrNotFound) {
			return err
		}
	}
}
