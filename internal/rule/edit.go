package rule

import (
	"github.com/triggerd/triggerd/internal/text/duedate"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// unknownDue stands for a due date that depends on the event.
const unknownDue = "2999-01-01"

// EditOf returns an action's edit without its comment, for trying the action on an example card. A text with an
// expression stands for its own result.
func EditOf(a *trigger.CardAction) tracker.Edit {
	edit := tracker.Edit{Column: a.Move, AddLabels: a.AddLabels, RemoveLabels: a.RemoveLabels, Assign: a.Assign, Unassign: a.Unassign}
	if a.Due != "" {
		date, err := duedate.Parse(a.Due)
		if err != nil { // a time from the event, or an expression
			date = unknownDue
		}
		edit.Due = &date
	}
	return edit
}
