package actions

import (
	"context"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// LabelsAsMove returns the edit with a move in place of the labels that stand for columns on the card's tracker.
// Written as labels, they would come back as a move by the connection's account, without the rights and the holds
// of who set them (W15, outsiders).
func LabelsAsMove(ctx context.Context, tables trigger.Tables, card *tracker.Card, edit tracker.Edit) (tracker.Edit, error) {
	scoped := func(label string) bool { return strings.Contains(label, "/") }
	if card.External == nil || !slices.ContainsFunc(slices.Concat(edit.AddLabels, edit.RemoveLabels), scoped) {
		return edit, nil
	}
	hooks, err := tables.Hooks().List(ctx, card.TenantID)
	at := slices.IndexFunc(hooks, func(h trigger.Hook) bool {
		return h.StatusLabels != "" && h.BoardID == card.BoardID && h.Hosts(card.External) && h.Follows(card.External.Repo)
	})
	if at < 0 || err != nil {
		return edit, err
	}
	columnOf, err := labelColumns(ctx, tables, &hooks[at])
	if err != nil {
		return edit, err
	}
	var add, remove []string
	var to string
	for _, label := range edit.RemoveLabels {
		if card.HasLabel(label) || columnOf(label) == "" {
			remove = append(remove, label)
		} else if columnOf(label) == card.ColumnID {
			edit.Column = hooks[at].Columns.Open
		}
	}
	for _, label := range edit.AddLabels {
		switch column := columnOf(label); {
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

// labelColumns returns a function that maps a label to the id of the column that it stands for, or to "".
func labelColumns(ctx context.Context, tables trigger.Tables, hook *trigger.Hook) (func(label string) string, error) {
	board, err := tables.Boards().Get(ctx, hook.TenantID, hook.BoardID)
	if err != nil {
		return nil, err
	}
	state, err := trigger.HookStateOf(ctx, tables, hook.TenantID, trigger.HookFollowID(hook.ID))
	if err != nil {
		return nil, err
	}
	return func(label string) string {
		name, ok := strings.CutPrefix(tracker.Fold(label), tracker.Fold(hook.StatusLabels)+"/")
		if !ok {
			return ""
		}
		if state.Follow != nil {
			for _, status := range state.Follow.Statuses {
				if tracker.Fold(status.Name) == tracker.Fold(name) && board.Column(status.Column) != nil {
					return status.Column
				}
			}
		}
		if column, err := board.FindColumn("label", name); err == nil {
			return column.ID
		}
		return ""
	}, nil
}
