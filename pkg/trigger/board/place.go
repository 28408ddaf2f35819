package board

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Place says where in a column to put a card. The zero value is the bottom.
type Place struct {
	After, Before string // the id of another card; set at most one of the two
	Top           bool
}

// placeWindows are the numbers of cards below a place that may get new positions to make
// room. They are tried in this order.
var placeWindows = []int{0, 15, 60, 240, 500}

// Position returns a position that puts the card at the place in the column. If the card
// is there already, it returns the card's own position. The card needs its tenant, id and
// board.
//
// If no position is free between the two neighbours, Position first gives the cards below
// new ones. This makes no events and never changes their order. Two cards that are put at
// one place concurrently may end up in either order.
//
// It returns a *tracker.FieldError if the place names a card that is not in the column,
// and a *trigger.RefusedError if it finds no room.
func (b *Board) Position(ctx context.Context, card *tracker.Card, columnID string, p Place, now time.Time) (string, error) {
	c := placement{Board: b, card: card, columnID: columnID}
	above, err := c.above(ctx, p)
	if err != nil {
		return "", err
	}
	for _, window := range placeWindows {
		below, err := c.next(ctx, above, window+1)
		if err != nil {
			return "", err
		}
		// The new positions lie between low and high. An empty high is the end of the
		// column.
		low, high := position(above), ""
		toEnd := len(below) <= window
		if !toEnd {
			if high = below[window].Position; high == "" {
				continue // cards without a position come first: there is no room above this one
			}
			below = below[:window]
		}
		if len(below) == 0 && card.ColumnID == columnID && card.Position != "" && low < card.Position && (toEnd || card.Position < high) {
			return card.Position, nil
		}
		if toEnd {
			low = max(low, tracker.PositionAt(now.Add(-time.Millisecond)))
		}
		found, ok := tracker.PositionsBetween(low, high, len(below)+1)
		if ok && found[0] == card.Position {
			// The card comes from another column and has this position there. Choose a
			// different one: Change takes an unchanged position for one that was not
			// chosen.
			var other []string
			next := high
			if len(found) > 1 {
				next = found[1]
			}
			if other, ok = tracker.PositionsBetween(found[0], next, 1); ok {
				found[0] = other[0]
			}
		}
		if ok {
			return found[0], c.moveAll(ctx, below, found[1:])
		}
	}
	return "", &trigger.RefusedError{Op: "place", ID: card.ID, Why: "no position is free between these cards: move it to the top or the bottom"}
}

// placement is one call of Position.
type placement struct {
	*Board
	card     *tracker.Card
	columnID string
}

func position(c *tracker.Card) string {
	if c == nil {
		return ""
	}
	return c.Position
}

// above returns the card directly above the place; nil at the top.
func (c *placement) above(ctx context.Context, p Place) (*tracker.Card, error) {
	switch {
	case p.Top:
		return nil, nil
	case p.After != "":
		return c.neighbour(ctx, "after", p.After)
	case p.Before != "":
		below, err := c.neighbour(ctx, "before", p.Before)
		if err != nil {
			return nil, err
		}
		return c.previous(ctx, below)
	}
	return c.previous(ctx, nil)
}

// neighbour returns the card that a field of the Place names.
func (c *placement) neighbour(ctx context.Context, field, id string) (*tracker.Card, error) {
	card, err := c.CardGet(ctx, c.card.TenantID, id)
	if err != nil && !errors.Is(err, tracker.ErrNotFound) {
		return nil, err
	}
	if err != nil || id == c.card.ID || card.BoardID != c.card.BoardID || card.ColumnID != c.columnID {
		return nil, tracker.Fieldf(field, "must be another card in the column")
	}
	return card, nil
}

// previous returns the card above another one, or the last card if that is nil.
func (c *placement) previous(ctx context.Context, of *tracker.Card) (*tracker.Card, error) {
	found, err := c.list(ctx, of, true, 1)
	if err != nil || len(found) == 0 {
		return nil, err
	}
	return &found[0], nil
}

// next returns up to n cards below another one, or the first cards if that is nil.
func (c *placement) next(ctx context.Context, of *tracker.Card, n int) ([]tracker.Card, error) {
	return c.list(ctx, of, false, n)
}

// list lists the column without the card itself.
func (c *placement) list(ctx context.Context, of *tracker.Card, backward bool, n int) ([]tracker.Card, error) {
	p := tracker.CardListParams{TenantID: c.card.TenantID, BoardID: c.card.BoardID, ColumnID: c.columnID, Backward: backward, Limit: n + 1}
	if of != nil {
		p.After = of.Key()
	}
	var out []tracker.Card
	for len(out) < n {
		page, err := c.Cards.CardList(ctx, p)
		if err != nil {
			return nil, err
		}
		for i := range page.Cards {
			if page.Cards[i].ID != c.card.ID {
				out = append(out, page.Cards[i])
			}
		}
		if page.Next == nil {
			break
		}
		p.After = page.Next
	}
	return out[:min(len(out), n)], nil
}

// moveAll gives neighbouring cards new positions, one write at a time, without changing
// their order at any time. It first moves the cards that go down, beginning with the last
// one, and then those that go up, beginning with the first one.
func (c *placement) moveAll(ctx context.Context, cards []tracker.Card, to []string) error {
	for i := len(cards) - 1; i >= 0; i-- {
		if to[i] > cards[i].Position {
			if err := c.move(ctx, &cards[i], to[i]); err != nil {
				return err
			}
		}
	}
	for i := range cards {
		if to[i] < cards[i].Position {
			if err := c.move(ctx, &cards[i], to[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

// move gives a card a new position, unless the card was moved concurrently.
func (c *placement) move(ctx context.Context, was *tracker.Card, to string) error {
	_, err := c.Change(ctx, was.TenantID, was.ID, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		if card == nil || card.BoardID != was.BoardID || card.ColumnID != was.ColumnID || card.Position != was.Position {
			return nil, nil, nil
		}
		card.Position = to
		return card, nil, nil
	})
	if err != nil {
		return fmt.Errorf("make room in column %s: %w", c.columnID, err)
	}
	return nil
}

type columnKey struct{ tenant, board, column string }

// recordPosition records the highest position that was written in the card's column. Positions follow the
// clock, but cards that are placed within one millisecond run ahead of it.
func (b *Board) recordPosition(tenantID string, card *tracker.Card) {
	b.Relay.bottoms.Update(columnKey{tenantID, card.BoardID, card.ColumnID}, rememberedMax, func(last string) string {
		return max(last, card.Position)
	})
}

// Bottom returns a position at the bottom of another column of the card's board. Unlike Position it reads
// nothing: the card comes after those that this Board has placed there, and after all that were placed by
// an earlier time.
func (b *Board) Bottom(card *tracker.Card, columnID string, now time.Time) string {
	last, _ := b.Relay.bottoms.Get(columnKey{card.TenantID, card.BoardID, columnID})
	free, ok := tracker.PositionsBetween(max(last, tracker.PositionAt(now.Add(-time.Millisecond))), "", 2)
	switch {
	case !ok:
		return tracker.PositionAt(now)
	case free[0] == card.Position: // Change would take it for a position that was not chosen
		return free[1]
	}
	return free[0]
}
