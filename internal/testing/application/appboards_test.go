package application

import (
	"maps"
	"math/rand/v2"
	"slices"
)

// This file is the part of the application whose users edit boards.

// entry is a column, a person or a label.
type entry struct {
	ID       string `json:"id"`
	Terminal bool   `json:"terminal,omitempty"`
	Group    string `json:"group,omitempty"`
}

// boardChange is a snapshot of a board. The zero value stands for a board that is not declared, and restricts nothing.
type boardChange struct {
	Board   string  `json:"board"`
	Version int64   `json:"version"`
	Delete  bool    `json:"delete,omitempty"`
	Columns []entry `json:"columns,omitempty"`
	People  []entry `json:"people,omitempty"`
	Labels  []entry `json:"labels,omitempty"`
}

// What a board can have. The file's boards lack the last column.
var (
	allColumns = []entry{{ID: "todo"}, {ID: "ready"}, {ID: "review"}, {ID: "done", Terminal: true}, {ID: "later"}}
	allPeople  = []entry{{ID: "u1"}, {ID: "u2"}, {ID: "u3"}}
	allLabels  = []entry{{ID: "ai"}, {ID: "bug"}, {ID: "stale"}, {ID: "high", Group: "Priority"}, {ID: "low", Group: "Priority"}}
)

// unlockableKey is a card that the application lets no rule lock.
const unlockableKey = "17"

func wholeBoard(name string) boardChange {
	return boardChange{Board: name, Columns: allColumns, People: allPeople, Labels: allLabels}
}

func lists(entries []entry, id string) bool {
	return slices.ContainsFunc(entries, func(e entry) bool { return e.ID == id })
}

// allows reports whether a list of people or labels allows an id.
func allows(entries []entry, id string) bool { return len(entries) == 0 || lists(entries, id) }

func (b boardChange) retires(column string) bool { return b.Version > 0 && !lists(b.Columns, column) }

// rivalsOf returns the labels that share a group with one of the added ones.
func (b boardChange) rivalsOf(added []string) (rivals []string) {
	for _, label := range b.Labels {
		isRival := func(other entry) bool {
			return other.Group == label.Group && other.ID != label.ID && slices.Contains(added, other.ID)
		}
		if label.Group != "" && slices.ContainsFunc(b.Labels, isRival) {
			rivals = append(rivals, label.ID)
		}
	}
	return rivals
}

func (a *app) board(name string) boardChange {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.boards[name]
}

// commitBoard stores a board, and gives it a version that may skip some.
func (a *app) commitBoard(b boardChange, skipped int) boardChange {
	a.mu.Lock()
	defer a.mu.Unlock()
	b.Version = a.boards[b.Board].Version + 1 + int64(skipped)
	a.boards[b.Board] = b
	return b
}

// editBoard commits something that a user does to a board.
func (a *app) editBoard(r *rand.Rand, name string) boardChange {
	b := a.board(name)
	switch n := r.IntN(10); {
	case b.Delete:
		b = wholeBoard(name)
	case n < 1:
		b = boardChange{Board: name, Delete: true}
	case n < 5:
		b.Columns = toggled(b.Columns, allColumns[r.IntN(len(allColumns))])
	case n < 7:
		b.People = toggled(b.People, allPeople[r.IntN(len(allPeople))])
	default:
		b.Labels = toggled(b.Labels, allLabels[r.IntN(len(allLabels))])
	}
	return a.commitBoard(b, r.IntN(3))
}

// toggled returns a new list, with the entry if the list lacks it, and otherwise without.
func toggled(entries []entry, e entry) []entry {
	if i := slices.Index(entries, e); i >= 0 {
		return slices.Delete(slices.Clone(entries), i, i+1)
	}
	return append(slices.Clone(entries), e)
}

// cardsOn returns the existing cards of a board, by key.
func (a *app) cardsOn(board string) (cards []card) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, key := range slices.Sorted(maps.Keys(a.cards)) {
		if c := a.cards[key]; c.exists && c.board == board {
			cards = append(cards, c)
		}
	}
	return cards
}

// refusal returns the change that takes back the parts of a result that the application doesn't accept. own is the card
// before the result.
func (a *app) refusal(own state, result card) (c change, refuses bool) {
	b, declared := a.boards[result.board]
	if !declared || !result.exists {
		return c, false
	}
	c.Key = result.Key
	if result.Column != own.Column && b.retires(result.Column) {
		c.Move = own.Column
	}
	for _, person := range edited(result.Assignees, nil, own.Assignees) {
		if !allows(b.People, person) {
			c.Unassign = append(c.Unassign, person)
		}
	}
	for _, label := range edited(result.Labels, nil, own.Labels) {
		kept := edited(result.Labels, nil, c.RemoveLabels)
		if secondOfGroup := slices.Contains(b.rivalsOf(kept), label); secondOfGroup || !allows(b.Labels, label) {
			c.RemoveLabels = append(c.RemoveLabels, label)
		}
	}
	if result.Locked && !own.Locked && c.Key == unlockableKey {
		c.Locked = new(false)
	}
	return c, c.Move != "" || c.Locked != nil || len(c.Unassign)+len(c.RemoveLabels) > 0
}

func (a *app) takeRefusals() []change {
	a.mu.Lock()
	defer a.mu.Unlock()
	refusals := a.refusals
	a.refusals = nil
	return refusals
}

// declaredWork commits a change of an existing card with what only an application with declared boards uses.
func (a *app) declaredWork(r *rand.Rand, key string) change {
	c := change{Key: key, Actor: pick(r, "u1", "u2", "u3")}
	switch n := r.IntN(12); {
	case n < 4: // it leaves removing the other priority to the group
		c.AddLabels = []string{pick(r, "high", "low")}
	case n < 6:
		c.Locked = new(!a.card(key).Locked)
	case n < 7:
		c.Import = &wholeCard{Locked: new(r.IntN(2) == 0)}
	case n < 8:
		c.Due = "2027-03-31"
	case n < 9:
		c.RemoveDue = true
	case n < 10:
		c.Move = "later"
	default:
		c.Board = pick(r, "work", "work", "extra")
		c.Move = pick(r, "todo", "review")
	}
	return a.commit(c)
}
