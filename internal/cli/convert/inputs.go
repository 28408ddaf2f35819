package convert

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/triggerd/triggerd/internal/text/duration"
	"github.com/triggerd/triggerd/pkg/trigger"
)

// subject is issues or pull requests, for which the actions have separate inputs.
type subject struct {
	// word is the part of the inputs' names, and scope the name of the permission.
	word, scope, plural string
	cards               trigger.Cards
}

var (
	issues = subject{word: "issue", scope: "issues", plural: "issues", cards: trigger.CardsIssues}
	pulls  = subject{word: "pr", scope: "pull-requests", plural: "pull requests", cards: trigger.CardsPullRequests}
)

// input returns a name with the subject's word in place of *.
func (s subject) input(name string) string { return strings.ReplaceAll(name, "*", s.word) }

// inputs reads a step's inputs for one subject.
type inputs struct {
	subject
	step *step
	// doubts disable the subject's triggers.
	doubts remarks
}

// text returns the first of the inputs that is not empty. An expression disables the triggers, and counts as the default.
func (in *inputs) text(names ...string) string {
	for _, name := range names {
		name = in.input(name)
		value := in.step.value(name)
		if hasExpression(value) {
			in.doubts.addf("%s is %s, which only a run of the workflow can evaluate.", name, quoted(value))
			value = in.step.action.defaults(in.step.version)[name]
		}
		if value != "" {
			return value
		}
	}
	return ""
}

// fallback is an input with its default, such as "days-before-close: 7", which decides for a subject.
type fallback struct {
	about subject
	text  string
}

// noteDefault records in a draft if the first of the inputs that is not empty has its default.
func (in *inputs) noteDefault(d *draft, names ...string) {
	for _, name := range names {
		name = in.input(name)
		text := in.step.values[name]
		if text == "" {
			continue
		}
		if !slices.Contains(in.step.given, name) {
			d.defaults = append(d.defaults, fallback{in.subject, name + ": " + text})
		}
		return
	}
}

// message is text for a comment, which narrows no rule.
func (in *inputs) message(name string) string {
	name = in.input(name)
	value := in.step.value(name)
	if hasExpression(template(value)) {
		in.step.tasks.addf("%s has a ${{ … }}, which triggerd would post as it is. Edit that comment before you apply the file.", name)
	}
	return value
}

// choice returns the first of the inputs that is "true" or "false"; "" if none is.
func (in *inputs) choice(names ...string) string {
	for _, name := range names {
		if value := in.text(name); value == "true" || value == "false" {
			return value
		}
	}
	return ""
}

func (in *inputs) isOn(names ...string) bool { return in.choice(names...) == "true" }

// list returns the entries between the commas of the first input that is not empty.
func (in *inputs) list(names ...string) (entries []string) {
	for entry := range strings.SplitSeq(in.text(names...), ",") {
		if entry = strings.TrimSpace(entry); entry != "" {
			entries = append(entries, entry)
		}
	}
	return entries
}

// invalid disables the triggers because of an input's value.
func (in *inputs) invalid(name, want string) {
	in.doubts.addf("%s is %s, which is not %s.", in.input(name), quoted(in.text(name)), want)
}

// dateLayouts are the forms of ISO 8601 and RFC 2822. Without a zone, a time is in UTC, as on a runner.
var dateLayouts = []string{
	time.RFC3339, "2006-01-02T15:04:05Z0700", "2006-01-02T15:04Z07:00", "2006-01-02T15:04:05", "2006-01-02T15:04",
	time.DateTime, time.DateOnly, "2006-01", "2006", "Mon, 2 Jan 2006 15:04:05 -0700", "Mon, 2 Jan 2006 15:04:05 GMT",
	"2006-01-02 15:04:05Z07:00", "2006-01-02 15:04",
}

// looseDateLayouts are further forms that actions/stale accepts, through JavaScript's Date. That puts the month before the day.
var looseDateLayouts = []string{
	"2006-1-2", "2006/1/2", "1/2/2006", "1-2-2006", "Jan 2, 2006", "January 2, 2006", "Jan 2 2006", "January 2 2006",
	"2 Jan 2006", "2 January 2006", "Mon, 2 Jan 2006", "2 Jan 2006 15:04:05 -0700", "2 Jan 2006 15:04:05 GMT", "2006-01-02 15:04:05 UTC",
}

// created compares a card's creation with a date from an input. Without a date, the condition always holds.
func (in *inputs) created(operator, name, date string) condition {
	if date == "" {
		return always
	}
	layouts := dateLayouts
	if in.step.action == staleAction {
		layouts = slices.Concat(dateLayouts, looseDateLayouts)
	}
	for _, layout := range layouts {
		if at, err := time.Parse(layout, strings.TrimSpace(date)); err == nil {
			return comparison(fmt.Sprintf("card.created_at %s timestamp(%q)", operator, at.UTC().Format(time.RFC3339)))
		}
	}
	in.invalid(name, "a date such as 2027-03-31")
	return always
}

// lengthOf returns a number of days, but at most 200 years, which fit a Duration.
func lengthOf(days float64) time.Duration {
	return time.Duration(min(days, 200*365) * float64(duration.Day)).Round(time.Second)
}

// durationText writes a duration in its largest whole unit.
func durationText(d time.Duration) string {
	if d%duration.Day == 0 {
		return fmt.Sprintf("%dd", int64(d/duration.Day))
	}
	return clockText(d)
}

// clockText is durationText without days, which expressions lack.
func clockText(d time.Duration) string {
	if d%time.Hour == 0 {
		return fmt.Sprintf("%dh", int64(d/time.Hour))
	}
	return fmt.Sprintf("%ds", int64(d/time.Second))
}
