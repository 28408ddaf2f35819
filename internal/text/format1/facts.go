package format1

// These are keys of a migrated card's upstream facts. Format 1 did not store GitHub's ids of labels
// and assignees, so the first delivery that names one moves its fact to the real key.
const (
	// FactLabel and FactAssignee are followed by a counter.
	FactLabel    = "label/former-"
	FactAssignee = "assignee/former-"
	// FactUnknownState is set if the card's column does not tell whether its issue is closed.
	FactUnknownState = "former-state"
)
