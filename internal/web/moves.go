package web

import (
	"slices"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

func (c *call) cardPath(segments ...string) string {
	return c.path(append([]string{"cards", c.PathValue("card")}, segments...)...)
}

func (c *call) cardURL(segments ...string) string {
	return c.to(append([]string{"cards", c.PathValue("card")}, segments...)...)
}

// cardMove is a column to which a card can move.
type cardMove struct {
	ID, Name string
	Here     bool
	Preview  *ops.Preview
}

// movesPage is the menu "Move to…" of a card.
type movesPage struct {
	Card  api.Card
	At    string
	Moves []cardMove
	// Reversed says that the card's column is shown with its last card at the top.
	Reversed bool
}

// moves is the menu as a page, for browsers without a script.
func (p *Pages) moves(c *call) (*page, error) {
	m, err := c.moves()
	if err != nil {
		return nil, err
	}
	return &page{Template: "moves", Title: "Move " + m.Card.Title, Tab: "board", Main: "page narrow", Data: m}, nil
}

func (p *Pages) movesMenu(c *call) {
	m, err := c.moves()
	if err != nil {
		p.fail(c, err)
		return
	}
	p.fragment(c, "moves", "moves", m)
}

// moves returns the columns to which a card can move, and what that would start.
func (c *call) moves() (*movesPage, error) {
	m := &movesPage{At: c.cardURL("move")}
	if _, err := c.api.Get(c.Context(), c.cardPath(), nil, &m.Card); err != nil {
		return nil, err
	}
	var board api.Board
	if _, err := c.api.Get(c.Context(), c.path("boards", m.Card.Board), nil, &board); err != nil {
		return nil, err
	}
	c.names().Add(board)
	previews, err := c.preview(m.Card.Board, &api.PreviewBody{})
	if err != nil {
		return nil, err
	}
	for i := range board.Columns {
		column := &board.Columns[i]
		move := cardMove{ID: column.ID, Name: c.names().On(board.Name).Column(column.ID), Here: column.ID == m.Card.Column}
		if j := slices.IndexFunc(previews, func(p ops.Preview) bool { return p.Column == column.ID }); j >= 0 {
			move.Preview = &previews[j]
		}
		if move.Here {
			m.Reversed = column.Terminal
		}
		m.Moves = append(m.Moves, move)
	}
	return m, nil
}

// cardMove moves the card to a column, or within its own. after or before names its neighbour there.
func (p *Pages) cardMove(c *call) (string, error) {
	place := api.PlaceBody{After: api.CardText(c.PostForm.Get("after")), Before: api.CardText(c.PostForm.Get("before")), At: c.PostForm.Get("at")}
	change := func() (*api.Card, error) { return c.change("reorder", place) }
	if c.PostForm.Has("column") {
		change = func() (*api.Card, error) {
			return c.change("move", api.MoveBody{Column: c.PostForm.Get("column"), PlaceBody: place})
		}
	}
	card, err := change()
	if err != nil {
		return "", err
	}
	if back := c.back(); back != "/" && back != c.cardURL("move") {
		return back, nil
	}
	return c.to("boards", card.Board), nil
}

// change changes the card, and says what this starts.
func (c *call) change(how string, body any) (*api.Card, error) {
	var before, after api.Card
	if _, err := c.api.Get(c.Context(), c.cardPath(), nil, &before); err != nil {
		return nil, err
	}
	if err := c.api.Post(c.Context(), c.cardPath(how), body, &after); err != nil {
		return nil, err
	}
	if before.Rev != after.Rev {
		c.sayWhatStarted("", &after)
	}
	return &after, nil
}
