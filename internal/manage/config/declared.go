package config

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/triggerd/triggerd/internal/manage/lint"
	"github.com/triggerd/triggerd/internal/rule/listed"
	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Err returns the first error of reading a declared board's people or labels. Set and Dangling read those when they
// need them, and skip the check if they can't. So call Err before you rely on their results.
func (r *References) Err() error { return r.lists.Err() }

// resolveNames replaces the names of people and labels in a trigger's lists by their ids, and returns what is neither.
func (r *References) resolveNames(was, s *trigger.Subscription) (found []tracker.FieldError) {
	// Other copies of the spec share these lists. Normalize has copied the remaining ones.
	for _, list := range []*[]string{&s.If.LabelsAll, &s.If.LabelsAny, &s.If.LabelsNone, &s.Consume} {
		*list = slices.Clone(*list)
	}
	boardID := s.On.BoardID
	entries := listed.Entries(&s.SubscriptionSpec)
	matches := r.lists.Find(boardID, listed.Names(entries), listed.Somewhere, listed.Everywhere)
	if len(matches) == 0 {
		return nil
	}
	stored := listed.Names(listed.Entries(&was.SubscriptionSpec))
	hasOpenBoard := map[listed.Kind]bool{
		listed.Person: r.lists.Restriction(boardID, listed.Person) == listed.Somewhere,
		listed.Label:  r.lists.Restriction(boardID, listed.Label) == listed.Somewhere,
	}
	for _, e := range entries {
		switch m, restricted := matches[e.Name]; {
		case !restricted:
		case hasOpenBoard[e.Kind] && slices.Contains(stored, e.Name): // it works on that board, and an id would not
		case m.ID != "":
			*e.Place = m.ID
		case len(m.Named) == 1:
			*e.Place = m.Named[0]
		case len(m.Named) > 1 || !hasOpenBoard[e.Kind]:
			found = append(found, tracker.FieldError{Field: e.Field, Want: r.lists.Explain(boardID, e.Name, m)})
		}
	}
	return found
}

// checkDeclared returns the fields of a resource that name a retired board, or would give a declared board cards
// without a key.
func (r *References) checkDeclared(v any) (found []tracker.FieldError) {
	const retired = "was deleted by the application: choose another board"
	rejectIf := func(wrong bool, field, want string) {
		if wrong {
			found = append(found, tracker.FieldError{Field: field, Want: want})
		}
	}
	switch v := v.(type) {
	case *trigger.Hook:
		rejectIf(r.Board(v.BoardID).IsDeclared(), "board", "belongs to an application, so it can't have a connection: use another board")
	case *trigger.Projection:
		rejectIf(r.Board(v.FromBoardID).IsRetired(), "from", retired)
		rejectIf(r.Board(v.ToBoardID).IsDeclared(), "to", "belongs to an application, which would not get the mirrors: use another board")
	case *trigger.Subscription:
		rejectIf(r.Board(v.On.BoardID).IsRetired(), "on.board", retired)
		for path, a := range v.Actions() {
			if a.Create != nil {
				board := r.Board(cmp.Or(a.Create.BoardID, v.On.BoardID))
				rejectIf(board.IsDeclared(), path+".create.board", "only the application creates this board's cards: "+lint.OfferAnAction)
			}
		}
	}
	return found
}

// declaredMarks returns the fields of a stored resource that board changes have made invalid, except for columns.
func (r *References) declaredMarks(v any) (fields []string) {
	for _, fault := range r.checkDeclared(v) {
		fields = append(fields, fault.Field)
	}
	s, ok := v.(*trigger.Subscription)
	if !ok {
		return fields
	}
	entries := append(listed.Entries(&s.SubscriptionSpec), phrased(&s.SubscriptionSpec)...)
	missing := r.lists.Missing(s.On.BoardID, listed.Everywhere, listed.Names(entries))
	for _, e := range entries {
		if _, is := missing[e.Name]; is && !slices.Contains(fields, e.Field) {
			fields = append(fields, e.Field)
		}
	}
	return fields
}

// phrased returns the people and labels that the editor's phrases have written into a trigger's expressions.
func phrased(s *trigger.SubscriptionSpec) (entries []listed.Entry) {
	add := func(field string, kind listed.Kind, texts []string) {
		for _, text := range texts {
			entries = append(entries, listed.Entry{Name: listed.Name{Kind: kind, Text: text}, Field: field})
		}
	}
	for _, term := range phrasebook.Read(s.When, phrasebook.ScopeOf(s)).Terms {
		if takes := term.Phrase().Takes; takes == phrasebook.Labels {
			add("when", listed.Label, term.Values)
		} else if takes == phrasebook.People {
			add("when", listed.Person, term.Values)
		}
	}
	for path, action := range s.Actions() {
		for i, text := range action.Assign {
			add(fmt.Sprintf("%s.assign[%d]", path, i), listed.Person, phrasebook.ReadTurns(text))
		}
	}
	return entries
}

// formerColumn returns the retired column that a text names, or nil. An id wins over the name of a current column, so
// saving a trigger never redirects it to another column.
func formerColumn(board *tracker.Board, text string) *tracker.Column {
	if !board.IsDeclared() || board.Column(text) != nil {
		return nil
	}
	if c := board.AnyColumn(text); c != nil {
		return c
	}
	all := tracker.Board{BoardSpec: tracker.BoardSpec{Columns: slices.Concat(board.Columns, board.Declared.FormerColumns)}}
	if c, err := all.FindColumn("", text); err == nil && board.Column(c.ID) == nil {
		return c
	}
	return nil
}

// CheckUndeclared returns a *trigger.RefusedError for a declared board, which only board changes edit or delete.
func CheckUndeclared(board *tracker.Board) error {
	switch {
	case board.IsRetired():
		return inUse(board, "the board %s belongs to an application, which has deleted it: only a board change can bring it back", board.Name())
	case board.IsDeclared():
		return inUse(board, "the board %s belongs to an application: change or delete it there, so that the application sends a board change", board.Name())
	}
	return nil
}
