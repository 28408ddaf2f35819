// Package display says what people call a person, a label, a column, a board or a card. Pages, tables, sentences and
// messages all ask it, while conditions, launches and the feed keep ids.
//
// Only a declared board has names that differ from ids. Such a name is one line without control characters, and is
// otherwise untrusted: the caller escapes it for its medium.
package display

import (
	"cmp"
	"strings"

	"github.com/triggerd/triggerd/internal/text/lazyregexp"
	"github.com/triggerd/triggerd/internal/text/redact"
	"github.com/triggerd/triggerd/pkg/tracker"
)

// The phrases for what has no name any more.
const (
	UnknownPerson = "an unknown person"
	DeletedLabel  = "a deleted label"
	DeletedColumn = "a deleted column"
	DeletedBoard  = "a deleted board"
	DeletedCard   = "a deleted card"
)

// MemberPrefix begins the stored names of members' triggers and bots.
const MemberPrefix = "m-"

// Unprefixed returns the name of a members' trigger or bot as members read it.
func Unprefixed(name string) string { return cmp.Or(strings.TrimPrefix(name, MemberPrefix), name) }

// Names has the display names of one board. The zero value returns ids.
type Names struct {
	source  tracker.NameSource
	boardID string
}

// On returns the names of a board. For "", people and labels have the names of any board. source may be nil.
func On(source tracker.NameSource, boardID string) Names { return Names{source, boardID} }

// Of returns the names that a board has without its lists: its title and its columns. board may be nil.
func Of(board *tracker.Board) Names {
	if board == nil {
		return Names{}
	}
	return Names{Boards{board.ID: board}, board.ID}
}

// Other returns the names of another board of the tenant.
func (n Names) Other(boardID string) Names { return Names{n.source, boardID} }

func (n Names) board() *tracker.Board {
	if n.source == nil {
		return nil
	}
	return n.source.Board(n.boardID)
}

// Declared reports whether an application has declared the board.
func (n Names) Declared() bool { return n.board().IsDeclared() }

// Board returns the board's title, or else the name of a board that is not declared.
func (n Names) Board() string {
	name := tracker.NameOf(n.boardID)
	board := n.board()
	if board.IsDeclared() {
		unnamed := "an untitled board"
		if board.IsRetired() {
			unnamed = DeletedBoard
		}
		return shown(board.Declared.Title, name, unnamed)
	}
	if board != nil {
		return cmp.Or(Clean(board.OwnTitle), name)
	}
	return name
}

// Column returns the name of a column, which may be retired.
func (n Names) Column(id string) string {
	board := n.board()
	if id == "" || !board.IsDeclared() {
		return board.ColumnTitle(id)
	}
	column := board.AnyColumn(id)
	if column == nil {
		return DeletedColumn
	}
	if board.Column(id) == nil {
		return shown(column.Name, id, DeletedColumn)
	}
	return shown(column.Name, id, "an unnamed column")
}

// Label returns a label's name.
func (n Names) Label(id string) string {
	if n.source == nil {
		return id
	}
	switch name, ok := n.source.LabelName(n.boardID, id); {
	case !ok, n.wentWithBoard(id):
		return DeletedLabel
	case name == id:
		return id
	default:
		return shown(name, id, "an unnamed label")
	}
}

// Person returns the name of an assignee, or of an entry of on.actors.
func (n Names) Person(id string) string {
	name, _ := n.person(id)
	return name
}

// Mention returns what follows the @ that mentions a person. ok is false if the person has no name to mention.
func (n Names) Mention(id string) (name string, ok bool) { return n.person(id) }

func (n Names) person(id string) (name string, known bool) {
	isProgram := id == "" || id == tracker.ViaApplication || strings.HasPrefix(id, tracker.BotPrefix)
	if n.source == nil || isProgram {
		return id, true
	}
	login, byToken := strings.CutPrefix(id, "token:")
	name, ok := n.source.PersonName(n.boardID, login)
	switch {
	case n.wentWithBoard(login):
		return UnknownPerson, false
	case ok && name == login:
		return id, true
	case ok:
		name = shown(name, login, "")
		return cmp.Or(name, UnknownPerson), name != ""
	case byToken && !IsOpaque(login): // an operator is in no application's list
		return id, true
	}
	return UnknownPerson, false
}

// wentWithBoard reports whether an id needs a name that the board lost, along with its lists, when it was deleted.
func (n Names) wentWithBoard(id string) bool { return IsOpaque(id) && n.board().IsRetired() }

// Labels is Label for a list.
func (n Names) Labels(ids []string) []string { return each(ids, n.Label) }

// People is Person for a list.
func (n Names) People(ids []string) []string { return each(ids, n.Person) }

// Changed returns the names of what an event of a kind has added or removed.
func (n Names) Changed(kind tracker.Kind, ids []string) []string {
	if kind == tracker.KindAssigned || kind == tracker.KindUnassigned {
		return n.People(ids)
	}
	return n.Labels(ids)
}

// Actor returns the actor, with the name that the board has for that person.
func (n Names) Actor(a tracker.Actor) tracker.Actor {
	if a.Kind != tracker.ActorHuman {
		return a
	}
	if name := n.Person(a.ID); name != a.ID {
		a.Name = name
	}
	return a
}

// Card returns what stands beside a card's title, such as work-7 or NW-103. It is empty if the title stands alone.
func (n Names) Card(card *tracker.Card) string {
	if card.External != nil || card.BoardID == "" || !n.Other(card.BoardID).Declared() {
		return card.Name()
	}
	return Clean(card.DisplayName)
}

// CardOrTitle is Card for a text that may lack the title.
func (n Names) CardOrTitle(card *tracker.Card) string { return cmp.Or(n.Card(card), Clean(card.Title)) }

// ApplicationURL returns the address of a card in its application; "" if neither the card nor its board has one.
func (n Names) ApplicationURL(card *tracker.Card) string {
	if card.AppKey == "" {
		return ""
	}
	return n.Other(card.BoardID).board().CardURL(card)
}

// CardURL returns where people see a card: in its application, on its tracker, or in the web UI at pagesURL.
func (n Names) CardURL(card *tracker.Card, pagesURL string) string {
	return cmp.Or(n.ApplicationURL(card), card.URL(pagesURL))
}

// Clean returns a name as one line, without escape sequences and characters that override the direction of text.
func Clean(name string) string {
	return strings.TrimSpace(strings.Map(func(r rune) rune {
		if !tracker.IsText(r) {
			return -1
		}
		return r
	}, redact.OneLine(name)))
}

// shown returns a declared name. In place of an empty one, it returns the id if that means something to people.
func shown(name, id, unnamed string) string {
	if name = Clean(name); name != "" {
		return name
	}
	if IsOpaque(id) {
		return unnamed
	}
	return id
}

var opaque = lazyregexp.MustCompile(`(?i)^[0-9a-f-]{24,}$`)

// IsOpaque reports whether an id is an ObjectId, a UUID or the like.
func IsOpaque(id string) bool { return opaque.MatchString(id) }

func each(ids []string, name func(id string) string) (names []string) {
	for _, id := range ids {
		names = append(names, name(id))
	}
	return names
}

// Boards is a tracker.NameSource that has boards by id, and none of their lists.
type Boards map[string]*tracker.Board

// Board implements tracker.NameSource.
func (b Boards) Board(id string) *tracker.Board { return b[id] }

// PersonName implements tracker.NameSource.
func (Boards) PersonName(_, id string) (name string, ok bool) { return id, true }

// LabelName implements tracker.NameSource.
func (Boards) LabelName(_, id string) (name string, ok bool) { return id, true }

// LabelGroup implements tracker.NameSource.
func (Boards) LabelGroup(_, _ string) string { return "" }

// LabelNoun returns the words before a list of labels' display names, with a space. DeletedLabel has its own noun.
func LabelNoun(names ...string) string {
	switch {
	case len(names) > 0 && names[0] == DeletedLabel:
		return ""
	case len(names) > 1:
		return "the labels "
	}
	return "the label "
}
