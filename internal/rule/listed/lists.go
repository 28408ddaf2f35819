package listed

import (
	"context"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Lists looks up names for one request. It reads a list when a name needs it, and remembers only the results, because
// a tenant's lists may not fit in memory together. A nil Lists restricts nothing. Safe for concurrent use.
type Lists struct {
	boards map[string]*tracker.Board
	read   func(Kind, *tracker.Board) (*declared.List, error)
	names  func() tracker.NameSource

	mu      sync.Mutex
	matches map[query]Match
	// compared counts the entries that were compared for suggestions.
	compared int
	err      error
}

type query struct {
	boardID string
	name    Name
}

// Match is what the lists of a trigger's boards have for a name.
type Match struct {
	// ID is set if the name is an id. Otherwise Named has the ids of the entries with that name, at most namedMax.
	ID    string
	Named []string
}

// namedMax limits the ids that an error lists.
const namedMax = 10

// New returns the lists of a tenant's boards, which are given by name. The caller may later change the boards that are
// not declared.
func New(ctx context.Context, store trigger.Tables, boards map[string]*tracker.Board) *Lists {
	read := func(kind Kind, board *tracker.Board) (*declared.List, error) {
		return declared.Read(ctx, store, board, kind.list())
	}
	names := func() tracker.NameSource {
		byID := make(map[string]*tracker.Board, len(boards))
		for _, board := range boards {
			byID[board.ID] = board
		}
		return declared.NamesOf(ctx, store, "", byID)
	}
	return &Lists{boards: boards, read: read, names: names, matches: make(map[query]Match)}
}

// DisplayNames returns a new source of the boards' display names; nil for a nil Lists.
func (l *Lists) DisplayNames() tracker.NameSource {
	if l == nil || l.names == nil {
		return nil
	}
	return l.names()
}

// Err returns the first error of a read. After one, results are incomplete.
func (l *Lists) Err() error {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.err
}

// Restriction says on how many of a trigger's boards a list restricts the people or the labels.
type Restriction int

// The restrictions.
const (
	Nowhere Restriction = iota
	Somewhere
	Everywhere
)

// Restriction returns the restriction for a trigger of a board, or of all boards if boardID is empty.
func (l *Lists) Restriction(boardID string, kind Kind) Restriction {
	var restricted, open bool
	for board := range l.boardsOf(boardID) {
		if kind.list().Ref(board).Digest == "" {
			open = true
		} else {
			restricted = true
		}
	}
	switch {
	case !restricted:
		return Nowhere
	case open:
		return Somewhere
	}
	return Everywhere
}

// Missing returns the names that are no ids, among the kinds that have the restriction.
func (l *Lists) Missing(boardID string, restriction Restriction, names []Name) map[Name]Match {
	missing := make(map[Name]Match)
	for name, m := range l.Find(boardID, names, restriction) {
		if m.ID == "" {
			missing[name] = m
		}
	}
	return missing
}

// Find looks up the names whose kind has one of the restrictions. It returns nothing after a read has failed.
func (l *Lists) Find(boardID string, names []Name, restrictions ...Restriction) map[Name]Match {
	if l == nil || len(names) == 0 {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	found := make(map[Name]Match)
	for _, kind := range []Kind{Person, Label} {
		ofKind := slices.DeleteFunc(slices.Clone(names), func(n Name) bool { return n.Kind != kind })
		if len(ofKind) == 0 || !slices.Contains(restrictions, l.Restriction(boardID, kind)) {
			continue
		}
		l.search(boardID, kind, ofKind)
		for _, name := range ofKind {
			found[name] = l.matches[query{boardID, name}]
		}
	}
	if l.err != nil {
		return nil
	}
	return found
}

// search adds the names that are new to l.matches. It reads each list at most once, and stops when all names are ids.
func (l *Lists) search(boardID string, kind Kind, names []Name) {
	pending := make(map[string][]query) // by the folded text
	for _, name := range names {
		q := query{boardID, name}
		if _, known := l.matches[q]; !known {
			l.matches[q] = Match{}
			folded := tracker.Fold(name.Text)
			pending[folded] = append(pending[folded], q)
		}
	}
	if len(pending) == 0 {
		return
	}
	for board := range l.distinctBoards(boardID, kind) {
		var matches map[string]Match
		if matches, l.err = l.matchesIn(board, kind, slices.Collect(maps.Keys(pending))); l.err != nil {
			return
		}
		for folded, m := range matches {
			for _, q := range pending[folded] {
				if m.ID == "" {
					l.matches[q] = l.matches[q].withNamed(m.Named...)
				} else { // an id wins over the names in earlier lists
					l.matches[q] = m
					delete(pending, folded)
				}
			}
		}
		if len(pending) == 0 {
			return
		}
	}
}

// distinctBoards yields one of a trigger's boards for each of their distinct lists, in the order of the boards' ids. It
// ends after a read has failed. The caller holds l.mu.
func (l *Lists) distinctBoards(boardID string, kind Kind) iter.Seq[*tracker.Board] {
	return func(yield func(*tracker.Board) bool) {
		seen := map[string]bool{"": true}
		byID := func(a, b *tracker.Board) int { return strings.Compare(a.ID, b.ID) }
		for _, board := range slices.SortedFunc(l.boardsOf(boardID), byID) {
			digest := kind.list().Ref(board).Digest
			if seen[digest] || l.err != nil {
				continue
			}
			seen[digest] = true
			if !yield(board) {
				return
			}
		}
	}
}

// boardsOf yields the board with an id, or all boards for "". It leaves out retired ones.
func (l *Lists) boardsOf(boardID string) iter.Seq[*tracker.Board] {
	return func(yield func(*tracker.Board) bool) {
		if l == nil {
			return
		}
		if boardID != "" {
			if board := l.boards[tracker.NameOf(boardID)]; board != nil && board.ID == boardID && !board.IsRetired() {
				yield(board)
			}
			return
		}
		for _, board := range l.boards {
			if !board.IsRetired() && !yield(board) {
				return
			}
		}
	}
}
