package editplan

import (
	"cmp"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/model/trackercap"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// MayStandForColumn reports whether an edit of a card names a label with a scope. Otherwise LabelsAsMove needs no configuration.
func MayStandForColumn(card *tracker.Card, edit tracker.Edit) bool {
	scoped := func(label string) bool { return strings.Contains(label, "/") }
	return card.External != nil && slices.ContainsFunc(slices.Concat(edit.AddLabels, edit.RemoveLabels), scoped)
}

// MayHaveStatusLabels reports whether a card's tracker has status labels.
func MayHaveStatusLabels(card *tracker.Card) bool {
	return card.External != nil && trackercap.Of(card.External.Provider).StatusIsLabel
}

// MayMoveByLabel reports whether an action names a label with a scope on such a tracker.
func MayMoveByLabel(card *tracker.Card, action *trigger.CardAction) bool {
	return MayHaveStatusLabels(card) && MayStandForColumn(card, tracker.Edit{AddLabels: action.AddLabels, RemoveLabels: action.RemoveLabels})
}

// StatusScopes has the scopes of a tenant's status labels. A nil pointer stands for unknown scopes.
type StatusScopes struct{ prefixes []string }

// StatusScopesOf returns the scopes of the hooks.
func StatusScopesOf(hooks []trigger.Hook) *StatusScopes {
	var s StatusScopes
	for i := range hooks {
		if scope := hooks[i].StatusLabels; scope != "" {
			s.prefixes = append(s.prefixes, tracker.Fold(scope)+"/")
		}
	}
	return &s
}

// MayApplyTo reports whether an action may name a label of one of the scopes.
func (s *StatusScopes) MayApplyTo(action *trigger.CardAction) bool {
	if s == nil {
		return true
	}
	for _, label := range slices.Concat(action.AddLabels, action.RemoveLabels) {
		if slices.ContainsFunc(s.prefixes, func(prefix string) bool { return strings.HasPrefix(tracker.Fold(label), prefix) }) {
			return true
		}
	}
	return false
}

// LabelHook returns the hook whose status labels stand for the columns of a card, or nil.
func LabelHook(hooks []trigger.Hook, card *tracker.Card) *trigger.Hook {
	return HookFor(hooks, card.Snapshot(), func(h *trigger.Hook) bool { return h.StatusLabels != "" && h.Follows(card.External.Repo) })
}

// CanHaveLabel reports whether a status label can stand for the column with a title. A slash would end the label's scope.
func CanHaveLabel(hook *trigger.Hook, title string) bool {
	return hook.StatusLabels != "" && !strings.Contains(title, "/")
}

// LabelsAsMove returns the edit with a move in place of the labels that stand for columns on the card's tracker.
// Written as labels, they would come back as a move by the connection's account, without the rights and the holds
// of who set them (W15, outsiders).
func (p *Planner) LabelsAsMove(card *tracker.Card, edit tracker.Edit) (tracker.Edit, error) {
	if !MayStandForColumn(card, edit) {
		return edit, nil
	}
	return p.Connection(LabelHook(p.Hooks, card)).labelsAsMove(card, edit)
}

func (n Connection) labelsAsMove(card *tracker.Card, edit tracker.Edit) (tracker.Edit, error) {
	var add, remove []string
	var to string
	for _, label := range edit.RemoveLabels {
		if column := n.LabelColumn(label); card.HasLabel(label) || column == "" {
			remove = append(remove, label)
		} else if column == card.ColumnID {
			edit.Column = n.Hook.Columns.Open
		}
	}
	for _, label := range edit.AddLabels {
		switch column := n.LabelColumn(label); {
		case column == "":
			add = append(add, label)
		case to != "" && to != column:
			return edit, tracker.Fieldf("add", "has several labels that stand for columns: a card can be in only one")
		default:
			to = column
			edit.Column = column
		}
	}
	edit.AddLabels = add
	edit.RemoveLabels = remove
	return edit, nil
}

// statusName returns a label without the scope of the hook's status labels, and whether it has that scope.
func (n Connection) statusName(label string) (name string, scoped bool) {
	if n.Hook == nil || n.Hook.StatusLabels == "" {
		return "", false
	}
	return strings.CutPrefix(tracker.Fold(label), tracker.Fold(n.Hook.StatusLabels)+"/")
}

// LabelColumn returns the id of the column that a label stands for, or "".
func (n Connection) LabelColumn(label string) string {
	name, scoped := n.statusName(label)
	if !scoped || n.Board == nil {
		return ""
	}
	if n.Follow != nil {
		for _, status := range n.Follow.Statuses {
			if tracker.Fold(status.Name) == tracker.Fold(name) && n.Board.Column(status.Column) != nil {
				return status.Column
			}
		}
	}
	if column, err := n.Board.FindColumn("label", name); err == nil {
		return column.ID
	}
	return ""
}

// Rewritten is an action with a move in place of its status labels.
type Rewritten struct {
	*trigger.CardAction
	// MoveField is the field with which the original action moves.
	MoveField string
	// From has the columns whose labels the action removes, if it moves only the cards in those columns.
	From []string
	// SeveralColumns is set if the action adds the labels of several columns, and so fails for each card.
	SeveralColumns bool
	// Overridden is the column of a status label that has no effect, because the action also has a move.
	Overridden string
}

// Rewrite is Planner.EditOf for any card of the connection, and an action that is not evaluated. A status label with
// an expression becomes a move with an expression. An action without status labels is returned unchanged.
func (n Connection) Rewrite(action *trigger.CardAction) Rewritten {
	out := Rewritten{CardAction: action, MoveField: "move"}
	edit, err := n.labelsAsMove(&tracker.Card{}, tracker.Edit{AddLabels: action.AddLabels, RemoveLabels: action.RemoveLabels})
	if err != nil {
		out.SeveralColumns = true
		return out
	}
	if i := slices.IndexFunc(edit.AddLabels, n.isComputedStatus); i >= 0 {
		edit.Column = cmp.Or(edit.Column, edit.AddLabels[i])
		edit.AddLabels = slices.DeleteFunc(edit.AddLabels, n.isComputedStatus)
	}
	if edit.Column == "" && len(edit.RemoveLabels) == len(action.RemoveLabels) {
		return out
	}
	out.CardAction = new(*action)
	out.AddLabels = edit.AddLabels
	out.RemoveLabels = edit.RemoveLabels
	switch {
	case action.Move != "":
		if edit.Column != action.Move {
			out.Overridden = edit.Column
		}
	case edit.Column != "":
		out.Move = edit.Column
		out.MoveField = "add_labels"
	default:
		out.Move = n.Hook.Columns.Open
		out.MoveField = "remove_labels"
		for _, label := range action.RemoveLabels {
			if column := n.LabelColumn(label); column != "" {
				out.From = append(out.From, column)
			}
		}
	}
	return out
}

func (n Connection) isComputedStatus(label string) bool {
	name, scoped := n.statusName(label)
	return scoped && strings.Contains(name, "${")
}

// Rewrites returns each different result of Rewrite for the connections of a board, or for "" of any board.
func (p *Planner) Rewrites(boardID string, action *trigger.CardAction) (all []Rewritten) {
	connections := p.Connections(boardID)
	if boardID == "" || len(connections) == 0 {
		connections = append(connections, Connection{})
	}
	for _, n := range connections {
		next := n.Rewrite(action)
		same := func(r Rewritten) bool {
			return r.Move == next.Move && slices.Equal(r.AddLabels, next.AddLabels) && slices.Equal(r.RemoveLabels, next.RemoveLabels)
		}
		if !slices.ContainsFunc(all, same) {
			all = append(all, next)
		}
	}
	return all
}
