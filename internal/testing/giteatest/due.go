package giteatest

import (
	"testing"
	"time"
)

// SetDue sets the issue's due date. "" removes it.
func (i *Issue) SetDue(tb testing.TB, by, date string) {
	tb.Helper()
	fields := Object{"due_date": date + "T12:00:00Z"}
	if date == "" {
		fields = Object{"unset_due_date": true}
	}
	i.Edit(tb, by, fields)
}

// setDue applies an edit's due date. Like Gitea, it stores the end of that day, and sends no webhook.
func (s *standIn) setDue(c *call) {
	was, day := c.issue.DueDate, c.in.DueDate
	switch {
	case day != nil:
		e := &entry{Type: "added_deadline", Body: day.Format(time.DateOnly)}
		if was != nil {
			e.Type = "modified_deadline"
			e.Body += "|" + was.Format(time.DateOnly)
		}
		const serverOffset = -8 * 60 * 60 // so that it is another day in UTC
		c.issue.DueDate = new(time.Date(day.Year(), day.Month(), day.Day(), 23, 59, 59, 0, time.FixedZone("", serverOffset)))
		s.record(c, e)
	case c.in.UnsetDueDate && was != nil:
		c.issue.DueDate = nil
		s.record(c, &entry{Type: "removed_deadline", Body: was.Format(time.DateOnly)})
	}
}
