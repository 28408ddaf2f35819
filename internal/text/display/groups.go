package display

import "slices"

// Ungrouped returns the labels that belong to none of the board's groups. People see a group as a field of the card,
// such as its priority, and not as labels.
func (n Names) Ungrouped(labels []string) []string {
	board := n.board()
	return slices.DeleteFunc(slices.Clone(labels), func(label string) bool { return board.GroupOf(label) != nil })
}
