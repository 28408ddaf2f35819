package board

import (
	"context"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/base/bytelimit"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// CycleDepth is how many steps ReadBlockers has to follow to find cycles. Longer ones are not found.
const CycleDepth = 200

// cardsPerRead limits one read of cards.
const cardsPerRead = 500

// Blockers holds some cards of a tenant, and the cards that block them.
type Blockers struct {
	cards  map[string]*tracker.Card  // nil for a card that does not exist
	boards map[string]*tracker.Board // those of the cards
	// abandoned is true for the columns of issues that are not planned, and false for those of completed ones.
	abandoned map[columnKey]bool
}

// ReadBlockers reads the blockers of the cards, and theirs, up to depth steps away. It reads nothing
// if the cards have none.
func ReadBlockers(ctx context.Context, store trigger.Store, depth int, cards ...*tracker.Card) (*Blockers, error) {
	b := &Blockers{cards: make(map[string]*tracker.Card)}
	if !slices.ContainsFunc(cards, func(c *tracker.Card) bool { return len(c.BlockedBy) > 0 }) {
		return b, nil
	}
	tenantID := cards[0].TenantID
	for _, c := range cards {
		b.cards[c.ID] = c
	}
	var err error
	for ; depth > 0 && len(cards) > 0 && err == nil; depth-- {
		var ids []string
		for _, c := range cards {
			for _, id := range c.BlockerIDs() {
				if _, known := b.cards[id]; !known {
					b.cards[id] = nil
					ids = append(ids, id)
				}
			}
		}
		cards, err = ReadCards(ctx, bytelimit.BareCards(store), tenantID, ids)
		for _, c := range cards {
			b.cards[c.ID] = c
		}
	}
	if err == nil {
		b.boards, err = declared.ReadBoards(ctx, store.Boards(), tenantID, b.boardIDs()...)
	}
	if err == nil {
		b.abandoned, err = readAbandoned(ctx, store, tenantID)
	}
	if err != nil {
		return nil, fmt.Errorf("read blockers of %s: %w", tenantID, err)
	}
	return b, nil
}

// boardIDs returns the boards of the cards, each once.
func (b *Blockers) boardIDs() (ids []string) {
	for _, c := range b.cards {
		if c != nil {
			ids = append(ids, c.BoardID)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// ReadCards reads any number of cards, in any order and without deleted ones.
func ReadCards(ctx context.Context, store tracker.CardReader, tenantID string, ids []string) (cards []*tracker.Card, err error) {
	for some := range slices.Chunk(ids, cardsPerRead) {
		read, err := store.CardsGet(ctx, tenantID, some)
		if err != nil {
			return nil, err
		}
		cards = append(cards, slices.DeleteFunc(read, func(c *tracker.Card) bool { return c.Deleted })...)
	}
	return cards, nil
}

// Terminal reports whether a column of one of the boards is terminal.
func Terminal(boards []tracker.Board, boardID, columnID string) bool {
	return slices.ContainsFunc(boards, func(b tracker.Board) bool {
		return b.ID == boardID && b.IsTerminal(columnID)
	})
}

// Finished reports whether a card of one of the boards is in a terminal column, or has a terminal label.
func Finished(boards []tracker.Board, card *tracker.Snapshot) bool {
	return slices.ContainsFunc(boards, func(b tracker.Board) bool {
		return b.ID == card.BoardID && b.IsFinished(card.ColumnID, card.Labels)
	})
}

// Finished reports whether a blocker is in a terminal column, or has a terminal label.
func (b *Blockers) Finished(c *tracker.Card) bool {
	return b.boards[c.BoardID].IsFinished(c.ColumnID, c.Labels)
}

// Of returns the blockers of a card that exist, finished or not.
func (b *Blockers) Of(card *tracker.Card) (out []*tracker.Card) {
	for _, id := range card.BlockerIDs() {
		if c := b.cards[id]; c != nil {
			out = append(out, c)
		}
	}
	return out
}

// Open returns the blockers of a card that are not finished.
func (b *Blockers) Open(card *tracker.Card) []*tracker.Card {
	return slices.DeleteFunc(b.Of(card), b.Finished)
}

// Path returns the names of a chain of cards, of which each is blocked by the next; nil if there is
// none between these two. Finished cards count, because they can be reopened.
func (b *Blockers) Path(from, to *tracker.Card) []string {
	seen := make(map[string]bool)
	var walk func(*tracker.Card) []string
	walk = func(c *tracker.Card) []string {
		if c.ID == to.ID {
			return []string{c.Name()}
		}
		if seen[c.ID] {
			return nil
		}
		seen[c.ID] = true
		for _, next := range b.Of(c) {
			if rest := walk(next); rest != nil {
				return slices.Insert(rest, 0, c.Name())
			}
		}
		return nil
	}
	return walk(from)
}

// Cycle returns the names of unfinished cards that block each other, and so one of the given cards
// forever; nil if there are none. The last name repeats the first.
func (b *Blockers) Cycle(cards ...*tracker.Card) []string {
	seen := make(map[string]bool)
	var path []*tracker.Card
	var walk func([]*tracker.Card) []string
	walk = func(cards []*tracker.Card) (names []string) {
		for _, c := range cards {
			if i := slices.IndexFunc(path, func(p *tracker.Card) bool { return p.ID == c.ID }); i >= 0 {
				for _, member := range append(path[i:], c) {
					names = append(names, member.Name())
				}
				return names
			}
			if seen[c.ID] {
				continue
			}
			seen[c.ID] = true
			path = append(path, c)
			if names = walk(b.Open(c)); names != nil {
				return names
			}
			path = path[:len(path)-1]
		}
		return nil
	}
	return walk(cards)
}
