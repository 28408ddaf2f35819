package display_test

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/pkg/tracker"
)

const (
	objectID = "65f1e2b923ff76bf6fe38305"
	otherID  = "65f1e2b923ff76bf6fe38306"
)

// listed has one board, and one list for its people and its labels.
type listed struct {
	display.Boards
	names map[string]string
}

func (listed) LabelGroup(_, _ string) string { return "" }

func (l listed) PersonName(_, id string) (string, bool) {
	name, ok := l.names[id]
	return name, ok
}

func (l listed) LabelName(board, id string) (string, bool) { return l.PersonName(board, id) }

func TestNamesOfADeclaredBoard(t *testing.T) {
	board := &tracker.Board{ID: objectID, Declared: &tracker.Declaration{
		Title: "Website", CardURL: "https://app.example/c/${card.key}", FormerColumns: []tracker.Column{{ID: "old", Name: "Icebox"}},
	}}
	board.Columns = []tracker.Column{{ID: "c1", Name: "To do"}, {ID: "review"}, {ID: objectID}}
	source := listed{display.Boards{objectID: board}, map[string]string{"u1": "Mona", "bug": "", objectID: "", "odd": "\x1b[31mre\u202ed\x1b[0m\nשלום"}}
	n := display.On(source, objectID)
	card := &tracker.Card{BoardID: objectID, Number: 3, AppKey: "a/b", Title: "Fix it"}
	for _, c := range [][2]string{
		{"Website", n.Board()},
		{"To do", n.Column("c1")},
		{"review", n.Column("review")},
		{"an unnamed column", n.Column(objectID)},
		{"Icebox", n.Column("old")},
		{"a deleted column", n.Column(otherID)},
		{"bug", n.Label("bug")},
		{"an unnamed label", n.Label(objectID)},
		{"a deleted label", n.Label(otherID)},
		{"re d שלום", n.Label("odd")},
		{"Mona", n.Person("u1")},
		{"Mona", n.Person("token:u1")},
		{"token:operator", n.Person("token:operator")},
		{"an unknown person", n.Person("token:" + otherID)},
		{"an unknown person", n.Person(objectID)},
		{"bot:coder", n.Person("bot:coder")},
		{"Mona", n.Actor(tracker.Actor{Kind: tracker.ActorHuman, ID: "u1"}).Name},
		{"", n.Actor(tracker.Actor{Kind: tracker.ActorBot, ID: "u1"}).Name},
		{"", n.Card(card)},
		{"Fix it", n.CardOrTitle(card)},
		{"NW-3", n.Card(&tracker.Card{BoardID: objectID, DisplayName: "NW-3"})},
		{"https://app.example/c/a%2Fb", n.CardURL(card, "https://triggerd.example")},
	} {
		assert.Equal(t, c[0], c[1])
	}
}

func TestADeletedBoardShowsNoOpaqueIDs(t *testing.T) {
	n := display.Of(&tracker.Board{ID: objectID, Declared: &tracker.Declaration{Retired: true}})
	assert.Equal(t, []string{"a deleted label", "high"}, n.Labels([]string{otherID, "high"}))
	assert.Equal(t, []string{"an unknown person", "an unknown person", "mona"}, n.People([]string{otherID, "token:" + otherID, "mona"}))
}

func TestOtherBoardsKeepTheirIDs(t *testing.T) {
	card := &tracker.Card{TenantID: "acme", ID: "x", BoardID: "work~abc", Number: 3, AppKey: "k", DisplayName: "NW-3"}
	for _, n := range []display.Names{display.On(nil, card.BoardID), display.Of(&tracker.Board{ID: card.BoardID})} {
		assert.Equal(t, "work", n.Board())
		assert.Equal(t, []string{objectID, objectID, objectID}, []string{n.Column(objectID), n.Label(objectID), n.Person(objectID)})
		assert.Equal(t, "work-3", n.Card(card))
		assert.Equal(t, "https://t.example/w/acme/cards/x", n.CardURL(card, "https://t.example"))
	}
}
