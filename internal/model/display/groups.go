package display

import "slices"

// Ungrouped returns the labels that belong to none of the board's groups. People see a group as a field of the card,
// such as its priority, and not as labels.
func (n Names) Ungrouped(labels []string) []string {
	board := n.board()
	return slices.DeleteFunc(slices.Clone(labels), func(label string) bool { return board.GroupOf(label) != nil })
}

// GroupedLabel is Label with the label's group, as the editor's fields have it: "Priority: High".
func (n Names) GroupedLabel(id string) string {
	name := n.Label(id)
	if n.source == nil || name == DeletedLabel {
		return name
	}
	if group := Clean(n.source.LabelGroup(n.boardID, id)); group != "" {
		return group + ": " + name
	}
	return name
}

// GroupedLabels is GroupedLabel for a list.
func (n Names) GroupedLabels(ids []string) []string { return each(ids, n.GroupedLabel) }
