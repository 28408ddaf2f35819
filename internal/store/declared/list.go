// Package declared reads what belongs to an application's declared boards: their people, their labels, and the retired
// columns that still have cards (ADR 55). It writes nothing.
package declared

import (
	"context"
	"errors"
	"fmt"

	"github.com/triggerd/triggerd/internal/base/retry"
	"github.com/triggerd/triggerd/internal/store/pagereads"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Entry is a person or a label. A person has no Group, and is not Terminal.
type Entry = tracker.BoardLabel

// Kind selects a board's people or its labels.
type Kind string

// The kinds of lists.
const (
	OfPeople Kind = "people"
	OfLabels Kind = "labels"
)

// Ref returns a board's reference to its list of this kind. It is zero if the board, which may be nil, has none.
func (k Kind) Ref(board *tracker.Board) tracker.ListRef {
	switch {
	case !board.IsDeclared():
		return tracker.ListRef{}
	case k == OfPeople:
		return board.Declared.People
	}
	return board.Declared.Labels
}

// fold returns the form in which a card compares ids of this kind.
func (k Kind) fold(id string) string {
	if k == OfPeople {
		id = tracker.ParsePerson(id)
	}
	return tracker.Fold(id)
}

// List has a board's people or labels, and never changes. A nil List has no entries, and restricts nothing.
type List struct {
	kind    Kind
	entries []Entry
	byID    map[string]int // by folded id
	digest  string
}

// NewList returns the list of some entries. Without any, the list allows nothing.
func NewList(kind Kind, entries []Entry) *List {
	l := &List{kind: kind, entries: entries, byID: make(map[string]int, len(entries))}
	for i := range entries {
		l.byID[kind.fold(entries[i].ID)] = i
	}
	return l
}

// Digest returns the digest of a list that Read has returned, and otherwise "".
func (l *List) Digest() string {
	if l == nil {
		return ""
	}
	return l.digest
}

// Entries returns all entries, in the application's order. The caller must not change them.
func (l *List) Entries() []Entry {
	if l == nil {
		return nil
	}
	return l.entries
}

// Find returns the entry with an id, which it compares as a card does.
func (l *List) Find(id string) (_ Entry, found bool) {
	if l == nil {
		return Entry{}, false
	}
	i, found := l.byID[l.kind.fold(id)]
	if !found {
		return Entry{}, false
	}
	return l.entries[i], true
}

// Allows reports whether a rule may use an id.
func (l *List) Allows(id string) bool {
	_, found := l.Find(id)
	return found || l == nil
}

// People returns the people of a board, which may be nil.
func People(ctx context.Context, store trigger.Tables, board *tracker.Board) (*List, error) {
	return Read(ctx, store, board, OfPeople)
}

// Labels returns the labels of a board, which may be nil.
func Labels(ctx context.Context, store trigger.Tables, board *tracker.Board) (*List, error) {
	return Read(ctx, store, board, OfLabels)
}

// ErrListMissing says that a board refers to a list that is not stored, as after a restore from an inconsistent backup.
var ErrListMissing = errors.New("the stored list is missing: send the board again, with a higher version")

// Read returns a list of a board, which may be nil. It sends no command if the list is absent or cached. If a board change
// has replaced the list since the board was read, it returns the new list.
func Read(ctx context.Context, store trigger.Tables, board *tracker.Board, kind Kind) (*List, error) {
	if !board.IsDeclared() {
		return nil, nil
	}
	wrap := func(err error) error { return fmt.Errorf("read the %s of board %s: %w", kind, board.Name(), err) }
	ref := kind.Ref(board)
	for range retry.Attempts(ctx) {
		list, err := readRef(ctx, store, board.TenantID, kind, ref)
		if err == nil {
			return list, nil
		}
		if !errors.Is(err, tracker.ErrNotFound) {
			return nil, wrap(err)
		}
		pagereads.End(ctx) // a page would get the board that it has read before
		current, err := store.Boards().Get(ctx, board.TenantID, board.ID)
		if err != nil {
			return nil, wrap(err)
		}
		if kind.Ref(current) == ref {
			return nil, wrap(ErrListMissing)
		}
		ref = kind.Ref(current)
	}
	return nil, wrap(errors.Join(tracker.ErrConflict, ctx.Err()))
}

func readRef(ctx context.Context, store trigger.Tables, tenantID string, kind Kind, ref tracker.ListRef) (*List, error) {
	if ref.ID == "" {
		return nil, nil
	}
	key := cacheKey{tenantID, kind, ref.Digest}
	if list := lists.get(key); list != nil {
		return list, nil
	}
	stored, err := store.BoardLists().Get(ctx, tenantID, ref.ID)
	if err != nil {
		return nil, err
	}
	list := NewList(kind, stored.Entries)
	list.digest = ref.Digest
	lists.put(key, list)
	return list, nil
}
