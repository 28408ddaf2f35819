package trigger

import "slices"

// featureColumnName is card.column_name.
const featureColumnName = "column_name"

// featureDisplayNames is exprtext.DisplayNamePaths.
const featureDisplayNames = "display_names"

// featureAuthorName is card.author_name.
const featureAuthorName = "author_name"

// featureUngroupedLabels is card.ungrouped_labels.
const featureUngroupedLabels = "ungrouped_labels"

// ReadsColumnName reports whether an expression of the stored subscription needs Event.CurrentBoard.
func (s *Subscription) ReadsColumnName() bool { return slices.Contains(s.Requires, featureColumnName) }
