package pages_test

import (
	"testing"

	"github.com/triggerd/triggerd/internal/testing/browser"
	"github.com/triggerd/triggerd/internal/testing/sample/workspace"
)

// From the link that `make start` prints to a card in Review: one drag and one answer.
func TestFirstMinute(t *testing.T) {
	t.Parallel()
	s := start(t)
	p := browser.Open(t, s.link(t))
	p.At("/w/home/boards/practice")
	card := p.Lift(".card", "Say hello")
	card.Over(`[data-column="ready"]`, "Ready")
	p.See(`[data-column="ready"]`, "Launches echo")
	p.See(`[data-column="done"]`, "Nothing starts")
	card.Drop()
	p.See(`[data-column="in-progress"] .card .state`, "Needs input")
	p.See(".coach", "Open the card")
	p.Click(".card .title", "Say hello")
	p.Fill("Your answer", "Mona")
	p.Click("button", "Answer")
	p.See(".log", "Ready for review: Hello, Mona!")
	p.Click(`.panel [aria-label="Close"]`, "")
	p.At("/w/home/boards/practice")
	p.See(`[data-column="review"] .card .state`, "Done")
	p.Click("a", "connect GitHub")
	p.At("/w/home/connect")
}

// The same by keyboard alone, from the token to the page of the run.
func TestKeyboardAlone(t *testing.T) {
	t.Parallel()
	s := start(t)
	p := browser.Open(t, s.URL+"/sign-in")
	p.TabTo("input", "Token")
	p.Type(s.token(t))
	p.Press("Enter")
	p.At("/start")
	p.TabTo("button", "practice board")
	p.Press("Enter")
	p.At("/w/home/boards/practice")
	p.TabTo(".card .title", "Say hello")
	p.Press("m")
	p.Focused(".moves button", "Ready")
	p.Press("Enter")
	p.See(`[data-column="in-progress"] .card .state`, "Needs input")
	p.Focused(".card .title", "Say hello")
	p.Press("Enter")
	p.At("/w/home/cards/")
	p.Press("Escape")
	p.At("/w/home/boards/")
	p.Focused(".card .title", "Say hello")
	p.Press("Enter")
	p.At("/w/home/cards/")
	p.TabTo(".panel a", "Open run")
	p.Press("Enter")
	p.At("/w/home/runs/")
	p.See("h1", "echo")
}

// A card is dropped between others and stays there. Its menu moves it, too.
func TestDragAndDrop(t *testing.T) {
	t.Parallel()
	s := filled(t)
	board := to("boards", workspace.Board)
	p := s.open(t, board)
	card := p.Lift(".card", "Drop support for Node 18")
	card.Over(".card", "Let the command line take a name")
	p.See(`[data-column="done"] .preview`, "Nothing starts")
	card.Drop()
	p.See(`[data-column="ready"] .card`, "Drop support for Node 18")
	p.Go(s.URL + board)
	p.See(`[data-column="ready"] .card`, "Drop support for Node 18")

	p.Click(`[aria-label="Move Drop support for Node 18 to…"]`, "")
	p.Click(".moves button", "In review")
	p.See(`[data-column="review"] .card`, "Drop support for Node 18")
	p.See(`[data-column="review"] .card .run`, "reviewer")
}

// A column is added and moved, and gets two cards, by keyboard alone.
func TestColumnsByKeyboard(t *testing.T) {
	t.Parallel()
	s := start(t)
	s.practice(t)
	p := s.open(t, "/w/home/boards/practice/columns")
	p.Fill("New column", "QA")
	p.Press("Enter")
	const up = `[value="up:qa"]`
	p.See("li:nth-child(5) "+up, "")
	p.TabTo(up, "")
	for _, place := range []string{"4", "3"} {
		p.Press("Enter")
		p.Focused("li:nth-child("+place+") "+up, "")
	}
	p.Go(s.URL + "/w/home/boards/practice")
	p.TabTo(`.col:nth-child(3)[data-column="qa"] .quick input`, "")
	for _, title := range []string{"First", "Second"} {
		p.Type(title)
		p.Press("Enter")
		p.See(`[data-column="qa"] .card`, title)
		p.Focused(`[data-column="qa"] .quick input`, "")
	}
}
