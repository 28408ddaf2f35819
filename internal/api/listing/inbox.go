// Package listing has what the lists of the web UI and the CLI share: which rows they show, and the words for them.
package listing

import (
	"cmp"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/rule/wording"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
	"github.com/triggerd/triggerd/pkg/trigger/ops"
)

// Item is an item of the inbox with its words.
type Item struct{ ops.InboxItem }

// Name names the item's card, or else its trigger.
func (i Item) Name() string { return cmp.Or(i.Title, i.Card, i.Trigger, "A change") }

// Says tells on one line what waits.
func (i Item) Says() string {
	actor := cmp.Or(i.Bot, i.Trigger, "triggerd")
	switch {
	case i.Kind == ops.InboxQuestion:
		return actor + " asks" + wording.Colon(i.questionLine())
	case i.Kind == ops.InboxReview:
		return wording.LinkName(i.Pull.URL) + " is ready for review"
	case i.Kind == ops.InboxStranded:
		return "Its worktree still has work" + wording.Colon(i.Summary)
	case i.Kind == ops.InboxAbsent:
		return actor + " " + wording.Absent.Bot + wording.Colon(i.Summary) + "."
	case i.Kind == ops.InboxDeferred:
		return actor + " will continue later" + wording.Colon(i.Summary) + "."
	case i.State == trigger.StateHeld:
		return actor + " is held: " + HoldText(i.Reason)
	case i.State == trigger.StateReconcile:
		return actor + " may have started: there was no clear response"
	}
	return actor + " failed" + wording.Colon(i.Summary)
}

func (i Item) questionLine() string {
	return wording.QuestionLine(cmp.Or(i.Question, i.Summary), i.Permission)
}

// IsFor reports whether a person caused the item or is assigned to its card. names are separated by commas,
// and an email address counts by its first part too.
func (i Item) IsFor(names string) bool {
	return slices.ContainsFunc(strings.Split(names, ","), func(name string) bool {
		key := tracker.PersonKey(strings.TrimPrefix(strings.TrimSpace(name), "@"))
		login, _, _ := strings.Cut(key, "@")
		return slices.Contains(i.People, key) || slices.Contains(i.People, login)
	})
}

// HoldText says why a launch is held.
func HoldText(reason trigger.Reason) string { return wording.Plain(reason, wording.Hold(reason)).Text }
