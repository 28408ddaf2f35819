package trigger

import "slices"

// featureColumnName is card.column_name.
const featureColumnName = "column_name"

// ReadsColumnName reports whether an expression of the stored subscription needs Event.CurrentBoard.
func (s *Subscription) ReadsColumnName() bool { return slices.Contains(s.Requires, featureColumnName) }
