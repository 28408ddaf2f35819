package tracker

// NameSource knows one tenant's boards, and the names of the people and labels that they declare. It may read them
// when it is first asked. A board's name stands for its id.
type NameSource interface {
	// Board returns nil if there is no such board.
	Board(id string) *Board
	// PersonName returns the name that a board, or for "" any board, declares for a person. It returns the id if no
	// people are declared. ok is false if only others are.
	PersonName(boardID, id string) (name string, ok bool)
	// LabelName is PersonName for a label.
	LabelName(boardID, id string) (name string, ok bool)
	// LabelGroup returns the name of a label's group; "" if the label has none.
	LabelGroup(boardID, id string) string
}
