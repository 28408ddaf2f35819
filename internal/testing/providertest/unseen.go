package providertest

import (
	"slices"
	"time"

	"github.com/rs/zerolog"
	"github.com/stretchr/testify/require"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/engine"
)

// Clearer is an optional interface of an Issue that can be without a status.
type Clearer interface {
	// Clear removes the status that the issue has.
	Clear(status string)
}

// Closer is an optional interface of an Issue that is closed independently of its status.
type Closer interface{ Close() }

// card returns the card with a title; nil if there is none.
func (w *world) card(title string) *tracker.Card {
	page, err := w.Mem.CardList(w.t.Context(), tracker.CardListParams{TenantID: tenantID, BoardID: boardID, Limit: 100})
	require.NoError(w.t, err)
	if i := slices.IndexFunc(page.Cards, func(c tracker.Card) bool { return c.Title == title }); i >= 0 {
		return &page.Cards[i]
	}
	return nil
}

// edit changes a card as an action does.
func (w *world) edit(title string, edit tracker.Edit) {
	board := engine.New(engine.Params{Store: w.Mem, Sealer: w.Sealer, Logger: zerolog.Nop()}).Board
	_, err := board.Edit(w.t.Context(), tenantID, w.card(title).ID, func(card *tracker.Card, _ time.Time) (*tracker.Card, *tracker.BoardEvent, error) {
		event, err := edit.Apply(card)
		require.NotNil(w.t, event)
		event.Actor = tracker.Actor{Kind: tracker.ActorSystem, ID: "action"}
		return card, event, err
	})
	require.NoError(w.t, err)
}

// lastMove returns the latest event that has moved a card.
func (w *world) lastMove(title string) trigger.Event {
	moves := slices.DeleteFunc(w.Events(w.t), func(e trigger.Event) bool { return !e.Moved() || e.After.Title != title })
	require.NotEmpty(w.t, moves, title)
	return moves[len(moves)-1]
}

// yields moves cards whose issues a person has just changed. The webhooks of that arrive later.
func (w *world) yields() {
	if w.Token == "" {
		return
	}
	type unseen struct {
		title          string
		change         func(Issue)
		status, column string // that result
		issue          Issue
	}
	cases := []*unseen{{title: "moved", change: func(i Issue) { i.Move(Backlog) }, status: Backlog, column: "backlog"}}
	probe := w.Open("untouched")
	if _, ok := probe.(Clearer); ok {
		cases = append(cases, &unseen{title: "cleared", change: func(i Issue) { i.(Clearer).Clear(Ready) }, column: "backlog"})
	}
	if _, ok := probe.(Closer); ok {
		cases = append(cases, &unseen{title: "closed", change: func(i Issue) { i.(Closer).Close() }, column: "done"})
	}
	cases = append(cases, &unseen{title: "untouched", change: func(Issue) {}, status: Review, column: "review", issue: probe})
	for _, c := range cases {
		if c.issue == nil {
			c.issue = w.Open(c.title)
		}
		c.issue.Move(Ready)
	}
	w.send(w.Webhooks()...)
	w.fired()
	for _, c := range cases {
		c.change(c.issue)
		w.edit(c.title, tracker.Edit{Column: "review"})
	}
	w.fired()
	for _, c := range cases {
		require.Equal(w.t, c.status, c.issue.State().Status, c.title)
	}

	w.send(w.Webhooks()...)
	w.fired()
	for _, c := range cases {
		require.Equal(w.t, c.status, c.issue.State().Status, c.title)
		require.Equal(w.t, c.column, w.card(c.title).ColumnID, c.title)
		if by := w.lastMove(c.title).Actor; c.issue != probe {
			require.Equal(w.t, tracker.ActorHuman, by.Kind, c.title)
			require.True(w.t, w.Person == "" || by.ID == w.Person, "%s by %q", c.title, by.ID)
		}
	}
}
