package wording

import (
	"cmp"
	"slices"
	"strings"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/rule/actionfield"
	"github.com/triggerd/triggerd/internal/rule/phrasebook"
	"github.com/triggerd/triggerd/internal/store/history"
	"github.com/triggerd/triggerd/internal/text/duedate"
	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Moments has a clause for each key of `then`.
var Moments = map[trigger.Moment]string{
	trigger.MomentStarted:    "when it starts",
	trigger.MomentNeedsInput: "when it asks",
	trigger.MomentSucceeded:  "when it succeeds",
	trigger.MomentFailed:     "when it fails",
	trigger.MomentStopped:    "when it is stopped",
}

// quotedMax is how much of a comment or a title Does quotes.
const quotedMax = 60

// Does says what an action does, in the imperative: "move the card to Review and add the label
// stale". board gives columns their names, and may be nil.
func Does(a *trigger.CardAction, board *tracker.Board) string {
	var steps []string
	add := func(verb string, values ...string) {
		if len(values) > 0 && values[0] != "" {
			steps = append(steps, verb+" "+strings.Join(values, ", "))
		}
	}
	quote := func(text string) string {
		return "“" + tracker.Clip(strings.Join(strings.Fields(text), " "), quotedMax) + "”"
	}
	for _, f := range actionfield.Of(a) {
		switch values := f.Values(); {
		case len(values) == 0:
		case f.Text == &a.Move:
			add(f.Does, board.ColumnTitle(a.Move))
		case f.Text == &a.Due:
			steps = append(steps, setsDue(a.Due))
		case f.Sets == history.Lock && *a.Lock:
			steps = append(steps, SetsLock(values[0]))
		case f.Sets == history.Lock:
			steps = slices.Insert(steps, 0, SetsLock(values[0]))
		case f.Text == &a.Comment:
			add(f.Does, quote(a.Comment))
		case f.List == &a.RemoveLabels && len(values) == 1 && phrasebook.Expand(values[0], "") == phrasebook.UngroupedLabels:
			steps = append(steps, "remove all labels")
		case f.Sets == history.Label && values[0] == display.DeletedLabel: // which has its own noun
			verb, _, _ := strings.Cut(f.Does, " ")
			add(verb, values...)
		case f.Sets == history.Label && len(values) > 1:
			add(f.Does+"s", values...)
		default:
			add(f.Does, values...)
		}
	}
	if c := a.Create; c != nil {
		switch {
		case !c.Issue:
			add("create the card", quote(c.Title))
		case c.Repository == "":
			add("open the issue", quote(c.Title))
		default:
			add("open the issue", quote(c.Title)+" in "+c.Repository)
		}
		add("assign it to", c.Assignees...)
		add("give it the due date", c.Due)
	}
	if n := len(steps); n > 1 {
		return strings.Join(steps[:n-1], ", ") + " and " + steps[n-1]
	}
	return cmp.Or(strings.Join(steps, ""), "change nothing")
}

// DoesOn is Does with the display names of a board's columns, labels and people.
func DoesOn(a *trigger.CardAction, names display.Names) string { return Does(Named(a, names), nil) }

// Named returns a copy of an action for display, with names in place of its ids. Expressions stay.
func Named(a *trigger.CardAction, names display.Names) *trigger.CardAction {
	a = a.Clone()
	for field, text := range a.Texts() {
		if strings.Contains(*text, "${") {
			continue
		}
		switch list, _, _ := strings.Cut(field, "["); list {
		case "move":
			*text = names.Column(*text)
		case "add_labels", "remove_labels":
			*text = names.GroupedLabel(*text)
		case "assign", "unassign":
			*text = names.Person(*text)
		}
	}
	return a
}

// setsDue says what an action's due does.
func setsDue(text string) string {
	if date, err := duedate.Parse(text); err == nil && date == "" {
		return "remove the due date"
	}
	if days, ok := phrasebook.ReadPostponed(text); ok {
		return "postpone the due date by " + Plural(days, "day")
	}
	span := duedate.Span(text)
	if _, err := duration.Parse(span); err == nil {
		return "set the due date " + span + " ahead"
	}
	return "set the due date to " + text
}

// skipped says why a row's action did not move its card.
func skipped(row *trigger.Effect) string {
	s := row.Skipped
	switch {
	case s == nil:
		return "the move was skipped"
	case s.Reason == trigger.SkipRetired:
		return "the move to " + s.To + " was skipped because the application has removed that column"
	case s.Reason == trigger.SkipLaterRun:
		return "the move to " + s.To + " was skipped because a later run has started"
	}
	return "the move to " + s.To + " was skipped because " + actor(s.By, row.ForMember) + " moved the card to " + Place(s.Column, s.Board)
}

// Skips is the end of Does for an action of which a declared board does not accept all; otherwise "". move may be nil.
func Skips(move *trigger.SkippedMove, undeclared *trigger.Undeclared) string {
	if text := leftOut(move, undeclared); text != "" {
		return " (skipping " + text + ")"
	}
	return ""
}

// leftOut names what an action has skipped, and says why. move and u may be nil.
func leftOut(move *trigger.SkippedMove, u *trigger.Undeclared) string {
	if u == nil {
		u = new(trigger.Undeclared)
	}
	parts := skippedParts(u.Labels, u.People)
	if move != nil {
		parts = slices.Insert(parts, 0, "the column "+move.To)
	}
	var reasons []string
	if len(parts) > 0 {
		reasons = append(reasons, strings.Join(parts, ", ")+", which the board doesn't declare")
	}
	if excess := skippedParts(u.ExcessLabels, u.ExcessPeople); len(excess) > 0 {
		reasons = append(reasons, strings.Join(excess, ", ")+", for which the card has no room")
	}
	return strings.Join(reasons, ", and ")
}

// skippedParts names the skipped labels and people.
func skippedParts(labels, people []string) (parts []string) {
	for _, label := range labels {
		parts = append(parts, unlessOpaque("the label ", label, display.DeletedLabel))
	}
	for _, person := range people {
		parts = append(parts, unlessOpaque("the assignee ", person, display.UnknownPerson))
	}
	return parts
}

// unlessOpaque names an id that its board doesn't declare, or returns a phrase if the id means nothing to people.
func unlessOpaque(noun, id, phrase string) string {
	if display.IsOpaque(id) {
		return phrase
	}
	return noun + id
}

// withSkipped adds what a declared board has not accepted to the entry of a row that is done.
func withSkipped(e Entry, row *trigger.Effect) Entry {
	switch {
	case row.Outcome == trigger.OutcomePromoted && row.Skipped != nil:
		e.Text += ", but {skipped}"
	case !row.Outcome.Applied() || row.Undeclared == nil:
	case row.Outcome == trigger.OutcomeMoveSkipped:
		e.More = "The action also skipped {undeclared}. The rest was applied."
	case row.Outcome == trigger.OutcomeUnchanged:
		e.Text += ": it skipped {undeclared}"
		e.More = ""
	default:
		e.Text += " without {undeclared}"
	}
	return e
}

// Place names a column, and its board unless that is "".
func Place(column, board string) string {
	if board == "" {
		return column
	}
	return column + " on the board " + board
}

// actor names who has changed a card. Members don't read the stored name of a trigger or a bot.
func actor(a tracker.Actor, forMember bool) string {
	if forMember && (a.Kind == tracker.ActorSystem || a.Kind == tracker.ActorBot) {
		return "an automation"
	}
	return cmp.Or(a.Name, strings.TrimPrefix(tracker.NameOf(a.ID), "token:"), "someone")
}

// Left says how a launch's card left: "mona moved the card to Todo".
func Left(row *trigger.Effect) string {
	d := row.Left
	switch {
	case d == nil:
		return "the card was taken back"
	case d.How == trigger.LeftByMove:
		return actor(d.By, row.ForMember) + " moved the card to " + Place(d.Column, d.Board)
	case d.How == trigger.LeftByDeletion:
		return actor(d.By, row.ForMember) + " deleted the card"
	}
	return actor(d.By, row.ForMember) + " changed the card so that it no longer matches the trigger"
}
