// Package actionfield has the table of the fields with which an action changes its card.
package actionfield

import (
	"github.com/triggerd/triggerd/internal/model/lockstate"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/internal/text/duedate"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Field is a field of one action. Either Text or List points into that action, except for the lock.
type Field struct {
	Name string
	Text *string
	List *[]string
	// lockOf is the action, for the field that stands for its lock and lock_reason. The value is a lockstate.Text.
	lockOf *trigger.CardAction
	// Sets is the card's value that the field changes, if any. Writes is the option that takes the change to the issue.
	Sets, Writes string
	Removes      bool
	// Does precedes the value in a sentence. In Forecast, # stands for the number of cards, and $ for the value.
	Does, Forecast string
}

// Of returns the fields of an action, in the order of its sentence.
func Of(a *trigger.CardAction) []Field {
	return []Field{
		{Name: "move", Text: &a.Move, Sets: history.Column, Writes: "moves", Does: "move the card to", Forecast: "moves # to $"},
		{Name: "add_labels", List: &a.AddLabels, Sets: history.Label, Writes: "labels", Does: "add the label", Forecast: "adds $ to #"},
		{Name: "remove_labels", List: &a.RemoveLabels, Sets: history.Label, Removes: true, Writes: "labels", Does: "remove the label", Forecast: "removes $ from #"},
		{Name: "assign", List: &a.Assign, Sets: history.Assignee, Writes: "assignees", Does: "assign", Forecast: "assigns # to $"},
		{Name: "unassign", List: &a.Unassign, Sets: history.Assignee, Removes: true, Writes: "assignees", Does: "unassign", Forecast: "unassigns $ from #"},
		{Name: "due", Text: &a.Due, Sets: history.Due, Forecast: "changes the due date of #"},
		{Name: "comment", Text: &a.Comment, Writes: "comments", Does: "comment", Forecast: "comments on #"},
		lockField(a),
	}
}

func lockField(a *trigger.CardAction) Field {
	f := Field{Name: "lock", lockOf: a, Sets: history.Lock, Forecast: "unlocks #"}
	if Locks(a) {
		f.Forecast = "locks #"
	}
	return f
}

// Locks reports whether an action locks the conversation.
func Locks(a *trigger.CardAction) bool { return a.Lock != nil && *a.Lock }

// Values returns the field's entries or its text; none if the field is not set.
func (f Field) Values() []string {
	switch {
	case f.List != nil:
		return *f.List
	case f.Text != nil && *f.Text != "":
		return []string{*f.Text}
	case f.lockOf != nil && f.lockOf.Lock != nil:
		return []string{lockstate.Text(*f.lockOf.Lock, f.lockOf.LockReason)}
	}
	return nil
}

// Set replaces the value of a field that is no list. "" removes it.
func (f Field) Set(value string) {
	if f.Text != nil {
		*f.Text = value
		return
	}
	locked, reason := lockstate.Parse(value)
	f.lockOf.LockReason = reason
	f.lockOf.Lock = &locked
	if value == "" {
		f.lockOf.Lock = nil
	}
}

// Makes reports whether this is the field that gives a card's value a new state, which is "" after a removal.
func (f Field) Makes(key history.Key, state string) bool {
	return f.Sets == key.Field && (f.List == nil || f.Removes == (state == ""))
}

// IsOff reports whether an option of a connection's writes is off.
func IsOff(w trigger.HookWrites, option string) bool {
	return map[string]string{"moves": w.Moves, "labels": w.Labels, "assignees": w.Assignees, "comments": w.Comments}[option] == trigger.Off
}

// unknownDue stands for a due date that depends on the event.
const unknownDue = "2999-01-01"

// EditOf returns an action's edit without its comment. An expression that is not evaluated stands for its own result.
func EditOf(a *trigger.CardAction) tracker.Edit {
	edit := tracker.Edit{
		Column: a.Move, AddLabels: a.AddLabels, RemoveLabels: a.RemoveLabels, Assign: a.Assign, Unassign: a.Unassign,
		Lock: a.Lock, LockReason: lockstate.ParseReason(a.LockReason),
	}
	if a.Due != "" {
		date, err := duedate.Parse(a.Due)
		if err != nil { // a time from the event, or an expression
			date = unknownDue
		}
		edit.Due = &date
	}
	return edit
}
