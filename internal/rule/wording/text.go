package wording

import (
	"cmp"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/triggerd/triggerd/internal/model/display"
	"github.com/triggerd/triggerd/internal/model/pausedby"
	"github.com/triggerd/triggerd/pkg/tracker"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// Plural returns a number with its noun: "1 card", "2 launches".
func Plural(n int, noun string) string {
	switch {
	case n == 1:
		return "1 " + noun
	case strings.HasSuffix(noun, "ch"):
		noun += "e"
	case strings.HasSuffix(noun, "ry"):
		noun = strings.TrimSuffix(noun, "y") + "ie"
	}
	return strconv.Itoa(n) + " " + noun + "s"
}

// Span returns a duration in its largest unit: "40 s", "4 min", "36 h", "12 days". The web UI's
// app.js does the same.
func Span(d time.Duration) string {
	d = max(d, 0)
	switch {
	case d < time.Second:
		return strconv.FormatInt(d.Milliseconds(), 10) + " ms"
	case d < time.Minute:
		return strconv.Itoa(int(d.Seconds())) + " s"
	case d < time.Hour:
		return strconv.Itoa(int(d.Minutes())) + " min"
	case d < 48*time.Hour:
		return strconv.Itoa(int(d.Hours())) + " h"
	}
	return strconv.Itoa(int(d.Hours()/24)) + " days"
}

// Ago returns a time relative to now: "4 min ago", "in 3 h". Beyond 30 days it returns the date.
func Ago(at time.Time) string {
	switch d := time.Since(at); {
	case d.Abs() < 2*time.Second:
		return "now"
	case d.Abs() > 30*24*time.Hour:
		return at.UTC().Format(time.DateOnly)
	case d < 0:
		return "in " + Span(time.Second-d) // otherwise 30 days become 29 a moment later
	default:
		return Span(d) + " ago"
	}
}

// Time returns a time in UTC, as RFC 3339.
func Time(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// Cycle describes cards of which each is blocked by the next; "" for none.
func Cycle(names []string) string {
	if len(names) == 0 {
		return ""
	}
	return names[0] + " is blocked by " + strings.Join(names[1:], ", which is blocked by ")
}

// Who names the author of a pause or a decision.
func Who(by string) string {
	if by == trigger.StormGuard {
		return "the storm guard"
	}
	if by == pausedby.Apply {
		return "apply"
	}
	return cmp.Or(strings.TrimPrefix(pausedby.Person(by), "token:"), "an operator")
}

// WhoOn is Who with the name that an application has declared for that person.
func WhoOn(by string, names display.Names) string {
	if by == "" {
		return Who(by)
	}
	return strings.TrimPrefix(names.Person("token:"+Who(by)), "token:")
}

// Colon returns ": text", or nothing if the text is empty.
func Colon(text string) string {
	if text == "" {
		return ""
	}
	return ": " + strings.TrimRight(text, ".")
}

// Capital returns the text with its first letter in upper case.
func Capital(text string) string {
	first, size := utf8.DecodeRuneInString(text)
	if size == 0 {
		return ""
	}
	return string(unicode.ToUpper(first)) + text[size:]
}

// Sentence capitalizes a clause and ends it with a full stop.
func Sentence(text string) string {
	if text == "" || strings.HasSuffix(text, ".") || strings.HasSuffix(text, "?") {
		return Capital(text)
	}
	return Capital(text) + "."
}

// Change has the texts of one kind of change to a card. They may contain {from}, {to}, {added},
// {removed}, {notice} and {result}.
type Change struct {
	// Card follows the card's name, and Actor the name of who made the change.
	Card, Actor string
}

// ChangeOf returns the texts of an event. from is the column that the card has left; "" if that is unknown.
func ChangeOf(kind tracker.Kind, from string) Change {
	if kind == tracker.KindMoved && from == "" {
		return Change{"moved to {to}", "moved it to {to}"}
	}
	return Changes[kind]
}

// Changes has the texts of each kind of event about a card.
var Changes = map[tracker.Kind]Change{
	tracker.KindCreated:         {"was created in {to}", "created it in {to}"},
	tracker.KindMoved:           {"moved from {from} to {to}", "moved it from {from} to {to}"},
	tracker.KindLabeled:         {"got the label {added}", "added {added}"},
	tracker.KindUnlabeled:       {"lost the label {removed}", "removed {removed}"},
	tracker.KindAssigned:        {"was assigned to {added}", "assigned it to {added}"},
	tracker.KindUnassigned:      {"is no longer assigned to {removed}", "unassigned {removed}"},
	tracker.KindEdited:          {"was edited", "edited the description"},
	tracker.KindCommented:       {"has a new comment", "commented"},
	tracker.KindActivity:        {"had activity", "worked on it"},
	tracker.KindDeleted:         {"was deleted", "deleted it"},
	tracker.KindReordered:       {"was reordered in its column", "moved it within its column"},
	tracker.KindPromoted:        {"was assigned to a bot", "assigned a bot to it"},
	tracker.KindBlockersChanged: {"got other blockers", "changed its blockers"},
	tracker.KindPlanningChanged: {"got another milestone, type or priority", "changed its milestone, type or priority"},
	trigger.KindTimerStarted:    {"already matched a new trigger", "started counting, because the card already matched a new trigger"},
	trigger.KindScheduleDue:     {"matched a trigger's schedule", "ran a trigger for all matching cards"},
	trigger.KindRunAll:          {"matched a trigger that was run for all cards", "ran a trigger for all matching cards"},
	tracker.KindTouched:         {"was saved without a change", "saved it without a change"},
	tracker.KindLinksChanged:    {"got other links", "changed its links"},
	tracker.KindPullLinked:      {"got a pull request", "linked a pull request"},
	tracker.KindMerged:          {"had its pull request merged", "merged its pull request"},

	tracker.KindChangesRequested: {"got a request for changes on its pull request", "requested changes on its pull request"},
	tracker.KindReviewed:         {"got review comments on its pull request", "left review comments on its pull request"},
	tracker.KindApproved:         {"had its pull request approved", "approved its pull request"},
	tracker.KindChecksFailed:     {Card: "has a pull request whose checks failed: {notice}"},
	tracker.KindConflicted:       {Card: "has a pull request with a merge conflict"},
	tracker.KindPullClosed:       {"had its pull request closed without a merge", "closed its pull request without a merge"},
	tracker.KindPushed:           {Card: "is a pull request that was {result}"},

	tracker.KindReview:      {Card: "was reviewed: {result}"},
	tracker.KindCheckRun:    {Card: "got a result of {notice}: {result}"},
	tracker.KindWorkflowRun: {Card: "got a result of {notice}: {result}"},
}
