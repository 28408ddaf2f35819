package editplan

import (
	"slices"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/store/declared"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/match"
)

// Declared is what an application has declared for a card. The zero value restricts nothing.
type Declared struct {
	// Board is nil unless the card's board is declared.
	Board *tracker.Board
	// People and Labels are nil if they restrict nothing.
	People, Labels *declared.List
}

// Allowed is the part of an evaluated action that a declared board accepts.
type Allowed struct {
	*trigger.CardAction
	// Skipped is set if the action's column is retired.
	Skipped *trigger.SkippedMove
	// Undeclared has the labels and people that were left out; nil if there are none.
	Undeclared *trigger.Undeclared
}

// DependsOnDeclaration reports whether a board's declaration can change what an action does to a card. People, labels
// and groups apply only to the application's own cards.
func DependsOnDeclaration(card *tracker.Card, action *trigger.CardAction) bool {
	changesList := len(action.AddLabels)+len(action.RemoveLabels)+len(action.Assign) > 0
	return action.Move != "" || (changesList && card.AppKey != "")
}

// Allow returns what remains of an evaluated action. saved is the action with its expressions, and actor that of its
// event. The result also removes the other labels of each group to which it adds one, and an assignee that it
// replaces.
func (d Declared) Allow(card *tracker.Card, saved, action *trigger.CardAction, actor tracker.Actor) Allowed {
	if d.Board == nil {
		return Allowed{CardAction: action}
	}
	out := Allowed{CardAction: action.Clone()}
	if action.Move != "" && d.isRetired(action.Move, match.HasExpression(saved.Move)) {
		out.Move = ""
		if action.Move != card.ColumnID {
			out.Skipped = SkipRetired(d.Board, action.Move)
		}
	}
	if card.AppKey == "" {
		return out
	}
	var actors []string
	if actor.Kind == tracker.ActorHuman && !actor.IsNameless() {
		actors = []string{actor.ID}
	}
	var undeclared trigger.Undeclared
	out.AddLabels, undeclared.Labels = splitDeclared(d.Labels, action.AddLabels, nil)
	out.Assign, undeclared.People = splitDeclared(d.People, action.Assign, actors)
	if len(undeclared.Labels)+len(undeclared.People) > 0 {
		out.Undeclared = &undeclared
	}
	out.CardAction = WithGroups(d.Board, out.CardAction)
	people := d.Board.WithOneAssignee(tracker.Edit{Assign: out.Assign, Unassign: out.Unassign}, card)
	out.Assign = people.Assign
	out.Unassign = people.Unassign
	return out
}

// isRetired reports whether the text of a move stands for a retired column. Saving has stored a literal as an id, which
// must not find another column by its name.
func (d Declared) isRetired(text string, computed bool) bool {
	switch {
	case d.Board.Column(text) != nil:
		return false
	case !computed, d.Board.AnyColumn(text) != nil:
		return true
	}
	if _, err := d.Board.FindColumn("move", text); err == nil {
		return false
	}
	isNamed := func(c tracker.Column) bool { return tracker.Fold(c.Title()) == tracker.Fold(text) }
	if slices.ContainsFunc(d.Board.Columns, isNamed) { // the name is ambiguous, which fails the action
		return false
	}
	return tracker.ValidID(text) || slices.ContainsFunc(d.Board.Declared.FormerColumns, isNamed)
}

// SkipRetired describes a move into a retired column.
func SkipRetired(board *tracker.Board, columnID string) *trigger.SkippedMove {
	return &trigger.SkippedMove{To: tracker.Clip(display.Of(board).Column(columnID), tracker.LabelMaxBytes), Reason: trigger.SkipRetired}
}

// CheckCreation returns a *tracker.FieldError if no action can create a card on a board, which may be nil.
func CheckCreation(board *tracker.Board) error {
	switch {
	case board.IsDeclared():
		return tracker.Fieldf("create", "only its application creates the cards of the board %s: launch a bot that asks the application instead", board.Name())
	case board != nil && len(board.Columns) == 0: // it is being deleted
		return tracker.Fieldf("create", "the board %s has no columns", board.Name())
	}
	return nil
}

// undeclaredMax limits each list of Allowed.Undeclared, because an expression can yield many ids.
const undeclaredMax = 20

// splitDeclared keeps those ids that a list has, in its spelling, and the exempt ones.
func splitDeclared(list *declared.List, ids, exempt []string) (kept, undeclared []string) {
	for _, id := range ids {
		switch entry, found := list.Find(id); {
		case found:
			kept = append(kept, entry.ID)
		case list == nil, tracker.ContainsFold(exempt, id):
			kept = append(kept, id)
		case len(undeclared) < undeclaredMax && !slices.Contains(undeclared, id):
			undeclared = append(undeclared, id)
		}
	}
	return kept, undeclared
}

// WithGroups returns a copy of an action that removes the other labels of each group to which it adds one.
func WithGroups(board *tracker.Board, action *trigger.CardAction) *trigger.CardAction {
	out := action.Clone()
	edit := board.WithGroups(tracker.Edit{AddLabels: out.AddLabels, RemoveLabels: out.RemoveLabels})
	out.AddLabels = edit.AddLabels
	out.RemoveLabels = edit.RemoveLabels
	return out
}

// WithoutSplitGroups returns the rest of an action without each group of which it has lost a label. A group is one
// value, and so is the assignee of a board that allows only one (A3, people win).
func (d Declared) WithoutSplitGroups(whole, rest *trigger.CardAction) *trigger.CardAction {
	if d.Board == nil {
		return rest
	}
	kept := slices.Concat(rest.AddLabels, rest.RemoveLabels)
	var split []string
	for _, label := range slices.Concat(whole.AddLabels, whole.RemoveLabels) {
		if !slices.Contains(kept, label) {
			split = append(split, d.Board.GroupOf(label)...)
		}
	}
	rest = rest.Clone()
	rest.AddLabels = slices.DeleteFunc(rest.AddLabels, tracker.InFold(split))
	rest.RemoveLabels = slices.DeleteFunc(rest.RemoveLabels, tracker.InFold(split))
	losesPerson := len(rest.Assign)+len(rest.Unassign) < len(whole.Assign)+len(whole.Unassign)
	if losesPerson && d.Board.HasOneAssignee() {
		rest.Assign = nil
		rest.Unassign = nil
	}
	return rest
}
