package actions

import "github.com/triggerd/triggerd/internal/engine/rows"

// Checks has the checks of a `do` as its exported methods, which return nil if the row passes. engine/checks.go has
// their order.
type Checks struct {
	*Executor
	*rows.Candidate
}

// readsIssue reports whether the card has an issue that can be read. A preview reads none.
func (c *Checks) readsIssue() bool {
	isIssue := c.Card != nil && c.Card.External != nil && !c.Card.Deleted
	return isIssue && c.Issues != nil
}
