package tracker

import "github.com/triggerd/triggerd/internal/text/duedate"

// OwnsDue reports whether the card's due date follows this issue, so that only the tracker changes it.
// GitHub's issues have no due date. x may be nil.
func (x *External) OwnsDue() bool { return x != nil && !IsGitHub(x.Provider) }

// setDue replaces the card's due date, unless text is nil.
func (c *Card) setDue(text *string) error {
	if text == nil {
		return nil
	}
	date, err := duedate.Parse(*text)
	switch {
	case err != nil:
		return Fieldf("due", "%s", err)
	case date != c.Due && c.External.OwnsDue():
		return Fieldf("due", "is read-only, because it follows the issue: change it on %s", c.External.Tracker())
	}
	c.Due = date
	return nil
}

// editsOnlyDue reports whether two states of a card have different due dates, and the same text.
func editsOnlyDue(before, after *Card) bool {
	return before.Due != after.Due && before.Title == after.Title && before.Body == after.Body
}
