// Package apinames gives the web UI and the CLI a tenant's display names, which it reads from the API.
package apinames

import (
	"context"
	"net/url"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/api"
	"github.com/triggerd/triggerd/internal/client"
	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// batchMax is how many ids of each kind fit into one call. Long ids must not exceed a proxy's limit for the URL.
const batchMax = 50

// Source is the tracker.NameSource of one page or command. It asks for each name once, when that is first needed, and
// never for the names of a board that is not declared. After a failed call it returns ids. It is not safe for
// concurrent use.
type Source struct {
	ctx    context.Context
	api    *client.Client
	tenant string

	// boards has nil for a missing board.
	boards map[string]*tracker.Board
	// undeclared is set once the API has said that the tenant has no declared board.
	undeclared bool
	// names and cards have nil for what the API doesn't know.
	names map[entry]*string
	cards map[string]*api.ShownCard
	// groups has the group of each label in names.
	groups map[entry]string
	// likely has the ids that are read along with the first missing name of their list. Its keys have no id.
	likely map[entry][]string
}

// entry is a person or a label of a board. Its kind is the API's parameter.
type entry struct{ kind, board, id string }

const (
	person = "person"
	label  = "label"
)

// New returns the names of a tenant.
func New(ctx context.Context, c *client.Client, tenant string) *Source {
	return &Source{
		ctx: ctx, api: c, tenant: tenant,
		boards: make(map[string]*tracker.Board), names: make(map[entry]*string), cards: make(map[string]*api.ShownCard),
		groups: make(map[entry]string),
		likely: make(map[entry][]string),
	}
}

// BoardOf returns what display names need of a board. Its id is its name, as in the API's cards and triggers.
func BoardOf(b *api.Board) *tracker.Board {
	board := &tracker.Board{ID: b.Name, BoardSpec: b.BoardSpec}
	if b.Declared {
		board.Declared = &tracker.Declaration{Title: b.Title, CardURL: b.CardURL, Retired: b.Retired, FormerColumns: b.RetiredColumns}
	}
	return board
}

// Title returns a board's display name.
func Title(b *api.Board) string { return display.Of(BoardOf(b)).Board() }

// Add saves the calls for boards that the caller has read.
func (s *Source) Add(boards ...api.Board) {
	for i := range boards {
		if s.boards[boards[i].Name] == nil {
			s.boards[boards[i].Name] = BoardOf(&boards[i])
		}
	}
}

// On returns the names of a board, or for "" of any board.
func (s *Source) On(board string) display.Names { return display.On(s, board) }

// Board implements tracker.NameSource.
func (s *Source) Board(id string) *tracker.Board {
	name := tracker.NameOf(id)
	if _, known := s.boards[name]; !known && name != "" {
		s.boards[name] = nil
		var board api.Board
		if _, err := s.api.Get(s.ctx, client.Path("tenants", s.tenant, "boards", name), nil, &board); err == nil {
			s.Add(board)
		}
	}
	return s.boards[name]
}

// PersonName implements tracker.NameSource.
func (s *Source) PersonName(boardID, id string) (name string, ok bool) {
	return s.name(entry{person, tracker.NameOf(boardID), id})
}

// LabelName implements tracker.NameSource.
func (s *Source) LabelName(boardID, id string) (name string, ok bool) {
	return s.name(entry{label, tracker.NameOf(boardID), id})
}

// LabelGroup implements tracker.NameSource.
func (s *Source) LabelGroup(boardID, id string) string {
	s.expect(label, tracker.NameOf(boardID), []string{id})
	return s.groups[entry{label, tracker.NameOf(boardID), id}]
}

func (s *Source) name(e entry) (name string, ok bool) {
	s.expect(e.kind, e.board, []string{e.id})
	switch found, asked := s.names[e]; {
	case !asked:
		return e.id, true
	case found == nil:
		return "", false
	default:
		return *found, true
	}
}

// Expect reads the names of many people and labels of a board in few calls.
func (s *Source) Expect(board string, people, labels []string) {
	s.expect(person, board, people)
	s.expect(label, board, labels)
}

// Foresee is ForeseeIDs for the people and labels of a trigger.
func (s *Source) Foresee(spec *trigger.SubscriptionSpec) {
	people := slices.Concat(spec.On.Actors, spec.If.Assignees)
	labels := slices.Concat(spec.If.LabelsAll, spec.If.LabelsAny, spec.If.LabelsNone)
	for _, action := range spec.Actions() {
		people = slices.Concat(people, action.Assign, action.Unassign)
		labels = slices.Concat(labels, action.AddLabels, action.RemoveLabels)
	}
	s.ForeseeIDs(tracker.NameOf(spec.On.BoardID), slices.DeleteFunc(people, isExpression), slices.DeleteFunc(labels, isExpression))
}

// ForeseeIDs is Expect for names that may not be needed. It makes no call: the first missing name of a list brings them along.
func (s *Source) ForeseeIDs(board string, people, labels []string) {
	for kind, ids := range map[string][]string{person: people, label: labels} {
		list := entry{kind: kind, board: board}
		s.likely[list] = append(s.likely[list], ids...)
	}
}

func isExpression(text string) bool { return strings.Contains(text, "${") }

func (s *Source) expect(kind, board string, ids []string) {
	isAsked := func(id string) bool {
		_, asked := s.names[entry{kind, board, id}]
		return asked
	}
	ids = missing(ids, isAsked)
	if len(ids) == 0 || s.undeclared || (board != "" && !s.Board(board).IsDeclared()) {
		return
	}
	list := entry{kind: kind, board: board}
	ids = missing(append(ids, s.likely[list]...), isAsked)
	delete(s.likely, list)
	for batch := range slices.Chunk(ids, batchMax) {
		query := url.Values{kind: batch}
		if board != "" {
			query.Set("board", board)
		}
		found, err := s.read(query)
		s.undeclared = board == "" && err == nil && !found.Declared
		names := found.People
		if kind == label {
			names = found.Labels
		}
		for _, id := range batch {
			s.names[entry{kind, board, id}] = nil
			s.groups[entry{kind, board, id}] = found.Groups[id]
			if err != nil {
				s.names[entry{kind, board, id}] = &id
			} else if name, ok := names[id]; ok {
				s.names[entry{kind, board, id}] = &name
			}
		}
	}
}

// Deleted is what Card returns for a card that no longer exists.
var Deleted = api.ShownCard{Title: display.DeletedCard}

// Card returns what people call the card with a name or an id. The card of a board that is not declared keeps that
// text, and has nothing else.
func (s *Source) Card(text string) api.ShownCard {
	s.ExpectCards(text)
	switch card, asked := s.cards[text]; {
	case !asked:
		return api.ShownCard{Name: text}
	case card == nil:
		return Deleted
	default:
		return *card
	}
}

// ExpectCards reads what Card needs for many cards in few calls.
func (s *Source) ExpectCards(texts ...string) {
	texts = missing(texts, func(text string) bool {
		_, asked := s.cards[text]
		return asked || !s.mayBeDeclared(text)
	})
	for batch := range slices.Chunk(texts, batchMax) {
		found, err := s.read(url.Values{"card_name": batch})
		for _, text := range batch {
			s.cards[text] = nil
			if err != nil {
				s.cards[text] = &api.ShownCard{Name: text}
			} else if card, ok := found.Cards[text]; ok {
				s.cards[text] = &card
			}
		}
	}
}

// mayBeDeclared reports whether a text is the name of a card on a declared board, or the id of a keyed card.
func (s *Source) mayBeDeclared(text string) bool {
	if _, name, _ := tracker.ParseCard(text); name.Number != 0 {
		board := text[:strings.LastIndexByte(text, '-')]
		return tracker.ValidID(board) && s.Board(board).IsDeclared()
	}
	return (&tracker.BoardEvent{CardID: text}).OfKeyedCard()
}

func (s *Source) read(query url.Values) (found api.DisplayNames, err error) {
	_, err = s.api.Get(s.ctx, client.Path("tenants", s.tenant, "display-names"), query, &found)
	return found, err
}

// missing returns the distinct texts that are neither empty nor known.
func missing(texts []string, known func(string) bool) []string {
	texts = slices.DeleteFunc(slices.Clone(texts), func(text string) bool { return text == "" || known(text) })
	slices.Sort(texts)
	return slices.Compact(texts)
}
